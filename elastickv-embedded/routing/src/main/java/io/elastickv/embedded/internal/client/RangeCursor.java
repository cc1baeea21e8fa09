package io.elastickv.embedded.internal.client;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32C;

/**
 * Converts a position in a key range to a string (the cursor) and back. A cursor is the URL-safe Base64 form of these
 * fields:
 *
 * <ul>
 *   <li>the format version (1 byte);
 *   <li>the last key that has been read past, with the range's key prefix removed;
 *   <li>a CRC32C checksum (4 bytes).
 * </ul>
 *
 * <p>A cursor's checksum is computed from the reading direction and the whole key, including the key's prefix. A cursor
 * that was made for another partition, map or direction is therefore rejected. Even a forged cursor cannot point
 * outside the range, because decoding always puts the range's own prefix in front of the key.
 */
public final class RangeCursor {

    private static final byte VERSION = 1;
    private static final int OVERHEAD_BYTES = 1 + Integer.BYTES;

    private RangeCursor() {}

    public static String encode(byte[] prefix, boolean reverse, byte[] key) {
        int length = key.length - prefix.length;
        ByteBuffer cursor = ByteBuffer.allocate(OVERHEAD_BYTES + length)
                .put(VERSION)
                .put(key, prefix.length, length)
                .putInt(checksum(reverse, key));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(cursor.array());
    }

    /** Returns the stored key after which the next page starts. */
    static byte[] decode(byte[] prefix, boolean reverse, String cursor) {
        return decode(prefix, reverse, cursor, Limits.MAX_KEY_BYTES);
    }

    /** Decodes a position that has at most {@code maxBytes}, including the prefix. */
    public static byte[] decode(byte[] prefix, boolean reverse, String cursor, int maxBytes) {
        if (cursor.length() > 2 * maxBytes) {
            throw invalid();
        }
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(cursor);
        } catch (IllegalArgumentException e) {
            throw invalid();
        }
        int length = bytes.length - OVERHEAD_BYTES;
        if (length < 0 || bytes[0] != VERSION || prefix.length + length > maxBytes) {
            throw invalid();
        }
        byte[] key = ByteBuffer.allocate(prefix.length + length)
                .put(prefix)
                .put(bytes, 1, length)
                .array();
        if (ByteBuffer.wrap(bytes).getInt(1 + length) != checksum(reverse, key)) {
            throw invalid();
        }
        return key;
    }

    private static int checksum(boolean reverse, byte[] key) {
        CRC32C crc = new CRC32C();
        crc.update(reverse ? 1 : 0);
        crc.update(key);
        return (int) crc.getValue();
    }

    static InvalidRequestException invalid() {
        return ApiMapping.invalid("The cursor does not belong to this range. Pass the nextCursor() of a page of the"
                + " same partition, map or index in the same direction, or pass null to read the first page.");
    }
}
