package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.resp.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a stream.
 *
 * @param id the ID of the entry
 * @param body the alternating field names and values, each preceded by its length in groups of 7 bits, low bits first
 */
@SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
record StreamEntry(StreamId id, byte[] body) {

    static byte[] encode(List<byte[]> namesAndValues) {
        int size = 0;
        for (byte[] item : namesAndValues) {
            int lengthBits = Integer.SIZE - Integer.numberOfLeadingZeros(item.length | 1);
            size += (lengthBits + 6) / 7 + item.length;
        }
        ByteBuffer body = ByteBuffer.allocate(size);
        for (byte[] item : namesAndValues) {
            int length = item.length;
            for (; length > 0x7f; length >>>= 7) {
                body.put((byte) (length | 0x80));
            }
            body.put((byte) length).put(item);
        }
        return body.array();
    }

    /** Returns the ID and the fields in the form that all stream commands use. */
    Reply reply() {
        List<Reply> items = new ArrayList<>();
        ByteBuffer buffer = ByteBuffer.wrap(body);
        while (buffer.hasRemaining()) {
            byte[] item = new byte[readLength(buffer)];
            buffer.get(item);
            items.add(Reply.bulk(item));
        }
        return Reply.array(id.reply(), Reply.array(items));
    }

    private static int readLength(ByteBuffer buffer) {
        long length = 0;
        for (int shift = 0; shift < Integer.SIZE && buffer.hasRemaining(); shift += 7) {
            byte part = buffer.get();
            length |= (part & 0x7fL) << shift;
            if (part >= 0 && length <= buffer.remaining()) {
                return (int) length;
            }
        }
        throw new IllegalStateException("A stored stream entry is corrupt. Delete the entry with XDEL.");
    }
}
