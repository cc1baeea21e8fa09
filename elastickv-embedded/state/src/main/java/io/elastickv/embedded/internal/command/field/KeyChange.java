package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change to a watched key.
 *
 * @param value the new value, which is empty unless the change is a put
 * @param previous the value before the change, or null if there was none or the watch does not report previous values
 */
public record KeyChange(ChangePosition position, Kind kind, byte[] key, byte[] value, byte @Nullable [] previous)
        implements Writable {
    private static final List<Kind> KINDS = List.of(Kind.PUT, Kind.DELETE, Kind.EXPIRE);

    /**
     * A marker byte for a change that includes the key's previous value. The marker is written before the kind of the
     * change. Requires cluster version 3.
     */
    private static final byte HAS_PREVIOUS = 3;

    /** Creates a change without a previous value. */
    public KeyChange(ChangePosition position, Kind kind, byte[] key, byte[] value) {
        this(position, kind, key, value, null);
    }

    /** The kind of change. */
    public enum Kind {
        PUT,
        DELETE,
        EXPIRE
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.put(position);
        if (previous != null) {
            out.putByte(HAS_PREVIOUS).putBytes(previous);
        }
        out.putByte(KINDS.indexOf(kind)).putBytes(key).putBytes(value);
    }

    public static KeyChange read(ByteReader in) {
        ChangePosition position = ChangePosition.read(in);
        byte[] previous = in.skipIf(HAS_PREVIOUS) ? Fields.value(in) : null;
        return new KeyChange(position, in.getOneOf(KINDS), Fields.key(in), Fields.value(in), previous);
    }
}
