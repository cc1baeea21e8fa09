package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;

/** A change to a watched key. The value is empty unless the change is a put. */
public record KeyChange(ChangePosition position, Kind kind, byte[] key, byte[] value) implements Writable {
    private static final List<Kind> KINDS = List.of(Kind.PUT, Kind.DELETE, Kind.EXPIRE);

    /** The kind of change. */
    public enum Kind {
        PUT,
        DELETE,
        EXPIRE
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.put(position).putByte(KINDS.indexOf(kind)).putBytes(key).putBytes(value);
    }

    public static KeyChange read(ByteReader in) {
        return new KeyChange(ChangePosition.read(in), in.getOneOf(KINDS), Fields.key(in), Fields.value(in));
    }
}
