package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import javax.cache.CacheException;
import javax.cache.event.EventType;

/**
 * A stored value, with what listeners need to know and a watch does not say.
 *
 * @param type what the write was
 * @param origin which open cache has made it
 * @param value what the codec gave; empty for a removal
 */
record Envelope(EventType type, long origin, Bytes value) {
    private static final byte FORMAT = 1;
    private static final int HEADER_BYTES = 2 + Long.BYTES;
    private static final List<EventType> TYPES =
            List.of(EventType.CREATED, EventType.UPDATED, EventType.REMOVED, EventType.EXPIRED);

    Bytes encode() {
        return Bytes.copyOf(ByteBuffer.allocate(HEADER_BYTES + value.length())
                .put(FORMAT)
                .put((byte) TYPES.indexOf(type))
                .putLong(origin)
                .put(value.toByteArray())
                .array());
    }

    static Envelope decode(Bytes stored) {
        byte[] bytes = stored.toByteArray();
        if (bytes.length < HEADER_BYTES || bytes[0] != FORMAT || bytes[1] < 0 || bytes[1] >= TYPES.size()) {
            throw new CacheException("a stored value is no cache entry of format " + FORMAT);
        }
        return new Envelope(
                TYPES.get(bytes[1]),
                ByteBuffer.wrap(bytes).getLong(2),
                Bytes.copyOf(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES));
    }
}
