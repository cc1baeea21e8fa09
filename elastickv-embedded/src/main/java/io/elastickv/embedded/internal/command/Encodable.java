package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A record that is written as a type code and its fields. */
interface Encodable extends Writable {

    /** What tells the decoder which record follows; never reused. */
    int type();

    /** Writes the fields, if there are any. */
    default void writeBody(ByteWriter out) {}

    @Override
    default void writeTo(ByteWriter out) {
        writeBody(out.putByte(type()));
    }
}
