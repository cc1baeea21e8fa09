package io.elastickv.embedded.internal.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * The keys that mean something to a shard (ADR 0029). Those of maps are ordinary ones, which it also keeps sorted.
 * System keys hold the state of watches, locks and transactions, and no caller sees them: {@code prefix, kind, "{", a
 * tag of the slot, "}", name, CRC32C}. The checksum leaves the other keys with that prefix to the callers.
 */
public final class ReservedKeys {
    public static final byte FEED = 'f';
    public static final byte CHANGE = 'j';
    public static final byte QUEUE = 'q';
    public static final byte INTENT = 'i';
    public static final byte COMMIT = 'c';
    public static final byte ABORT = 'a';

    private static final String MAP_TEXT = "ekv:map:";
    private static final byte[] MAP = MAP_TEXT.getBytes(UTF_8);
    private static final byte[] SYSTEM = HexFormat.of().parseHex("ffe7656b769c01d3");
    private static final int TAG_BYTES = 5;
    private static final int NAME_OFFSET = SYSTEM.length + 1 + TAG_BYTES;

    private ReservedKeys() {}

    /** Found on first use. */
    private static final class Tags {
        static final byte[][] OF_SLOT = new byte[KeySlot.COUNT][];

        static {
            int found = 0;
            for (int n = 0; found < KeySlot.COUNT; n++) {
                byte[] tag = {'{', (byte) (n >> 14 | 0x80), (byte) (n >> 7 | 0x80), (byte) (n | 0x80), '}'};
                if (OF_SLOT[KeySlot.of(tag)] == null) {
                    OF_SLOT[KeySlot.of(tag)] = tag;
                    found++;
                }
            }
        }
    }

    /** What the keys of a map begin with. Its name can neither end early nor be a hash tag. */
    public static byte[] mapPrefix(String name) {
        return (MAP_TEXT + name.replace("%", "%25").replace(":", "%3A").replace("{", "%7B") + ":").getBytes(UTF_8);
    }

    public static boolean isOfMap(byte[] key) {
        return startsWith(key, MAP);
    }

    /**
     * How many of these bytes name a group of keys: a whole {@link #mapPrefix}, or a {@link #systemPrefix}. 0 for none,
     * and for changes, which are written all the time and seldom looked for.
     */
    public static int groupLength(byte[] key) {
        if (startsWith(key, SYSTEM)) {
            return key.length > SYSTEM.length && kindOf(key) != CHANGE ? SYSTEM.length + 1 : 0;
        }
        for (int i = isOfMap(key) ? MAP.length : key.length; i < key.length; i++) {
            if (key[i] == ':') {
                return i + 1;
            }
        }
        return 0;
    }

    public static boolean isSystem(byte[] key) {
        return startsWith(key, SYSTEM)
                && key.length >= NAME_OFFSET + Integer.BYTES
                && ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES) == checksum(key);
    }

    private static int checksum(byte[] key) {
        CRC32C crc = new CRC32C();
        crc.update(key, 0, key.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    public static byte[] systemPrefix(byte kind) {
        return ByteBuffer.allocate(SYSTEM.length + 1).put(SYSTEM).put(kind).array();
    }

    public static byte[] system(byte kind, int slot, byte[] name) {
        ByteBuffer key = ByteBuffer.allocate(NAME_OFFSET + name.length + Integer.BYTES)
                .put(SYSTEM)
                .put(kind)
                .put(Tags.OF_SLOT[slot])
                .put(name);
        return key.putInt(checksum(key.array())).array();
    }

    public static byte kindOf(byte[] systemKey) {
        return systemKey[SYSTEM.length];
    }

    public static ByteBuffer nameOf(byte[] systemKey) {
        return ByteBuffer.wrap(systemKey).position(NAME_OFFSET).limit(systemKey.length - Integer.BYTES);
    }

    public static boolean startsWith(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }
}
