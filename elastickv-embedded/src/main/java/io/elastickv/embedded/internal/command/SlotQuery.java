package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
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
        public int type() {
            return 10;
        }

        @Override
        public void writeBody(ByteWriter out) {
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
     * Reads the changes to watched keys. {@code ranges} lists consecutive ranges of slots. Each range has a position in
     * the history of its changes, and the query reads the changes after that position. If there are none, the query
     * waits briefly for new changes. The result is {@link SlotAnswer.Changes}.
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
        public int type() {
            return 11;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.put(keys).putVarint(ranges.size()).putEach(ranges, out::put).putBoolean(large);
        }

        static Changes read(ByteReader in) {
            return new Changes(
                    KeySelector.read(in), in.getList(in.getCount(4), () -> CursorRange.read(in)), in.getBoolean());
        }
    }

    /**
     * Reads keys of one slot for a transaction. The result is {@link SlotAnswer.Observed}. If {@code yields} is true
     * and a writer is already waiting for one of the keys, the result is {@link QueryResult.Blocked} instead, so that
     * the writer goes first.
     */
    record Observe(int slot, List<byte[]> keys, boolean withValues, boolean yields) implements SlotQuery {

        @Override
        public int type() {
            return 12;
        }

        @Override
        public void writeBody(ByteWriter out) {
            Fields.putKeys(out.putVarint(slot), keys);
            out.putBoolean(withValues).putBoolean(yields);
        }
    }

    /**
     * Reads the state of a request for a lock or semaphore, and waits briefly for the request to be granted.
     * {@code ticket} is the request's ID, or 0 to read the state of the first request that holds the lock or semaphore.
     * The result is {@link SlotAnswer.Turn}.
     */
    record Turn(int slot, byte[] name, long ticket) implements SlotQuery {

        @Override
        public int type() {
            return 13;
        }

        @Override
        public void writeBody(ByteWriter out) {
            out.putVarint(slot).putBytes(name).putLong(ticket);
        }
    }
}
