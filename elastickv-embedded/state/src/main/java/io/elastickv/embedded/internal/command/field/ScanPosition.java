package io.elastickv.embedded.internal.command.field;

import java.util.zip.CRC32C;

/**
 * A position in the scan order. Keys are ordered by slot and then by a hash of the key, so the order is the same on
 * every replica regardless of its storage layout. A scan returns its keys in pages, and a page never ends between two
 * keys that have the same slot and hash.
 *
 * <p>A cursor packs a position into one number. Cursors are below 2^53, because some Redis clients store a cursor as a
 * floating-point number. From the most significant bit down, a cursor holds:
 *
 * <ul>
 *   <li>the slot (14 bits);
 *   <li>the key's hash (24 bits);
 *   <li>a random ID that identifies the scan (15 bits).
 * </ul>
 *
 * @param hash the key hash; not negative
 * @param scanId a random nonzero ID that stays the same for all pages of one scan, or 0 if the ID is unknown. The
 *     current release ignores the ID, which is kept only for rolling upgrades. A replica of release 0.1.0 builds a list
 *     of keys for a scan, and uses the ID to find that list for later pages.
 */
public record ScanPosition(int slot, int hash, int scanId) {

    /** The number of slots. */
    public static final int SLOTS = 16384;

    /** The largest scan id. */
    public static final int MAX_SCAN_ID = 0x7fff;

    private static final int MAX_HASH = 0xff_ffff;

    public ScanPosition {
        if (slot < 0 || slot >= SLOTS || hash < 0 || hash > MAX_HASH || scanId < 0 || scanId > MAX_SCAN_ID) {
            throw new IllegalArgumentException(
                    "invalid scan position: slot = " + slot + ", hash = " + hash + ", scan id = " + scanId);
        }
    }

    /** Returns this position encoded as a cursor. */
    public long toCursor() {
        return (long) slot << 39 | (long) hash << 15 | scanId;
    }

    /**
     * Decodes a cursor.
     *
     * @throws IllegalArgumentException if the number is not a valid cursor
     */
    public static ScanPosition ofCursor(long cursor) {
        if (cursor < 0 || cursor >>> 53 != 0) {
            throw new IllegalArgumentException("scan cursor = " + cursor);
        }
        return new ScanPosition((int) (cursor >>> 39), (int) (cursor >>> 15) & MAX_HASH, (int) cursor & MAX_SCAN_ID);
    }

    /** Combines a slot and a hash into one number that sorts in scan order. */
    public static long order(int slot, int hash) {
        return (long) slot << 32 | hash;
    }

    /** Returns this position's slot and hash as one number that sorts in scan order. */
    public long order() {
        return order(slot, hash);
    }

    /** Returns the hash that orders keys within a slot, which is the upper 24 bits of the key's CRC32C. */
    public static int hash(byte[] key) {
        CRC32C crc = new CRC32C();
        crc.update(key, 0, key.length);
        return (int) (crc.getValue() >>> 8);
    }
}
