package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The bytes of a {@link Query} and of a {@link QueryResult}: version (1 byte), type (1 byte), its fields. */
public final class QueryCodec {

    private static final int VERSION = 1;

    private QueryCodec() {}

    /** Encodes into an array of the exact size, which passes to the caller. */
    public static byte[] encode(Query query) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(query));
    }

    /** Encodes into an array of the exact size, which passes to the caller. */
    public static byte[] encode(QueryResult result) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(result));
    }

    /**
     * Decodes; the result shares nothing with {@code encoded}.
     *
     * @throws MalformedMessageException if these are no bytes of this codec
     */
    public static Query decode(byte[] encoded) {
        return ByteReader.decode("query", encoded, in -> Query.read(in.expectVersion(VERSION)));
    }

    /**
     * Decodes; the result shares nothing with {@code encoded}.
     *
     * @throws MalformedMessageException if these are no bytes of this codec
     */
    public static QueryResult decodeResult(byte[] encoded) {
        return ByteReader.decode("query result", encoded, in -> QueryResult.read(in.expectVersion(VERSION)));
    }
}
