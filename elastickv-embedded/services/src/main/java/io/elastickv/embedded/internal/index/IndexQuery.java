package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks for a count, or for one page of rows.
 *
 * @param after the row after which the page starts, or null for the first page
 * @param maxBytes the size at which the page ends; a larger value is left out
 */
record IndexQuery(Selection selection, Detail detail, byte @Nullable [] after, int limit, int maxBytes)
        implements Writable {

    static final int MAX_ROWS = 1_000;
    static final int PAGE_BYTES = 1 << 20;
    private static final int MIN_BYTES = 64 << 10;
    private static final List<Detail> DETAILS = List.of(Detail.COUNT, Detail.KEYS, Detail.VALUES);

    IndexQuery {
        if (limit < 1 || maxBytes < 1) {
            throw new IllegalArgumentException("the limits of a page must be positive");
        }
    }

    /** Returns the query for one of several parts that are in memory at the same time. */
    IndexQuery sharedBy(int parts) {
        return new IndexQuery(selection, detail, after, limit, Math.max(MIN_BYTES, maxBytes / parts));
    }

    Comparator<byte[]> order() {
        return KeyInterval.order(selection.reverse());
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(selection.intervals().size());
        out.putEach(selection.intervals(), rows -> KeyBounds.putOptional(out.putBytes(rows.from()), rows.to()));
        out.putBoolean(selection.reverse()).putByte(DETAILS.indexOf(detail));
        KeyBounds.putOptional(out, after).putVarint(limit).putVarint(maxBytes);
    }

    static IndexQuery read(ByteReader in) {
        List<KeyInterval> intervals =
                in.getList(in.getCount(2), () -> new KeyInterval(in.getBytes(Rows.MAX_BYTES), optionalRow(in)));
        return new IndexQuery(
                new Selection(intervals, in.getBoolean()),
                in.getOneOf(DETAILS),
                optionalRow(in),
                in.getVarint(MAX_ROWS),
                in.getVarint(PAGE_BYTES));
    }

    static byte @Nullable [] optionalRow(ByteReader in) {
        return in.getBoolean() ? in.getBytes(Rows.MAX_BYTES) : null;
    }
}
