package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/** A record that is encoded as a type code followed by its fields. */
public interface Encodable extends Writable {

    /**
     * Writes the {@linkplain ByteWriter#putType type code}, and then the fields, if there are any. A code is never
     * reused for another type.
     */
    @Override
    void writeTo(ByteWriter out);

    /** Returns the type code, for diagnostics. This method encodes the whole record. */
    default int type() {
        return Byte.toUnsignedInt(ByteWriter.encode(this)[0]);
    }
}
