package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import org.jspecify.annotations.Nullable;

/**
 * The bounds of a key range, as a command or query carries them. The bounds are not validated.
 *
 * @param from the inclusive lower bound
 * @param to the exclusive upper bound, or null if there is none
 */
public record KeyBounds(byte[] from, byte @Nullable [] to) implements Writable {

    /**
     * A bound may be one byte longer than the longest key. To start a range just after a key, a zero byte is appended
     * to that key.
     */
    private static final int MAX_BOUND_BYTES = CommandLimits.MAX_KEY_BYTES + 1;

    @Override
    public void writeTo(ByteWriter out) {
        putOptional(out.putBytes(from), to);
    }

    public static KeyBounds read(ByteReader in) {
        return new KeyBounds(in.getBytes(MAX_BOUND_BYTES), readOptional(in));
    }

    public static ByteWriter putOptional(ByteWriter out, byte @Nullable [] bound) {
        return bound == null ? out.putBoolean(false) : out.putBoolean(true).putBytes(bound);
    }

    public static byte @Nullable [] readOptional(ByteReader in) {
        return in.getBoolean() ? in.getBytes(MAX_BOUND_BYTES) : null;
    }
}
