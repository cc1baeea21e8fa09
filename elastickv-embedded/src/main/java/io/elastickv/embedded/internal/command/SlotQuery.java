package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;

/** The queries of maps, watches, locks and transactions. */
public sealed interface SlotQuery extends Query.OnSlot {
    /**
     * Reads entries of a map, in the order of slots and then keys, behind {@code afterKey} in {@code slot} and up to
     * {@code lastSlot}. Answered by {@link SlotAnswer.Entries}.
     */
    record Entries(int slot, byte[] afterKey, int lastSlot, byte[] prefix, Detail detail) implements SlotQuery {
        private static final List<Detail> DETAILS = List.of(Detail.COUNT, Detail.KEYS, Detail.VALUES);

        /** How much is told of them. */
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
     * Reads the changes behind consecutive ranges of a cursor, and waits a moment for some. Answered by
     * {@link SlotAnswer.Changes}.
     *
     * @param large whether the asker takes as many changes as an answer may have, or only a small part of that
     */
    record Changes(KeySelector keys, List<CursorRange> ranges, boolean large) implements SlotQuery {
        public Changes {
            if (ranges.isEmpty()) {
                throw new IllegalArgumentException("no slots");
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
     * Reads keys of one slot for a transaction; if it {@code yields}, after the writers that wait for them. Answered by
     * {@link SlotAnswer.Observed}.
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
     * Reads the state of a ticket, or for 0 of the first holder, and waits a moment for its turn. Answered by
     * {@link SlotAnswer.Turn}.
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
