package io.elastickv.embedded.internal.collection;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.codec.Varints;
import java.util.Arrays;

/**
 * A position in a head, a page or an owner record, which checks each length against the remaining bytes. Unlike a
 * {@code ByteReader}, this class exposes the array and the offset, so that a {@link Node} can be searched in place.
 */
class Input {
    final byte[] bytes;
    int position;

    Input(byte[] bytes, int position) {
        this.bytes = bytes;
        this.position = position;
    }

    /** Returns the exception for stored bytes that do not form a valid collection. */
    static InvalidRequestException damaged(String problem) {
        return new InvalidRequestException(
                InvalidRequestException.Reason.DAMAGED,
                "the stored collection is damaged: " + problem + "; delete the key or restore it from a backup");
    }

    final boolean hasMore() {
        return position < bytes.length;
    }

    /** Reads a non-negative varint. */
    final long number() {
        if (position < bytes.length && bytes[position] >= 0) {
            return bytes[position++]; // Most numbers have one byte, and a search reads two numbers per entry.
        }
        long value = Varints.get(bytes, position);
        if (value < 0) {
            throw damaged("a number is incomplete");
        }
        position = Varints.end(bytes, position);
        return value;
    }

    /** Skips {@code length} bytes and returns the offset of the first one. */
    final int skip(long length) {
        if (length > bytes.length - position) {
            throw damaged("a length exceeds the stored bytes");
        }
        int start = position;
        position += (int) length;
        return start;
    }

    /** Reads an array that is preceded by its length. */
    final byte[] array() {
        int start = skip(number());
        return Arrays.copyOfRange(bytes, start, position);
    }
}
