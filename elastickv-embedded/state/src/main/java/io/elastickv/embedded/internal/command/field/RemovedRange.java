package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import org.jspecify.annotations.Nullable;

/**
 * An interval of keys that was removed from a slot while a merge was copying the slot.
 *
 * @param from the inclusive lower bound
 * @param to the exclusive upper bound, or null if there is none
 */
public record RemovedRange(int slot, byte[] from, byte @Nullable [] to) implements Writable {

    @Override
    public void writeTo(ByteWriter out) {
        KeyBounds.putOptional(out.putVarint(slot).putBytes(from), to);
    }

    public static RemovedRange read(ByteReader in) {
        return new RemovedRange(Fields.slot(in), bound(in), in.getBoolean() ? bound(in) : null);
    }

    /** Reads a bound, which is not a key and may be longer than the longest key. */
    private static byte[] bound(ByteReader in) {
        return in.getBytes(CommandLimits.MAX_COMMAND_BYTES);
    }
}
