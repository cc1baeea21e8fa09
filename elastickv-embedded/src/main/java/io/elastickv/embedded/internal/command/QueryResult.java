package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer to a {@link Query}. */
public sealed interface QueryResult extends Encodable {

    /**
     * What a key has.
     *
     * @param value null if the key does not exist
     */
    record Value(@Nullable StoredValue value) implements QueryResult {
        @Override
        public int type() {
            return 1;
        }

        @Override
        public void writeBody(ByteWriter out) {
            StoredValue.writeNullable(value, out);
        }
    }

    /**
     * What is known of a key.
     *
     * @param exists whether it exists; if not, the rest is 0
     * @param version its version
     * @param valueLength the length of its value in bytes
     * @param expiresAtMillis when it expires, in milliseconds since 1970; 0 for never
     * @param timeToLiveMillis how long it still lives, if it expires; positive
     */
    record Described(boolean exists, long version, int valueLength, long expiresAtMillis, long timeToLiveMillis)
            implements QueryResult {
        @Override
        public int type() {
            return 2;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
     * What several keys have.
     *
     * @param values in the order asked; null for a key that does not exist
     * @param atomic whether they were read at one point in time
     */
    record Values(List<@Nullable StoredValue> values, boolean atomic) implements QueryResult {
        @Override
        public int type() {
            return 3;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
     * A page of a scan.
     *
     * @param keys the keys, possibly none, possibly more than the limit
     * @param nextCursor where to go on: a {@link ScanPosition} of this shard, or the first one behind the shard's run
     *     of slots, or 0 after the last slot of all
     */
    record Page(List<byte[]> keys, long nextCursor) implements QueryResult {
        @Override
        public int type() {
            return 4;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out, keys);
            out.putLong(nextCursor);
        }
    }

    /**
     * A number of keys.
     *
     * @param count the number
     */
    record Count(long count) implements QueryResult {
        @Override
        public int type() {
            return 5;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(count);
        }
    }

    /** Some keys. */
    record Keys(List<byte[]> keys) implements QueryResult {
        @Override
        public int type() {
            return 6;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out, keys);
        }
    }

    /**
     * The shard does not own the slot of every key.
     *
     * @param epoch the shard's ownership, for a comparison with the asker's
     */
    record WrongShard(long epoch) implements QueryResult {
        @Override
        public int type() {
            return 7;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(epoch);
        }
    }

    /**
     * By the clock of the read a key is dead, by the log it still lives: propose {@link Command.AdvanceTime} and ask
     * again after its apply. Otherwise a replica that is asked next could show the key alive again.
     *
     * @param millis what to propose
     */
    record NeedsTime(long millis) implements QueryResult {
        @Override
        public int type() {
            return 8;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(millis);
        }
    }

    /**
     * A number of keys.
     *
     * @param count the number
     * @param last the last slot that was counted; the shard does not own the next, or it was not asked for
     */
    record Counted(long count, int last) implements QueryResult {
        @Override
        public int type() {
            return 9;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(count);
            out.putVarint(last);
        }
    }

    /** What was asked for is more than an answer may have: ask for less at a time. One value alone never is. */
    record TooLarge() implements QueryResult {
        @Override
        public int type() {
            return 10;
        }
    }

    /** A transaction may have written a key, and has not finished. */
    record Blocked(Blocker blocker) implements QueryResult {

        @Override
        public int type() {
            return 11;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.put(blocker);
        }
    }

    /** The answer to a {@link Query.OnSlot}. */
    sealed interface OnSlot extends QueryResult permits SlotAnswer {}

    /** Reads type and body. */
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
            case 14 -> SlotAnswer.Observed.read(in);
            case 15 -> new SlotAnswer.Turn(in.getZigzag(), in.getBoolean(), Fields.owner(in));
            default -> throw new MalformedMessageException("query result of type " + type);
        };
    }
}
