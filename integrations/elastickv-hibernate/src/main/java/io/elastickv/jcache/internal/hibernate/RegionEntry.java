package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cached row, collection, natural ID or query result.
 *
 * @param mapping the digest of the mapping that produced the value
 * @param id identifies this entry and the JVM that loaded the value
 * @param startTicks Hibernate's timestamp of the start of the transaction that loaded the value
 * @param value the encoded value
 */
public record RegionEntry(long mapping, long id, long startTicks, Bytes value) {
    /**
     * A serialized null, followed by the format. Releases up to 0.4.0 cannot check the mapping. They read only the
     * null, and treat the entry as a miss.
     */
    private static final byte[] PREFIX = {(byte) 0xAC, (byte) 0xED, 0, 5, 0x70, 1};

    private static final int HEADER_BYTES = PREFIX.length + 3 * Long.BYTES;

    /** Returns the entry, or null if the bytes are absent or have another format. */
    public static @Nullable RegionEntry decode(@Nullable Bytes stored) {
        byte[] bytes = stored == null ? new byte[0] : stored.toByteArray();
        if (bytes.length < HEADER_BYTES || !Arrays.equals(bytes, 0, PREFIX.length, PREFIX, 0, PREFIX.length)) {
            return null;
        }
        ByteBuffer header = ByteBuffer.wrap(bytes).position(PREFIX.length);
        return new RegionEntry(
                header.getLong(),
                header.getLong(),
                header.getLong(),
                Bytes.copyOf(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES));
    }

    Bytes encode() {
        return Bytes.copyOf(ByteBuffer.allocate(HEADER_BYTES + value.length())
                .put(PREFIX)
                .putLong(mapping)
                .putLong(id)
                .putLong(startTicks)
                .put(value.toByteArray())
                .array());
    }

    long startMillis() {
        return startTicks / Guard.TICKS_PER_MILLI;
    }
}
