package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an {@link IndexQuery} in some shards.
 *
 * @param count the number of matching entries, if the query asks for a count
 * @param resumeRow the last row that this result covers, or null if no rows follow
 */
record Matches(long count, List<Match> rows, byte @Nullable [] resumeRow) implements Writable {

    static final Matches NONE = new Matches(0, List.of(), null);

    /** A row, with the entry's value unless the value is unwanted or too large. */
    record Match(byte[] row, @Nullable StoredValue value) {
        int bytes() {
            return row.length + (value == null ? 0 : value.value().length);
        }
    }

    /** Combines the results of different shards, as far as all of them reach. */
    static Matches merge(IndexQuery query, List<Matches> parts) {
        if (parts.size() == 1) {
            return parts.get(0);
        }
        Comparator<byte[]> order = query.order();
        long count = 0;
        byte[] resumeRow = null;
        List<Match> rows = new ArrayList<>();
        for (Matches part : parts) {
            count += part.count;
            rows.addAll(part.rows);
            if (part.resumeRow != null && (resumeRow == null || order.compare(part.resumeRow, resumeRow) < 0)) {
                resumeRow = part.resumeRow;
            }
        }
        rows.sort(Comparator.comparing(Match::row, order));
        int size = 0;
        long bytes = 0;
        while (size < rows.size() && (resumeRow == null || order.compare(rows.get(size).row, resumeRow) <= 0)) {
            if (size == query.limit() || bytes >= query.maxBytes()) {
                resumeRow = rows.get(size - 1).row;
                break;
            }
            bytes += rows.get(size++).bytes();
        }
        return new Matches(count, List.copyOf(rows.subList(0, size)), resumeRow);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(count).putVarint(rows.size());
        out.putEach(rows, match -> StoredValue.writeNullable(match.value, out.putBytes(match.row)));
        KeyBounds.putOptional(out, resumeRow);
    }

    static Matches read(ByteReader in) {
        return new Matches(in.getVarint(), in.getList(in.getCount(2), () -> readMatch(in)), IndexQuery.optionalRow(in));
    }

    private static Match readMatch(ByteReader in) {
        byte[] row = in.getBytes(Rows.MAX_BYTES);
        if (Rows.end(row, 0) < 0) {
            throw new MalformedMessageException("a row of an index has no term");
        }
        return new Match(row, StoredValue.readNullable(in));
    }
}
