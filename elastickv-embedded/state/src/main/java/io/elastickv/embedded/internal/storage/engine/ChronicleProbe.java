package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.storage.engine.ChronicleGeneration.Reader;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Checks that the Chronicle Map on the class path has the private memory layout that {@link ChronicleLookup} and
 * {@link ChronicleGeneration} rely on. With another layout, stored entries would appear to be absent or wrong.
 */
final class ChronicleProbe {
    /** The lengths of the values, for which Chronicle needs size fields of one, two and three bytes. */
    private static final int[] LENGTHS = {0, 7, 200, 60_000};

    /** Enough entries to overflow into the extra tiers of the smallest map. */
    private static final int ENTRIES = 240;

    private ChronicleProbe() {}

    /** Throws a {@link StorageException} unless direct access and Chronicle's API see each other's writes. */
    static void run() {
        ChronicleGeneration map = new ChronicleGeneration(new TableSize(1, 100, 1_000), 64_000, 0);
        try {
            for (int i = 0; i < ENTRIES; i++) {
                map.write(key(i), value(i, 0), ChronicleTable::sizeOf);
                require(Boolean.TRUE.equals(map.read(key(i), isEqualTo(value(i, 0)))), "read");
            }
            int listed = 0;
            for (byte[] key = map.nextKey(); key != null; key = map.nextKey()) {
                listed += map.read(key, ChronicleTable::sizeOf) == null ? 0 : 1;
            }
            require(listed == ENTRIES, "listed");
            // Writing in place is safe only now that the addresses have proved to be right.
            for (int i = 0; i < ENTRIES; i++) {
                map.write(key(i), value(i, 1), ChronicleTable::sizeOf);
                require(Boolean.TRUE.equals(map.remove(key(i), isEqualTo(value(i, 1)))), "overwritten");
                require(map.read(key(i), ChronicleTable::sizeOf) == null, "removed");
            }
        } finally {
            map.close();
        }
    }

    private static byte[] key(int i) {
        return ByteBuffer.allocate(Integer.BYTES + i).putInt(i).array();
    }

    private static byte[] value(int i, int version) {
        return Arrays.copyOf(key(i + version + 1), LENGTHS[i % LENGTHS.length]);
    }

    private static Reader<Boolean> isEqualTo(byte[] expected) {
        return (address, size) ->
                size == expected.length && Arrays.equals(ChronicleGeneration.copyOf(address, size), expected);
    }

    private static void require(boolean correct, String action) {
        if (!correct) {
            throw new StorageException(
                    "a test entry was not " + action + " correctly, so the map has an unknown memory layout");
        }
    }
}
