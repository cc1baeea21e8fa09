package io.elastickv.redis.internal.stream;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.redis.internal.resp.Reply;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a stream.
 *
 * @param id the ID of the entry
 * @param body the alternating field names and values, each preceded by its length as a varint
 */
@SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
record StreamEntry(StreamId id, byte[] body) {

    static byte[] encode(List<byte[]> namesAndValues) {
        return ByteWriter.encode(out -> out.putEach(namesAndValues, out::putBytes));
    }

    /** Returns the ID and the fields in the form that all stream commands use. */
    Reply reply() {
        List<Reply> items = new ArrayList<>();
        ByteReader in = ByteReader.from(ByteBuffer.wrap(body));
        try {
            while (in.hasRemaining()) {
                items.add(Reply.bulk(in.getRaw(in.getLength())));
            }
        } catch (BufferUnderflowException | MalformedMessageException e) {
            throw new IllegalStateException("A stored stream entry is corrupt. Delete the entry with XDEL.");
        }
        return Reply.array(id.reply(), Reply.array(items));
    }
}
