package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a {@link Query}. */
public sealed interface QueryResult extends Encodable {

    /**
     * The value of a key.
     *
     * @param value the stored value, or null if the key does not exist
     */
    record Value(@Nullable StoredValue value) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
            StoredValue.writeNullable(value, out);
        }
    }

    /**
     * The metadata of a key.
     *
     * @param exists whether the key exists; if it does not, all other fields are 0
     * @param version the key's version
     * @param valueLength the length of the value in bytes
     * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the key never expires
     * @param timeToLiveMillis the remaining time until the key expires, which is positive if the key has an expiry
     */
    record Described(boolean exists, long version, int valueLength, long expiresAtMillis, long timeToLiveMillis)
            implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
            out.putBoolean(exists);
            out.putVarint(version);
            out.putVarint(valueLength);
            out.putVarint(expiresAtMillis);
            out.putVarint(timeToLiveMillis);
        }

        static Described read(ByteReader in) {
            return new Described(
                    in.getBoolean(),
                    in.getVarint(),
                    in.getVarint(CommandLimits.MAX_VALUE_BYTES),
                    in.getVarint(),
                    in.getVarint());
        }
    }

    /**
     * The values of several keys.
     *
     * @param values the values in the order of the requested keys, with null for a key that does not exist
     * @param atomic whether the values are a consistent snapshot
     */
    record Values(List<@Nullable StoredValue> values, boolean atomic) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
            out.putBoolean(atomic);
            out.putVarint(values.size());
            for (StoredValue value : values) {
                StoredValue.writeNullable(value, out);
            }
        }

        static Values read(ByteReader in) {
            boolean atomic = in.getBoolean();
            int count = in.getCount(1);
            List<@Nullable StoredValue> values = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                values.add(StoredValue.readNullable(in));
            }
            return new Values(values, atomic);
        }
    }

    /**
     * One page of a scan.
     *
     * @param keys the keys; the list may be empty or longer than the limit
     * @param nextCursor the encoded {@link ScanPosition} at which the scan continues, or 0 if the scan has covered all
     *     slots. The position is either in this shard or directly after this shard's range of slots.
     */
    record Page(List<byte[]> keys, long nextCursor) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(4);
            Fields.putKeys(out, keys);
            out.putLong(nextCursor);
        }
    }

    /**
     * The result of counting keys.
     *
     * @param count the number of keys
     */
    record Count(long count) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(5);
            out.putVarint(count);
        }
    }

    /** A list of keys. */
    record Keys(List<byte[]> keys) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(6);
            Fields.putKeys(out, keys);
        }
    }

    /**
     * The shard does not own the slot of at least one key.
     *
     * @param epoch the version of the shard's slot assignment, which the caller can compare with the epoch in its
     *     routes
     */
    record WrongShard(long epoch) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(7);
            out.putVarint(epoch);
        }
    }

    /**
     * The query cannot be answered yet, because a key has expired by the leader's clock but not by the latest timestamp
     * in the log. The caller must propose {@link Command.AdvanceTime}, and repeat the query after that command is
     * applied.
     *
     * <p>Reporting the key as expired without the log entry would be unsafe. A later read from another replica could
     * still return the key.
     *
     * @param millis the time to propose
     */
    record NeedsTime(long millis) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(8);
            out.putVarint(millis);
        }
    }

    /**
     * The result of counting the keys in a range of slots.
     *
     * @param count the number of keys
     * @param last the last slot that was counted, which ends either the requested range or the shard's range
     */
    record Counted(long count, int last) implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(9);
            out.putVarint(count);
            out.putVarint(last);
        }
    }

    /**
     * The result would exceed the size limit of a response, so the caller must request fewer keys at a time. A single
     * value always fits.
     */
    record TooLarge() implements QueryResult {
        @Override
        public void writeTo(ByteWriter out) {
            out.putType(10);
        }
    }

    /** An unfinished transaction may have written one of the keys. */
    record Blocked(Blocker blocker) implements QueryResult {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(11);
            out.put(blocker);
        }
    }

    /**
     * The result of a {@link KeyLockQuery}.
     *
     * @param granted whether the transaction attempt now holds the locks and may continue. False if the attempt must
     *     abort in favor of another transaction, and also false in the answer to a release.
     * @param contended whether another request was using one of the keys
     */
    record Locked(boolean granted, boolean contended) implements QueryResult {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(40);
            out.putBoolean(granted).putBoolean(contended);
        }
    }

    /** The result of a {@link Query.OnSlot}. */
    sealed interface OnSlot extends QueryResult permits SlotAnswer, RangePage {}

    /** Reads a result's type code and fields. */
    static QueryResult read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 1 -> new Value(StoredValue.readNullable(in));
            case 2 -> Described.read(in);
            case 3 -> Values.read(in);
            case 4 -> new Page(Fields.keys(in), in.getLong());
            case 5 -> new Count(in.getVarint());
            case 6 -> new Keys(Fields.keys(in));
            case 7 -> new WrongShard(in.getVarint());
            case 8 -> new NeedsTime(in.getVarint());
            case 9 -> new Counted(in.getVarint(), Fields.slot(in));
            case 10 -> new TooLarge();
            case 11 -> new Blocked(Blocker.read(in));
            case 12 -> SlotAnswer.Entries.read(in);
            case 13 -> SlotAnswer.Changes.read(in);
            case 14 -> TransactionAnswer.Observed.read(in);
            case 18 -> TransactionAnswer.Found.read(in);
            case 19 -> new TransactionAnswer.Divided(Fields.slot(in));
            case 15, 24, 25, 26, 27, 28 -> CoordinationAnswer.read(type, in);
            case 16 -> RangePage.read(in);
            case 34 -> InventoryAnswer.read(in);
            case 42 -> KeyWaitAnswer.read(in);
            case 40 -> new Locked(in.getBoolean(), in.getBoolean());
            default -> throw new MalformedMessageException("unknown query result type " + type);
        };
    }
}
