package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The records to write and to remove in order to get from one revision of the catalog to a later revision. Instances
 * are immutable. The encoding is:
 *
 * <pre>
 * version u8 = 1 | from i64 | to i64 | count i32
 *   | each: key (u16 length, modified UTF-8), length i32 of the value or -1 if it is removed, value
 * </pre>
 *
 * @param from the revision to which the delta applies
 * @param to the revision that results from the delta
 * @param entries the changed records, including the revision record; each key occurs at most once
 */
public record CatalogDelta(long from, long to, List<Entry> entries) {

    private static final int VERSION = 1;

    /**
     * A record to write or to remove.
     *
     * @param key the record's key, including {@link CatalogKeys#PREFIX}
     * @param value the record's bytes, which must not be modified, or null if the record is removed
     */
    @SuppressWarnings("ArrayRecordComponent") // the array is only passed on and is never compared
    public record Entry(String key, byte @Nullable [] value) {}

    /**
     * Validates the delta and copies the list of entries.
     *
     * @throws IllegalArgumentException if {@code from} is negative, {@code to} is not greater than {@code from}, or a
     *     key occurs twice
     */
    public CatalogDelta {
        entries = List.copyOf(entries);
        if (from < 0 || to <= from) {
            throw new IllegalArgumentException(
                    "a catalog change cannot lead from revision " + from + " to revision " + to);
        }
        Set<String> keys = new HashSet<>();
        for (Entry entry : entries) {
            if (!keys.add(entry.key())) {
                throw new IllegalArgumentException("a catalog change contains the record " + entry.key() + " twice");
            }
        }
    }

    /** Returns the encoded form of this delta. */
    public byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION);
            out.putLong(from);
            out.putLong(to);
            out.putInt(entries.size());
            for (Entry entry : entries) {
                byte[] value = entry.value();
                out.putText(entry.key());
                out.putInt(value == null ? -1 : value.length);
                if (value != null) {
                    out.putRaw(value);
                }
            }
        });
    }

    /**
     * Decodes the output of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are corrupt or have an unsupported format version
     */
    public static CatalogDelta decode(byte[] bytes) {
        return ByteReader.decode("a change of the catalog", bytes, in -> {
            in.expectVersion(VERSION);
            long from = in.getLong();
            long to = in.getLong();
            List<Entry> entries = new ArrayList<>();
            for (int count = in.getInt(); count > 0; count--) {
                String key = in.getText();
                int length = in.getInt();

                entries.add(new Entry(key, length < 0 ? null : in.getRaw(length)));
            }
            return new CatalogDelta(from, to, entries);
        });
    }
}
