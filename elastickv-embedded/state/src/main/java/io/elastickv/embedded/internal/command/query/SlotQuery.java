package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeySelector;
import java.util.List;

/** The queries of maps, watches, locks and transactions. */
public sealed interface SlotQuery extends Query.OnSlot {
    /**
     * Reads the entries of a map, ordered by slot and then by key. The read starts after {@code afterKey} in
     * {@code slot} and ends with {@code lastSlot}. The result is {@link SlotAnswer.Entries}.
     */
    record Entries(int slot, byte[] afterKey, int lastSlot, byte[] prefix, Detail detail) implements SlotQuery {
        private static final List<Detail> DETAILS = List.of(Detail.COUNT, Detail.KEYS, Detail.VALUES);

        /** Selects whether the result contains only a count, the keys, or the keys and values. */
        public enum Detail {
            COUNT,
            KEYS,
            VALUES
        }

        @Override
        public Execution execution() {
            return Execution.SLOW;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(10);
            out.putVarint(slot)
                    .putBytes(afterKey)
                    .putVarint(lastSlot)
                    .putBytes(prefix)
                    .putByte(DETAILS.indexOf(detail));
        }

        static Entries read(ByteReader in) {
            return new Entries(Fields.slot(in), Fields.key(in), Fields.slot(in), Fields.key(in), in.getOneOf(DETAILS));
        }
    }

    /**
     * Reads the changes to watched keys. {@code ranges} lists consecutive ranges of slots, each with the position up to
     * which the caller has already read. The query returns the changes after those positions. If there are no such
     * changes, the query waits briefly. The result is {@link SlotAnswer.Changes}.
     *
     * @param large whether the caller accepts a response of the maximum size, rather than only a small one
     */
    record Changes(KeySelector keys, List<CursorRange> ranges, boolean large) implements SlotQuery {
        public Changes {
            if (ranges.isEmpty()) {
                throw new IllegalArgumentException("at least one cursor range is required");
            }
        }

        @Override
        public int slot() {
            return ranges.get(0).first();
        }

        @Override
        public Execution execution() {
            return Execution.LONG_POLL;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(11);
            out.put(keys).putVarint(ranges.size()).putEach(ranges, out::put).putBoolean(large);
        }

        static Changes read(ByteReader in) {
            return new Changes(
                    KeySelector.read(in), in.getList(in.getCount(4), () -> CursorRange.read(in)), in.getBoolean());
        }
    }

    /** The queries that are declared in their own files. */
    sealed interface OfService extends SlotQuery
            permits TransactionQuery, CoordinationQuery, InventoryQuery, KeyWaitQuery {}
}
