package io.elastickv.redis.internal.command.syntax;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/** Compares and parses command arguments without converting them to strings. */
public final class Ascii {

    private Ascii() {}

    /** Returns whether {@code bytes} equals {@code word}, ignoring case. {@code word} must be lower-case ASCII. */
    public static boolean equal(byte[] bytes, String word) {
        if (bytes.length != word.length()) {
            return false;
        }
        for (int i = 0; i < bytes.length; i++) {
            if (lower(bytes[i]) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Decodes the bytes as Latin-1 and converts ASCII letters to lower case. */
    public static String lower(byte[] bytes) {
        byte[] copy = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            copy[i] = (byte) lower(bytes[i]);
        }
        return new String(copy, ISO_8859_1);
    }

    private static int lower(byte b) {
        return b >= 'A' && b <= 'Z' ? b + 32 : b;
    }

    /**
     * Parses a decimal 64-bit integer as strictly as Redis's {@code string2ll}, which rejects a plus sign, leading
     * zeros and spaces.
     *
     * @param result an array whose first element receives the value
     * @return whether {@code bytes} is a valid integer
     */
    public static boolean parseLong(byte[] bytes, long[] result) {
        int length = bytes.length;
        if (length == 0 || length > 20) {
            return false;
        }
        boolean negative = bytes[0] == '-';
        int at = negative ? 1 : 0;
        if (at == length) {
            return false;
        }
        if (bytes[at] == '0') {
            result[0] = 0;
            return length == 1;
        }
        // Accumulate a negative number, because Long.MIN_VALUE has no positive counterpart.
        long value = 0;
        for (; at < length; at++) {
            int digit = bytes[at] - '0';
            if (digit < 0 || digit > 9 || value < Long.MIN_VALUE / 10) {
                return false;
            }
            value *= 10;
            if (value < Long.MIN_VALUE + digit) {
                return false;
            }
            value -= digit;
        }
        if (!negative && value == Long.MIN_VALUE) {
            return false;
        }
        result[0] = negative ? value : -value;
        return true;
    }

    /** Returns whether {@code bytes} is a decimal 64-bit integer. */
    public static boolean isLong(byte[] bytes) {
        return parseLong(bytes, new long[1]);
    }
}
