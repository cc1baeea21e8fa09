package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import java.util.List;

/**
 * A read of a shard's state. Queries are never written to the log. A query is sent to another node if the calling node
 * has no replica of the shard.
 */
public sealed interface Query extends Encodable, DeclaredReads {

    /** Returns where a replica runs this query. */
    Execution execution();

    /** Returns the query that is sent after {@link QueryResult.NeedsTime}; see {@link RangeQuery.InSlot#asOf}. */
    default Query asOf(long millis) {
        return this;
    }

    /** Reads a key. The result is {@link QueryResult.Value}. */
    record Get(byte[] key) implements Query {

        public Get {
            CommandLimits.checkKey(key);
        }

        @Override
        public Execution execution() {
            return Execution.QUICK;
        }

        @Override
        public byte[] onlyKey() {
            return key;
        }

        @Override
        public boolean allowsLease() {
            return true;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(1);
            out.putBytes(key);
        }
    }

    /** Reads a key's metadata without its value. The result is {@link QueryResult.Described}. */
    record Describe(byte[] key) implements Query {

        public Describe {
            CommandLimits.checkKey(key);
        }

        @Override
        public Execution execution() {
            return Execution.QUICK;
        }

        @Override
        public byte[] onlyKey() {
            return key;
        }

        @Override
        public boolean needsValues() {
            return false;
        }

        @Override
        public boolean allowsLease() {
            return true;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(2);
            out.putBytes(key);
        }
    }

    /**
     * Reads several keys of the shard. If the keys share a slot, the read is a consistent snapshot. The result is
     * {@link QueryResult.Values}.
     *
     * @param maxHeapBytes the heap that several values may occupy before the result is {@link QueryResult.TooLarge}.
     *     The limit is not sent to other nodes, which apply their own limit.
     */
    record GetMany(List<byte[]> keys, long maxHeapBytes) implements Query {
        public GetMany(List<byte[]> keys) {
            this(keys, Long.MAX_VALUE);
        }

        public GetMany {
            keys.forEach(CommandLimits::checkKey);
        }

        @Override
        public Execution execution() {
            return Execution.forKeys(keys.size());
        }

        @Override
        public List<byte[]> keysRead() {
            return keys;
        }

        @Override
        public boolean allowsLease() {
            return true;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(3);
            Fields.putKeys(out, keys);
        }
    }

    /**
     * Reads keys in scan order, at most up to the end of the shard's contiguous range of slots. The result is
     * {@link QueryResult.Page}.
     *
     * @param cursor an encoded {@link ScanPosition} in a slot of this shard, including the scan's ID
     * @param limit the approximate number of keys to return; at least 1
     */
    record Scan(long cursor, int limit) implements Query {

        public Scan {
            ScanPosition.ofCursor(cursor);
            checkLimit(limit);
        }

        @Override
        public Execution execution() {
            return Execution.SLOW;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(4);
            out.putLong(cursor);
            out.putVarint(limit);
        }
    }

    /**
     * Counts the keys of the shard, including expired keys that are not removed yet. The result is
     * {@link QueryResult.Count}.
     */
    record Size() implements Query {
        @Override
        public Execution execution() {
            return Execution.QUICK;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(5);
        }
    }

    /**
     * Counts the keys of a slot, including expired keys that are not removed yet. The result is
     * {@link QueryResult.Count}.
     */
    record SlotSize(int slot) implements Query {

        public SlotSize {
            Fields.checkSlot(slot);
        }

        @Override
        public Execution execution() {
            return Execution.QUICK;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(6);
            out.putVarint(slot);
        }
    }

    /**
     * Lists the keys of a slot. The result is {@link QueryResult.Keys}.
     *
     * @param limit the maximum number of keys; at least 1
     */
    record SlotKeys(int slot, int limit) implements Query {

        public SlotKeys {
            Fields.checkSlot(slot);
            checkLimit(limit);
        }

        @Override
        public Execution execution() {
            return Execution.SLOW;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(7);
            out.putVarint(slot);
            out.putVarint(limit);
        }
    }

    /**
     * Picks a random key. The result is {@link QueryResult.Keys} with at most one key.
     *
     * @param seed the random seed that selects the key
     */
    record RandomKey(long seed) implements Query {
        @Override
        public Execution execution() {
            return Execution.SLOW;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(8);
            out.putLong(seed);
        }
    }

    /**
     * Counts the keys in a range of slots, stopping at the first slot that the shard does not own. The count includes
     * expired keys that are not removed yet. The result is {@link QueryResult.Counted}, or
     * {@link QueryResult.WrongShard} if the shard does not own the first slot.
     *
     * @param first the first slot
     * @param last the last slot
     */
    record CountSlots(int first, int last) implements Query {

        public CountSlots {
            Fields.checkSlot(first);
            Fields.checkSlot(last);
            Fields.checkSlotOrder(first, last);
        }

        @Override
        public Execution execution() {
            return Execution.QUICK;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(9);
            out.putVarint(first);
            out.putVarint(last);
        }
    }

    /** The queries that name no slot and are declared in their own files. */
    sealed interface OnSpace extends Query permits SpaceQuery {}

    /** A query that names its slot explicitly. */
    sealed interface OnSlot extends Query permits SlotQuery, RangeQuery, KeyLockQuery {
        int slot();
    }

    private static void checkLimit(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit = " + limit + ": must be positive");
        }
    }

    /** Reads a query's type code and fields. */
    static Query read(ByteReader in) {
        int type = in.getByte();
        return switch (type) {
            case 1 -> new Get(Fields.key(in));
            case 2 -> new Describe(Fields.key(in));
            case 3 -> new GetMany(Fields.keys(in));
            case 4 -> new Scan(in.getLong(), in.getVarint(Integer.MAX_VALUE));
            case 5 -> new Size();
            case 6 -> new SlotSize(Fields.slot(in));
            case 7 -> new SlotKeys(Fields.slot(in), in.getVarint(Integer.MAX_VALUE));
            case 8 -> new RandomKey(in.getLong());
            case 9 -> new CountSlots(Fields.slot(in), Fields.slot(in));
            case 10 -> SlotQuery.Entries.read(in);
            case 11 -> SlotQuery.Changes.read(in);
            case 12 -> new TransactionQuery.Observe(Fields.slot(in), Fields.keys(in), in.getBoolean(), in.getBoolean());
            case 18 -> TransactionQuery.Read.read(in);
            case 13, 24, 25, 26, 27, 28 -> CoordinationQuery.read(type, in);
            case 14 -> RangeQuery.Page.read(in);
            case 15 -> RangeQuery.Count.read(in);
            case 16 -> RangeQuery.MapPage.read(in);
            case 17 -> RangeQuery.MapCount.read(in);
            case 34 -> InventoryQuery.read(in);
            case 40 -> KeyLockQuery.Acquire.read(in);
            case 41 -> KeyLockQuery.Release.read(in);
            case 42 -> KeyWaitQuery.read(in);
            case 43 -> SpaceQuery.read(in);
            default -> throw new MalformedMessageException("unknown query type " + type);
        };
    }
}
