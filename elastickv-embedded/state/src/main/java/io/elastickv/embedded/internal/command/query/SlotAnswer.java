package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.List;

/** The result of a {@link SlotQuery}. */
public sealed interface SlotAnswer extends QueryResult.OnSlot {
    /**
     * A page of a map's entries, and the position at which the next page starts. After the last page, {@code nextSlot}
     * is one more than the last slot that was read.
     */
    record Entries(long count, List<MergeChunk.Entry> entries, int nextSlot, byte[] afterKey) implements SlotAnswer {

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(12);
            out.putVarint(count).putVarint(entries.size()).putEach(entries, out::put);
            out.putVarint(nextSlot).putBytes(afterKey);
        }

        static Entries read(ByteReader in) {
            return new Entries(
                    in.getVarint(),
                    in.getList(in.getCount(4), () -> new MergeChunk.Entry(Fields.key(in), StoredValue.read(in))),
                    in.getVarint(ScanPosition.SLOTS),
                    Fields.key(in));
        }
    }

    /** The changes to watched keys in a range of slots. Only the slots that the responding shard owns are covered. */
    record Changes(Status status, List<Part> parts) implements SlotAnswer {
        private static final List<Status> STATUSES =
                List.of(Status.NEWS, Status.NOTHING_NEW, Status.UNWATCHED, Status.TOO_OLD);

        /**
         * The outcome of a query for changes to watched keys.
         *
         * <p>Only a result with the status {@code NEWS} or {@code NOTHING_NEW} carries data. The data is a list of
         * changes, which may be empty, and the positions from which the next query continues.
         *
         * <p>The status {@code UNWATCHED} means that the caller must first register its watch on the keys with a
         * {@link WatchCommand}.
         */
        public enum Status {
            NEWS,
            NOTHING_NEW,
            UNWATCHED,
            TOO_OLD
        }

        /** A sequence of changes, and the cursor position after them. */
        public record Part(List<KeyChange> changes, CursorRange next) implements Writable {

            @Override
            public void writeTo(ByteWriter out) {
                out.putVarint(changes.size()).putEach(changes, out::put).put(next);
            }

            public static Part read(ByteReader in) {
                return new Part(in.getList(in.getCount(5), () -> KeyChange.read(in)), CursorRange.read(in));
            }
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putType(13);
            out.putByte(STATUSES.indexOf(status)).putVarint(parts.size()).putEach(parts, out::put);
        }

        static Changes read(ByteReader in) {
            return new Changes(in.getOneOf(STATUSES), in.getList(in.getCount(5), () -> Part.read(in)));
        }
    }

    /** The results for transactions and locks, which are declared in their own files. */
    sealed interface OfService extends SlotAnswer
            permits TransactionAnswer, CoordinationAnswer, InventoryAnswer, KeyWaitAnswer {}
}
