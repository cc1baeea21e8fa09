package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The bytes of a {@link CommandResult}: version (1 byte), type (1 byte), its fields. */
public final class ResultCodec {

    private static final int VERSION = 1;

    private ResultCodec() {}

    /** Encodes into an array of the exact size, which passes to the caller. */
    public static byte[] encode(CommandResult result) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(result));
    }

    /**
     * Decodes; the result shares nothing with {@code encoded}.
     *
     * @throws MalformedMessageException if these are no bytes of this codec
     */
    public static CommandResult decode(byte[] encoded) {
        return ByteReader.decode("result", encoded, in -> CommandResult.read(in.expectVersion(VERSION)));
    }
}
