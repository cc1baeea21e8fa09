package io.elastickv.api.internal.collection;

import io.elastickv.api.InvalidRequestException;
import java.util.Arrays;

/** Reads the fields of a head, a page or an owner record, and checks each length against the remaining bytes. */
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

    /** Reads a non-negative number that is stored with seven bits per byte, the lowest bits first. */
    final long number() {
        long value = 0;
        for (int shift = 0; shift < 63 && position < bytes.length; shift += 7) {
            byte next = bytes[position++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw damaged("a number is incomplete");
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
