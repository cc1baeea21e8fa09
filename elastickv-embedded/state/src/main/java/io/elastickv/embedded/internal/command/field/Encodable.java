package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A record that is encoded as a type code followed by its fields. */
public interface Encodable extends Writable {

    /**
     * Returns the number that is written before the fields and tells the decoder which record type follows. A number is
     * never reused for another type.
     */
    int type();

    /** Writes the fields, if there are any. */
    default void writeBody(ByteWriter out) {}

    @Override
    default void writeTo(ByteWriter out) {
        writeBody(out.putByte(type()));
    }
}
