package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Builds the keys of hidden entries (ADR 0029). Transactions and plain operations read and write a hidden entry like
 * any other entry, backups include the entry, and {@code clear()} removes the entry. Scans, counts, slot views and
 * ordinary watches skip hidden entries. Writing a hidden entry needs cluster version 3.
 *
 * <p>A hidden key has the same layout as the keys that store locks, watches and transactions. The key consists of these
 * parts:
 *
 * <ul>
 *   <li>A fixed prefix of 8 bytes.
 *   <li>The <em>space</em>, one byte that identifies the purpose of the entry.
 *   <li>A hash tag of 5 bytes, which is chosen so that the key falls into the desired slot.
 *   <li>The name, which distinguishes the entry from the others in its space and slot.
 *   <li>A CRC32C of all preceding bytes.
 * </ul>
 */
public final class HiddenKeys {
    /** Stands for the keys that are not hidden, in the methods of {@link NodeInternals} that accept a space. */
    public static final byte VISIBLE = 0;

    /** The space of the pages of large collections. */
    public static final byte PAGE = 0x10;

    /** The space of the records that name the key to which the pages of a collection belong. */
    public static final byte OWNER = 0x11;

    /** The space of the messages of topics and Redis channels. A watch on {@link #prefix} of this space sees them. */
    public static final byte MESSAGE = 0x12;

    /** The space of cluster-wide settings. */
    public static final byte SETTING = 0x13;

    /** The space of the {@link Directory} of queues, sets and sorted sets. */
    public static final byte DIRECTORY = 0x18;

    /** The space of work queues (ADR 0062). Ranges of keys can be read and deleted in this space. */
    public static final byte QUEUE = 0x19;

    /** The space of the counters from which ID generators reserve their blocks. */
    public static final byte ID_COUNTER = 0x1b;

    /** The space of the deadlines beyond which reads must not extend the expiry of map entries (ADR 0091). */
    public static final byte DEADLINE = 0x1a;

    /** The space of the markers that show which imports of backups are in progress. */
    public static final byte IMPORT = 0x14;

    /** The space of the eviction marks. */
    public static final byte MARK = 0x15;

    /** The space of the list of members (ADR 0102). */
    public static final byte MEMBERS = 0x16;

    /** The number of bytes by which a hidden key is longer than its name. */
    public static final int OVERHEAD_BYTES = 18;

    private static final int LAST_DATABASE = 15;
    private static final byte LAST_SPACE = 0x1f;
    private static final byte[] PREFIX = HexFormat.of().parseHex("ffe7656b769c01d3");
    private static final int NAME_OFFSET = OVERHEAD_BYTES - Integer.BYTES;

    private HiddenKeys() {}

    /** Holds a hash tag for each slot. The tags are computed on first use. */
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

    /** Returns the space of a Redis database from 1 to 15. The keys of database 0 are not hidden. */
    public static byte database(int index) {
        if (index < 1 || index > LAST_DATABASE) {
            throw new IllegalArgumentException("database = " + index + ": must be within 1-" + LAST_DATABASE);
        }
        return (byte) index;
    }

    /** Returns whether a space holds the keys of a Redis database from 1 to 15. The space equals the index. */
    public static boolean isDatabase(byte space) {
        return space >= 1 && space <= LAST_DATABASE;
    }

    /** Returns whether a byte is the space of hidden keys. */
    public static boolean isSpace(byte space) {
        return space >= 1 && space <= LAST_SPACE;
    }

    /** Returns the key with the given name in a space. The key is in the given slot, whatever the name contains. */
    public static Bytes of(byte space, int slot, byte[] name) {
        ByteBuffer key = ByteBuffer.allocate(OVERHEAD_BYTES + name.length)
                .put(PREFIX)
                .put(space)
                .put(Tags.OF_SLOT[slot])
                .put(name);
        return UnsafeBytes.wrap(key.putInt(checksum(key.array())).array());
    }

    /** Returns whether a key is hidden. For an ordinary key, the check compares only the first bytes. */
    public static boolean isHidden(Bytes key) {
        return isHidden(UnsafeBytes.array(key));
    }

    /** Returns whether a key is hidden. For an ordinary key, the check compares only the first bytes. */
    public static boolean isHidden(byte[] key) {
        return key.length >= OVERHEAD_BYTES
                && key[0] == PREFIX[0]
                && Arrays.equals(key, 0, PREFIX.length, PREFIX, 0, PREFIX.length)
                && isSpace(key[PREFIX.length])
                && ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES) == checksum(key);
    }

    /** Returns the space of a key, which is {@link #VISIBLE} if the key is not hidden. */
    public static byte spaceOf(Bytes key) {
        return spaceOf(UnsafeBytes.array(key));
    }

    /** Returns the space of a key, which is {@link #VISIBLE} if the key is not hidden. */
    public static byte spaceOf(byte[] key) {
        return isHidden(key) ? key[PREFIX.length] : VISIBLE;
    }

    /** Returns a copy of the name of a hidden key. */
    public static byte[] nameOf(Bytes key) {
        return Arrays.copyOfRange(UnsafeBytes.array(key), NAME_OFFSET, key.length() - Integer.BYTES);
    }

    /** Returns the common prefix of all keys of a space. */
    public static Bytes prefix(byte space) {
        return UnsafeBytes.wrap(
                ByteBuffer.allocate(PREFIX.length + 1).put(PREFIX).put(space).array());
    }

    /** Returns the common prefix of the keys of a space and a slot whose names start with {@code namePrefix}. */
    public static Bytes prefix(byte space, int slot, byte[] namePrefix) {
        byte[] key = UnsafeBytes.array(of(space, slot, namePrefix));
        return UnsafeBytes.wrap(Arrays.copyOf(key, key.length - Integer.BYTES));
    }

    /** Returns the checksum that belongs in the last four bytes of a hidden key or a system key. */
    public static int checksum(byte[] key) {
        return Hashes.crc32c(key, key.length - Integer.BYTES);
    }

    /** Returns the key of the stored value of the Redis setting {@code maxmemory-policy}. */
    public static Bytes evictionPolicy() {
        return of(SETTING, 0, "maxmemory-policy".getBytes(StandardCharsets.US_ASCII));
    }
}
