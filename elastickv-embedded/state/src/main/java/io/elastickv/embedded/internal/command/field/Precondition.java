package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.Arrays;

/** A condition that a key must meet when a write is applied, or else the write has no effect. */
public sealed interface Precondition extends Encodable {

    /** Always true. */
    Precondition ALWAYS = new Always();

    /** The key does not exist. */
    Precondition ABSENT = new Absent();

    /** The key exists. */
    Precondition PRESENT = new Present();

    /** Always true. */
    record Always() implements Precondition {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(0);
        }
    }

    /** The key does not exist. */
    record Absent() implements Precondition {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
        }
    }

    /** The key exists. */
    record Present() implements Precondition {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
        }
    }

    /** The key exists with this version. */
    record VersionIs(long version) implements Precondition {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
            out.putVarint(version);
        }
    }

    /**
     * The key exists with this value.
     *
     * @param value the expected value, which is compared byte by byte
     */
    record ValueIs(byte[] value) implements Precondition {

        public ValueIs {
            CommandLimits.checkValue(value);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(4);
            out.putBytes(value);
        }
    }

    /**
     * The key exists with this version and this expiry time.
     *
     * @param expiresAtMillis the expected expiry time in milliseconds since 1970, or 0 for no expiry
     */
    record Unchanged(long version, long expiresAtMillis) implements Precondition {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(5);
            writeBody(out);
        }

        /** Writes the fields without the type code, for use inside another record. */
        public void writeBody(ByteWriter out) {
            out.putVarint(version);
            out.putVarint(expiresAtMillis);
        }
    }

    /**
     * Requires that a lock is still held with this fencing token. The condition is checked on the internal key that
     * stores the lock's holders and waiters. It may be used only as a condition for a whole batch, not for a single
     * write.
     */
    record Held(long token) implements Precondition {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(6);
            out.putVarint(token);
        }
    }

    /**
     * A condition on a range of keys in one slot (ADR 0044). The format of a batch requires a key for every condition,
     * but a range has no single key. A range condition is therefore sent with an arbitrary key of the same slot, which
     * only tells the shard which slot is meant. Range conditions require cluster version 3.
     *
     * <p>A range condition can be attached only to a whole batch of writes, not to a single write. If the batch is
     * prepared in a two-phase commit, the transaction holds a shared lock on the key range until the transaction
     * finishes.
     */
    sealed interface OnRange extends Precondition {
        KeyBounds keys();

        /** Returns the earliest expiry time of the entries that were read in the range, or 0 if there is none. */
        long expiresAtMillis();
    }

    /**
     * Requires that the range still contains exactly the entries that a transaction has read.
     *
     * <p>The shard can detect a write to the range without comparing individual entries. Any put since the
     * transaction's read has raised the highest version in the range. If there was no put, any deletion or expiry has
     * lowered the number of entries.
     *
     * @param count the number of entries that have not expired
     * @param newestVersion the highest version of those entries, or 0 if there are none
     * @param expiresAtMillis the earliest expiry time among the entries that were read, or 0 if no entry expires
     * @param expiryChecksum a checksum of the entries' expiry times, which can change without a new version
     */
    record RangeUnchanged(KeyBounds keys, int count, long newestVersion, long expiresAtMillis, long expiryChecksum)
            implements OnRange {

        /** Returns the condition for a range without entries. */
        public static RangeUnchanged empty(KeyBounds keys) {
            return new RangeUnchanged(keys, 0, 0, 0, 0);
        }

        /** Returns the condition for this range with one more entry. The order of the entries does not matter. */
        public RangeUnchanged with(byte[] key, long version, long expiry) {
            long weight = Arrays.hashCode(key) * 0x9E3779B97F4A7C15L;
            long checksum = expiryChecksum + expiry * ((weight ^ (weight >>> 29)) | 1);
            long earliest =
                    expiry != 0 && (expiresAtMillis == 0 || expiry < expiresAtMillis) ? expiry : expiresAtMillis;
            return new RangeUnchanged(keys, count + 1, Math.max(newestVersion, version), earliest, checksum);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(7);
            out.put(keys).putVarint(count).putVarint(newestVersion);
            out.putVarint(expiresAtMillis).putLong(expiryChecksum);
        }
    }

    /**
     * A condition that checks nothing, and is used only to lock a key range. In the prepare phase of a two-phase
     * commit, a shard locks every range that a condition names, and keeps the lock until that commit is finished or
     * aborted. A transaction can therefore lock a range before reading it, by preparing a batch that contains this
     * condition.
     */
    record RangeLocked(KeyBounds keys) implements OnRange {
        @Override
        public long expiresAtMillis() {
            return 0;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(8);
            out.put(keys);
        }
    }

    /**
     * Requires that nobody is watching the key. If a transaction writes a key several times, its commit can save work
     * by sending only the last value, but a watch would then miss the earlier values. Such a commit includes this
     * condition, so that it fails if the key has a watch. The condition may be attached only to a whole batch, not to a
     * single write.
     */
    record Unwatched() implements Precondition {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(9);
        }
    }

    /** Reads a precondition's type code and fields. */
    static Precondition read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 0 -> ALWAYS;
            case 1 -> ABSENT;
            case 2 -> PRESENT;
            case 3 -> new VersionIs(in.getVarint());
            case 4 -> new ValueIs(Fields.value(in));
            case 5 -> new Unchanged(in.getVarint(), in.getVarint());
            case 6 -> new Held(in.getVarint());
            case 7 ->
                new RangeUnchanged(
                        KeyBounds.read(in),
                        in.getVarint(Integer.MAX_VALUE),
                        in.getVarint(),
                        in.getVarint(),
                        in.getLong());
            case 8 -> new RangeLocked(KeyBounds.read(in));
            case 9 -> new Unwatched();
            default -> throw new MalformedMessageException("unknown precondition type " + type);
        };
    }
}
