package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first entries of a key range, in the order that a {@link RangeQuery} requested.
 *
 * @param items the entries; the list may be short or empty although more entries follow
 * @param resumeKey the last key that the page covers, after which the next page starts; null if the page covers the
 *     whole range
 * @param lastSlot the last slot that the page covers
 */
public record RangePage(List<Item> items, byte @Nullable [] resumeKey, int lastSlot) implements QueryResult.OnSlot {

    /**
     * An entry of a page.
     *
     * @param value the stored value, or null if the query did not request the value or the value is too large
     */
    public record Item(byte[] key, @Nullable StoredValue value) implements Writable {

        /** Returns the total length of the key and the value. */
        public int bytes() {
            return key.length + (value == null ? 0 : value.value().length);
        }

        @Override
        public void writeTo(ByteWriter out) {
            StoredValue.writeNullable(value, out.putBytes(key));
        }
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(16);
        writeBody(out);
    }

    /** Writes the fields without the type code, for use inside another record. */
    void writeBody(ByteWriter out) {
        out.putVarint(items.size()).putEach(items, out::put);
        KeyBounds.putOptional(out, resumeKey).putVarint(lastSlot);
    }

    static RangePage read(ByteReader in) {
        return new RangePage(
                in.getList(in.getCount(2), () -> new Item(Fields.key(in), StoredValue.readNullable(in))),
                KeyBounds.readOptional(in),
                Fields.slot(in));
    }
}
