package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.Arrays;

/** Selects the keys of a watch: either a single key, or all keys with a prefix. */
public record KeySelector(byte[] bytes, boolean exact) implements Writable {
    public boolean matches(byte[] key) {
        return (exact ? key.length == bytes.length : key.length >= bytes.length)
                && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putBytes(bytes).putBoolean(exact);
    }

    public static KeySelector read(ByteReader in) {
        return new KeySelector(Fields.key(in), in.getBoolean());
    }
}
