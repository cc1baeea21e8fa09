package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import javax.cache.CacheException;
import javax.cache.event.EventType;

/**
 * A cache value together with a header that is stored in front of the value. The header records the JCache event type
 * and the writer of the value. Cache listeners need both facts, but get their events from a watch on the cache's map,
 * which reports only the stored bytes.
 *
 * @param type the JCache event type of the write
 * @param mark tells evicting nodes whether the value is a copy or state. Earlier releases wrote a random number.
 * @param origin identifies the open cache instance that wrote the value
 * @param deadlineMillis the time since the epoch beyond which reads must not extend the expiry, or 0 if there is none
 * @param value the encoded value, which is empty for a removal
 */
record Envelope(EventType type, int mark, int origin, long deadlineMillis, Bytes value) {
    private static final byte FORMAT = 1;
    private static final byte FORMAT_WITH_DEADLINE = 2;
    static final int HEADER_BYTES = 2 + Long.BYTES;
    private static final List<EventType> TYPES =
            List.of(EventType.CREATED, EventType.UPDATED, EventType.REMOVED, EventType.EXPIRED);

    Bytes encode() {
        boolean timed = deadlineMillis != 0;
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + (timed ? Long.BYTES : 0) + value.length())
                .put(timed ? FORMAT_WITH_DEADLINE : FORMAT)
                .put((byte) TYPES.indexOf(type))
                .putInt(mark)
                .putInt(origin);
        if (timed) {
            bytes.putLong(deadlineMillis);
        }
        return Bytes.copyOf(bytes.put(value.toByteArray()).array());
    }

    static Envelope decode(Bytes stored) {
        byte[] bytes = stored.toByteArray();
        boolean timed = bytes.length > 0 && bytes[0] == FORMAT_WITH_DEADLINE;
        int header = HEADER_BYTES + (timed ? Long.BYTES : 0);
        if (bytes.length < header || (!timed && bytes[0] != FORMAT) || bytes[1] < 0 || bytes[1] >= TYPES.size()) {
            throw new CacheException("A stored value is not a cache entry of format " + FORMAT
                    + ". Write to the map of a cache only through JCache.");
        }
        return new Envelope(
                TYPES.get(bytes[1]),
                ByteBuffer.wrap(bytes).getInt(2),
                ByteBuffer.wrap(bytes).getInt(2 + Integer.BYTES),
                timed ? ByteBuffer.wrap(bytes).getLong(HEADER_BYTES) : 0,
                Bytes.copyOf(bytes, header, bytes.length - header));
    }
}
