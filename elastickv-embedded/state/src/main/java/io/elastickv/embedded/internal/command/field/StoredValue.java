package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * A value with its version and expiry time.
 *
 * @param version the version of the value's last change, which is derived from the log index of that change
 * @param expiresAtMillis the expiry time in milliseconds since 1970, or 0 if the value never expires
 */
public record StoredValue(byte[] value, long version, long expiresAtMillis) {

    public void write(ByteWriter out) {
        out.putBytes(value);
        out.putVarint(version);
        out.putVarint(expiresAtMillis);
    }

    public static StoredValue read(ByteReader in) {
        return new StoredValue(Fields.value(in), in.getVarint(), in.getVarint());
    }

    public static void writeNullable(@Nullable StoredValue value, ByteWriter out) {
        out.putBoolean(value != null);
        if (value != null) {
            value.write(out);
        }
    }

    public static @Nullable StoredValue readNullable(ByteReader in) {
        return in.getBoolean() ? read(in) : null;
    }
}
