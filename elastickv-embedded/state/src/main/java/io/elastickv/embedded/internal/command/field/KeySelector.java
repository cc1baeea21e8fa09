package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.Arrays;
import java.util.List;

/**
 * Identifies a watch by its keys, which are either a single key or all keys with a prefix.
 *
 * @param exact whether {@code bytes} is a key rather than a prefix
 * @param previousValues whether the watch also reports the value before each change; requires cluster version 3. The
 *     shard records the changes for such a watch separately, so that other watches on the same keys do not pay for
 *     storing or fetching previous values.
 */
public record KeySelector(byte[] bytes, boolean exact, boolean previousValues) implements Writable {
    private static final int EXACT = 1;
    private static final int PREVIOUS_VALUES = 2;
    private static final List<Integer> FLAGS = List.of(0, EXACT, PREVIOUS_VALUES, EXACT | PREVIOUS_VALUES);

    /** Creates the selector of a watch that does not report previous values. */
    public KeySelector(byte[] bytes, boolean exact) {
        this(bytes, exact, false);
    }

    public boolean matches(byte[] key) {
        return (exact ? key.length == bytes.length : key.length >= bytes.length)
                && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putBytes(bytes).putByte((exact ? EXACT : 0) | (previousValues ? PREVIOUS_VALUES : 0));
    }

    public static KeySelector read(ByteReader in) {
        byte[] bytes = Fields.key(in);
        int flags = in.getOneOf(FLAGS);
        return new KeySelector(bytes, (flags & EXACT) != 0, (flags & PREVIOUS_VALUES) != 0);
    }
}
