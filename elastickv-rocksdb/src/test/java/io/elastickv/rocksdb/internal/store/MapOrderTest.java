package io.elastickv.rocksdb.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class MapOrderTest {
    private static final int KEYS = 2_000;
    private static final KeyInterval MAP = KeyInterval.withPrefix(ReservedKeys.mapPrefix("m"));

    private DiskFixture disk;
    private RocksStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        disk = new DiskFixture(directory, 64 << 20);
        store = new RocksStore(disk.node, 0, KeySlot.COUNT - 1);
    }

    @AfterEach
    void close() {
        store.close();
        disk.close();
    }

    @Test
    void theFirstPageOfAMapNeedsNoSearchOfTheSlots() throws IOException {
        put("");
        store.contents.update(() -> store.remove(KeySlot.of(key("", 1)), key("", 1)));
        store = disk.restart(store);
        assertThat(store.orderedKeys(MAP, false, 2)).containsExactly(key("", 0), key("", 2));
        assertThat(store.orderedKeys(MAP.before(key("", 7)), true, 2)).containsExactly(key("", 6), key("", 5));
    }

    @Test
    void aMapOfTheFirstFormatIsOrderedAfterTheUpgrade() throws IOException {
        disk.node.format.useSecondWhen(() -> false);
        put("");
        assertThat(allKeys()).isNull();
        store = disk.restart(store);
        disk.node.format.useSecondWhen(() -> true);
        store = disk.restart(store);
        assertThat(allKeys()).isNull();
        awaitExactlyTheKeysFrom(0);
    }

    @Test
    void theRowsOfSlotsThatHaveLeftAreDropped() {
        put("");
        int first = KeySlot.COUNT - KeySlot.COUNT / 8;
        try (RocksStore left = store) {
            store = (RocksStore) left.split(first);
            assertThat(left.orderedKeys(MAP, false, KEYS)).hasSize(KEYS);
        }
        awaitExactlyTheKeysFrom(first);
    }

    @Test
    void deletedRangesAndAClearedStoreLeaveNoRows() {
        put("");
        put("{a}");
        KeyInterval partition = KeyInterval.withPrefix("ekv:map:m:{a}".getBytes(UTF_8));
        store.contents.update(() -> store.removeRange(KeySlot.of(partition.from()), partition));
        assertThat(allKeys()).hasSize(KEYS);
        store.clear();
        put("{a}");
        assertThat(allKeys()).hasSize(KEYS).allMatch(partition::contains);
    }

    private static byte[] key(String tag, int number) {
        return ("ekv:map:m:" + tag + (10_000 + number)).getBytes(UTF_8);
    }

    private void put(String tag) {
        store.contents.update(() -> IntStream.range(0, KEYS)
                .mapToObj(number -> key(tag, number))
                .forEach(key -> store.put(KeySlot.of(key), key, new byte[1], 1, 0)));
    }

    private List<byte[]> allKeys() {
        return store.orderedKeys(MAP, false, Integer.MAX_VALUE);
    }

    private void awaitExactlyTheKeysFrom(int firstSlot) {
        await().until(() -> {
            store.compact();
            return allKeys() != null;
        });
        assertThat(allKeys().toArray())
                .isEqualTo(IntStream.range(0, KEYS)
                        .mapToObj(number -> key("", number))
                        .filter(key -> KeySlot.of(key) >= firstSlot)
                        .toArray());
    }
}
