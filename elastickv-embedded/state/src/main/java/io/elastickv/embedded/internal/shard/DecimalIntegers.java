package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;

/**
 * Parses and formats 64-bit integers as decimal text. Parsing is as strict as in Redis: it rejects a plus sign, leading
 * zeros, spaces and "-0".
 */
final class DecimalIntegers {

    static final int MAX_LENGTH = 20;

    private DecimalIntegers() {}

    /** Parses a text that {@link #format} can produce, and throws {@link NumberFormatException} for any other text. */
    static long parse(byte[] text) {
        if (text.length <= MAX_LENGTH) {
            long value = Long.parseLong(new String(text, US_ASCII));
            if (Arrays.equals(text, format(value))) {
                return value;
            }
        }
        throw new NumberFormatException("not a decimal 64-bit integer");
    }

    static byte[] format(long value) {
        return Long.toString(value).getBytes(US_ASCII);
    }
}
