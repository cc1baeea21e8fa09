package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeyBounds;

/** A query for a range of keys (ADR 0039). These queries require the third cluster version. */
public sealed interface RangeQuery extends Query.OnSlot {

    /** Returns the bounds of the range. The shard treats a range that includes system keys as empty. */
    KeyBounds keys();

    @Override
    default Execution execution() {
        return Execution.SLOW;
    }

    /**
     * A linearizable query for a range in one slot. Like a read of one key, the query may be answered with
     * {@link QueryResult.Blocked} or {@link QueryResult.NeedsTime}.
     */
    sealed interface InSlot extends RangeQuery {

        /** Returns the time by which the query judges expiry, or 0 if the query uses the leader's clock. */
        long asOfMillis();

        /**
         * Returns a copy of this query that uses the fixed time {@code millis} to decide which keys have expired.
         *
         * <p>A query is repeated with a fixed time after a {@link QueryResult.NeedsTime} answer. That answer means that
         * a key has expired, but that the timestamps in the shard's log must first catch up. If each repetition used
         * the current time, more keys could have expired by then, and the query could get the same answer forever. The
         * repeated query therefore uses the time of the first attempt.
         */
        @Override
        InSlot asOf(long millis);

        @Override
        default InSlot rangeRead() {
            return this;
        }

        @Override
        default boolean allowsLease() {
            return true;
        }
    }

    /**
     * Reads the first entries of a range in one slot. The result is a {@link RangePage} in which every item has a
     * value.
     *
     * @param reverse whether the page starts at the largest key and descends
     * @param limit the maximum number of entries, at most {@link #MAX_ENTRIES}
     */
    record Page(int slot, KeyBounds keys, boolean reverse, int limit, long asOfMillis) implements InSlot {

        /** The maximum number of entries in a page. Writes to the slot wait while a page is read. */
        public static final int MAX_ENTRIES = 1_000;

        /**
         * The size limit of a page. Entries are added until their keys and values have reached this number of bytes, so
         * the last entry may exceed the limit.
         */
        public static final int MAX_BYTES = 4 << 20;

        public Page {
            checkLimit(limit, MAX_ENTRIES);
        }

        public Page(int slot, KeyBounds keys, boolean reverse, int limit) {
            this(slot, keys, reverse, limit, 0);
        }

        @Override
        public Page asOf(long millis) {
            return new Page(slot, keys, reverse, limit, millis);
        }

        @Override
        public Execution execution() {
            return Execution.forKeys(limit);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(14);
            writeBody(out);
        }

        /** Writes the fields without the type code, for use inside another record. */
        void writeBody(ByteWriter out) {
            out.putVarint(slot).put(keys);
            out.putBoolean(reverse).putVarint(limit).putVarint(asOfMillis);
        }

        static Page read(ByteReader in) {
            return new Page(
                    Fields.slot(in), KeyBounds.read(in), in.getBoolean(), in.getVarint(MAX_ENTRIES), in.getVarint());
        }
    }

    /** Counts the keys of a range in one slot, excluding expired keys. The result is {@link QueryResult.Count}. */
    record Count(int slot, KeyBounds keys, long asOfMillis) implements InSlot {

        public Count(int slot, KeyBounds keys) {
            this(slot, keys, 0);
        }

        @Override
        public Count asOf(long millis) {
            return new Count(slot, keys, millis);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(15);
            out.putVarint(slot).put(keys).putVarint(asOfMillis);
        }

        static Count read(ByteReader in) {
            return new Count(Fields.slot(in), KeyBounds.read(in), in.getVarint());
        }
    }

    /**
     * Reads the first entries of a range of one map, merged in key order from several slots. The query stops at the
     * first slot that the shard does not own. The page is not a consistent snapshot. The result is {@link RangePage}.
     *
     * @param slot the first slot
     * @param limit the maximum number of entries, at most {@link #MAX_ENTRIES}
     * @param maxBytes the approximate maximum size of the page; an item whose value alone is larger has no value
     * @param withValues whether the items have values
     */
    record MapPage(int slot, int lastSlot, KeyBounds keys, boolean reverse, int limit, int maxBytes, boolean withValues)
            implements RangeQuery {

        /** The maximum number of entries in a page. */
        public static final int MAX_ENTRIES = 8_192;

        public MapPage {
            Fields.checkSlotOrder(slot, lastSlot);
            checkLimit(limit, MAX_ENTRIES);
            checkLimit(maxBytes, Page.MAX_BYTES);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(16);
            out.putVarint(slot).putVarint(lastSlot).put(keys);
            out.putBoolean(reverse).putVarint(limit).putVarint(maxBytes).putBoolean(withValues);
        }

        static MapPage read(ByteReader in) {
            return new MapPage(
                    Fields.slot(in),
                    Fields.slot(in),
                    KeyBounds.read(in),
                    in.getBoolean(),
                    in.getVarint(MAX_ENTRIES),
                    in.getVarint(Page.MAX_BYTES),
                    in.getBoolean());
        }
    }

    /**
     * Counts the keys of a range of one map in several slots, excluding expired keys. The query stops at the first slot
     * that the shard does not own. The result is {@link QueryResult.Counted}.
     *
     * @param slot the first slot
     */
    record MapCount(int slot, int lastSlot, KeyBounds keys) implements RangeQuery {
        public MapCount {
            Fields.checkSlotOrder(slot, lastSlot);
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(17);
            out.putVarint(slot).putVarint(lastSlot).put(keys);
        }

        static MapCount read(ByteReader in) {
            return new MapCount(Fields.slot(in), Fields.slot(in), KeyBounds.read(in));
        }
    }

    private static void checkLimit(int limit, int max) {
        if (limit < 1 || limit > max) {
            throw new IllegalArgumentException("limit = " + limit + ": must be within 1-" + max);
        }
    }
}
