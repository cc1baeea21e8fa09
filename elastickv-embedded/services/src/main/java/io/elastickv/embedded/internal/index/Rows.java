package io.elastickv.embedded.internal.index;

import java.util.Arrays;

/**
 * Encodes the rows of an index. A row is a <em>terminated</em> term followed by an entry's key without the map's
 * prefix. A terminated string has 00 FF for each zero byte and ends with 00 01, so rows sort by term and then by key.
 */
final class Rows {

    /** The limit for all rows of one entry together. */
    static final int MAX_BYTES = 1 << 20;

    private Rows() {}

    /** Returns the bytes that start the rows of all terms with the given beginning. */
    static byte[] escape(byte[] bytes) {
        return escape(bytes, 0);
    }

    static byte[] terminate(byte[] bytes) {
        byte[] terminated = escape(bytes, 2);
        terminated[terminated.length - 1] = 1;
        return terminated;
    }

    private static byte[] escape(byte[] bytes, int extra) {
        int zeros = 0;
        for (byte b : bytes) {
            zeros += b == 0 ? 1 : 0;
        }
        byte[] escaped = Arrays.copyOf(bytes, bytes.length + zeros + extra);
        for (int from = 0, to = 0; zeros > 0 && from < bytes.length; from++) {
            escaped[to++] = bytes[from];
            if (bytes[from] == 0) {
                escaped[to++] = -1;
            }
        }
        return escaped;
    }

    /** Decodes the terminated string that starts at an offset. */
    static byte[] unescape(byte[] bytes, int offset) {
        int end = end(bytes, offset) - 2;
        byte[] plain = new byte[end - offset];
        int length = 0;
        for (int i = offset; i < end; i += bytes[i] == 0 ? 2 : 1) {
            plain[length++] = bytes[i];
        }
        return Arrays.copyOf(plain, length);
    }

    /** Returns the offset after the terminated string that starts at an offset, or -1 if there is no terminator. */
    static int end(byte[] bytes, int offset) {
        for (int i = offset; i + 1 < bytes.length; i++) {
            if (bytes[i] == 0 && bytes[i + 1] == 1) {
                return i + 2;
            }
        }
        return -1;
    }

    static byte[] keyOf(byte[] row) {
        return rest(row, end(row, 0));
    }

    static byte[] rest(byte[] bytes, int offset) {
        return Arrays.copyOfRange(bytes, offset, bytes.length);
    }

    static byte[] concat(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }
}
