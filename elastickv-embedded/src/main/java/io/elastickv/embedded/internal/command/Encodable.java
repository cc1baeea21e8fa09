package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A record that is encoded as a type code followed by its fields. */
interface Encodable extends Writable {

    /** Returns the code that identifies the record's type to the decoder. A code is never reused. */
    int type();

    /** Writes the fields, if there are any. */
    default void writeBody(ByteWriter out) {}

    @Override
    default void writeTo(ByteWriter out) {
        writeBody(out.putByte(type()));
    }
}
