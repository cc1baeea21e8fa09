package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/**
 * Encodes and decodes a {@link CommandResult}. The layout is: format version (1 byte), type code (1 byte), and the
 * fields.
 */
public final class ResultCodec {

    private static final int VERSION = 1;

    private ResultCodec() {}

    /** Encodes a result into a new array of the exact size. The caller owns the array. */
    public static byte[] encode(CommandResult result) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(result));
    }

    /**
     * Decodes a result. The result shares no memory with {@code encoded}.
     *
     * @throws MalformedMessageException if the bytes are not a valid command result
     */
    public static CommandResult decode(byte[] encoded) {
        return ByteReader.decode("result", encoded, in -> CommandResult.read(in.expectVersion(VERSION)));
    }
}
