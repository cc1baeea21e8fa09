package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Adds a first byte that distinguishes a cached null from a value. No byte sequence can be reserved for null, because
 * the value codec may produce any sequence.
 *
 * <p>If a cache has both a time to live and a time to idle, each entry has a prefix that says when its time to live
 * ends. The prefix is the byte 2, followed by that time as eight bytes, in milliseconds since the epoch. An entry that
 * is state always has the prefix, with the highest bit set.
 */
record NullableCodec(Codec<Object> values) implements Codec<Optional<Object>> {
    private static final byte NULL = 0;
    private static final byte VALUE = 1;
    private static final byte DEADLINE = 2;
    private static final int DEADLINE_BYTES = 1 + Long.BYTES;

    static Bytes withDeadline(Bytes entry, long epochMillis) {
        return Bytes.copyOf(ByteBuffer.allocate(DEADLINE_BYTES + entry.length())
                .put(DEADLINE)
                .putLong(epochMillis)
                .put(entry.toByteArray())
                .array());
    }

    /** Marks an entry as state, which a node that is short of memory spares. */
    static Bytes asState(Bytes entry) {
        OptionalLong deadline = deadlineOf(entry);
        int start = deadline.isPresent() ? DEADLINE_BYTES : 0;
        return withDeadline(
                Bytes.copyOf(UnsafeBytes.array(entry), start, entry.length() - start),
                deadline.orElse(0) | CacheEntryKind.SPRING_STATE);
    }

    static OptionalLong deadlineOf(Bytes entry) {
        return entry.length() > DEADLINE_BYTES && entry.byteAt(0) == DEADLINE
                ? OptionalLong.of(ByteBuffer.wrap(UnsafeBytes.array(entry)).getLong(1) & ~CacheEntryKind.SPRING_STATE)
                : OptionalLong.empty();
    }

    @Override
    public Bytes encode(Optional<Object> value) {
        byte[] body = value.map(values::encode).orElse(Bytes.empty()).toByteArray();
        return Bytes.copyOf(ByteBuffer.allocate(1 + body.length)
                .put(value.isPresent() ? VALUE : NULL)
                .put(body)
                .array());
    }

    @Override
    public Optional<Object> decode(Bytes bytes) {
        int kindAt = bytes.byteAt(0) == DEADLINE ? DEADLINE_BYTES : 0;
        return switch (bytes.byteAt(kindAt)) {
            case NULL -> Optional.empty();
            case VALUE ->
                Optional.of(values.decode(Bytes.copyOf(bytes.toByteArray(), kindAt + 1, bytes.length() - kindAt - 1)));
            default -> throw new IllegalArgumentException("The stored bytes are not a Spring cache entry.");
        };
    }

    @Override
    public String typeName() {
        return values.typeName();
    }
}
