package io.elastickv.embedded.internal.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The keys that mean something to a shard (ADR 0029). Those of maps are ordinary ones, which it also keeps sorted.
 * System keys hold the state of watches, locks and transactions, and no caller sees them: {@code prefix, kind, "{", a
 * tag of the slot, "}", name}.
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

    public static boolean isSystem(byte[] key) {
        return startsWith(key, SYSTEM);
    }

    public static byte[] systemPrefix(byte kind) {
        return ByteBuffer.allocate(SYSTEM.length + 1).put(SYSTEM).put(kind).array();
    }

    public static byte[] system(byte kind, int slot, byte[] name) {
        return ByteBuffer.allocate(SYSTEM.length + 1 + TAG_BYTES + name.length)
                .put(SYSTEM)
                .put(kind)
                .put(Tags.OF_SLOT[slot])
                .put(name)
                .array();
    }

    public static byte kindOf(byte[] systemKey) {
        return systemKey[SYSTEM.length];
    }

    public static ByteBuffer nameOf(byte[] systemKey) {
        return ByteBuffer.wrap(systemKey).position(SYSTEM.length + 1 + TAG_BYTES);
    }

    public static boolean startsWith(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }
}
