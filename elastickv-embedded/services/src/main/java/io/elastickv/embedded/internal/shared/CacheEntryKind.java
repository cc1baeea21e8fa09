package io.elastickv.embedded.internal.shared;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;

/**
 * What the stored value of a cache entry says about its eviction (ADR 0090). The marks occupy fields that earlier
 * releases have too, so those releases can read marked values. docs/formats/entries.md describes the bytes.
 */
public enum CacheEntryKind {
    /** A value that the application can obtain again. */
    COPY,
    /** A value on which later decisions depend, such as the result of a conditional write. */
    STATE,
    /** A JCache value of release 0.4.0 or earlier, which may be a copy or state. */
    UNMARKED;

    /** The bit that marks state in the deadline of a Spring cache's value. */
    public static final long SPRING_STATE = Long.MIN_VALUE;

    /** The mark of a copy in the header of a JCache value. */
    public static final int JCACHE_COPY = 0xe76b7643;

    /** The mark of state in the header of a JCache value. */
    public static final int JCACHE_STATE = 0xe76b7653;

    private static final byte WITH_DEADLINE = 2;
    private static final int JCACHE_HEADER_BYTES = 10;

    /** The position of the class name in a serialized object. */
    private static final int CLASS_NAME_OFFSET = 8;

    private static final int SERIALIZED = 0xaced0005;
    private static final byte[] HIBERNATE = "org.hibernate.cache.".getBytes(ISO_8859_1);

    /** Returns the kind of a value that is stored in the map of a cache. */
    public static CacheEntryKind of(String map, Bytes stored) {
        ByteBuffer bytes = ByteBuffer.wrap(UnsafeBytes.array(stored));
        if (!map.startsWith(CacheRoom.JCACHE_PREFIX)) {
            boolean timed = stored.length() > Long.BYTES && bytes.get(0) == WITH_DEADLINE;
            return timed && (bytes.getLong(1) & SPRING_STATE) != 0 ? STATE : COPY;
        }
        if (stored.length() < JCACHE_HEADER_BYTES) {
            return UNMARKED;
        }
        return switch (bytes.getInt(2)) {
            case JCACHE_COPY -> COPY;
            case JCACHE_STATE -> STATE;
            default -> isOfHibernate(bytes) ? COPY : UNMARKED;
        };
    }

    /** Recognizes the regions of earlier releases, which must give way even if no application opens them again. */
    private static boolean isOfHibernate(ByteBuffer bytes) {
        int value = JCACHE_HEADER_BYTES + (bytes.get(0) == WITH_DEADLINE ? Long.BYTES : 0);
        int name = value + CLASS_NAME_OFFSET;
        return bytes.limit() >= name + HIBERNATE.length
                && bytes.getInt(value) == SERIALIZED
                && bytes.slice(name, HIBERNATE.length).equals(ByteBuffer.wrap(HIBERNATE));
    }
}
