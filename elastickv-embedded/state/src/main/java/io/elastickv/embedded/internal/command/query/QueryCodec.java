package io.elastickv.embedded.internal.command.query;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/**
 * Encodes and decodes a {@link Query} or a {@link QueryResult}. The layout is: format version (1 byte), type code (1
 * byte), and the fields.
 */
public final class QueryCodec {

    private static final int VERSION = 1;

    private QueryCodec() {}

    /** Encodes a query into a new array of the exact size. The caller owns the array. */
    public static byte[] encode(Query query) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(query));
    }

    /** Encodes a result into a new array of the exact size. The caller owns the array. */
    public static byte[] encode(QueryResult result) {
        return ByteWriter.encode(out -> out.putByte(VERSION).put(result));
    }

    /**
     * Decodes a query. The query shares no memory with {@code encoded}.
     *
     * @throws MalformedMessageException if the bytes are not a valid query
     */
    public static Query decode(byte[] encoded) {
        return ByteReader.decode("query", encoded, in -> Query.read(in.expectVersion(VERSION)));
    }

    /**
     * Decodes a result. The result shares no memory with {@code encoded}.
     *
     * @throws MalformedMessageException if the bytes are not a valid query result
     */
    public static QueryResult decodeResult(byte[] encoded) {
        return ByteReader.decode("query result", encoded, in -> QueryResult.read(in.expectVersion(VERSION)));
    }
}
