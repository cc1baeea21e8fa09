package io.elastickv.api;

/**
 * Maps keys to slots. Every key belongs to one of {@link #COUNT} slots, and every slot is owned by one shard. As in the
 * Redis Cluster specification, the slot is the CRC16 (XMODEM) checksum of the key modulo {@code COUNT}.
 *
 * <p>If a key has a <em>hash tag</em>, only the tag is hashed, so keys with the same tag are in the same slot. The hash
 * tag is the text between the first opening brace and the next closing brace, provided that this text is not empty.
 *
 * <pre>{@code
 * int cart = KeySlot.of(Bytes.utf8("{ann}:cart"));
 * int orders = KeySlot.of(Bytes.utf8("{ann}:orders")); // the same slot
 * }</pre>
 */
public final class KeySlot {

    /** The number of slots. */
    public static final int COUNT = 16384;

    /**
     * The element at {@code 256 * n + b} is the CRC of the byte {@code b} followed by {@code n} zero bytes. With these
     * four tables, one step handles four bytes, and the lookups of a step do not have to wait for each other.
     */
    private static final short[] TABLE = new short[4 * 256];

    static {
        for (int i = 0; i < 256; i++) {
            int crc = i << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
            }
            TABLE[i] = (short) crc;
        }
        for (int i = 256; i < TABLE.length; i++) {
            int crc = TABLE[i - 256];
            TABLE[i] = (short) ((crc << 8) ^ TABLE[(crc >>> 8) & 0xff]);
        }
    }

    private KeySlot() {}

    /**
     * Returns the slot of a key.
     *
     * @param key the key
     * @return the slot, from 0 to {@link #COUNT} - 1
     */
    public static int of(Bytes key) {
        return of(key.array);
    }

    /**
     * Returns the slot of a key that is given as an array.
     *
     * @param key the bytes of the key
     * @return the slot, from 0 to {@link #COUNT} - 1
     */
    public static int of(byte[] key) {
        int from = 0;
        int to = key.length;
        for (int i = 0; i < key.length; i++) {
            if (key[i] == '{') {
                int close = i + 1;
                while (close < key.length && key[close] != '}') {
                    close++;
                }
                if (close < key.length && close > i + 1) {
                    from = i + 1;
                    to = close;
                }
                break;
            }
        }
        int crc = 0;
        int i = from;
        for (; i + 4 <= to; i += 4) {
            crc = TABLE[3 * 256 + (((crc >>> 8) ^ key[i]) & 0xff)]
                    ^ TABLE[2 * 256 + ((crc ^ key[i + 1]) & 0xff)]
                    ^ TABLE[256 + (key[i + 2] & 0xff)]
                    ^ TABLE[key[i + 3] & 0xff];
        }
        for (; i < to; i++) {
            crc = (crc << 8) ^ TABLE[((crc >>> 8) ^ key[i]) & 0xff];
        }
        return crc & (COUNT - 1);
    }
}
