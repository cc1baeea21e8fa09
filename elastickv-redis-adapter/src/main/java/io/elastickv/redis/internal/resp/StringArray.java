package io.elastickv.redis.internal.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a long array of strings in its encoded form, which needs little more memory than the strings. Not thread-safe.
 */
public final class StringArray {
    /** Chunks of this size are sent from the heap, and are small enough for the garbage collector to move. */
    private static final int CHUNK_BYTES = 128 * 1024;

    private static final byte[] END = {'\r', '\n'};

    private final List<byte[]> chunks = new ArrayList<>();
    private final ByteArrayOutputStream chunk = new ByteArrayOutputStream();
    private long chunkedBytes;
    private int count;

    /** Appends a string. */
    public void add(byte[] string) {
        chunk.writeBytes(("$" + string.length + "\r\n").getBytes(ISO_8859_1));
        chunk.writeBytes(string);
        chunk.writeBytes(END);
        count++;
        if (chunk.size() >= CHUNK_BYTES) {
            endChunk();
        }
    }

    private void endChunk() {
        chunkedBytes += chunk.size();
        chunks.add(chunk.toByteArray());
        chunk.reset();
    }

    /** Returns the length of the encoded strings. */
    public long bytes() {
        return chunkedBytes + chunk.size();
    }

    /** Returns the array. No string may be added afterwards. */
    public Reply toReply() {
        endChunk();
        return new Reply.Encoded(count, chunks);
    }
}
