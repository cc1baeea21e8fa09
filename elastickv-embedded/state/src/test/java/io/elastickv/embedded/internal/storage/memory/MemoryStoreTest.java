package io.elastickv.embedded.internal.storage.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests how much memory the in-memory store uses, and how the store behaves when several threads use it concurrently.
 */
class MemoryStoreTest {

    private static final int LAST_SLOT = KeySlot.COUNT - 1;
    private static final int SLOT = KeySlot.of(bytes("{p}"));

    private final List<ShardStore> stores = new ArrayList<>();

    @AfterEach
    void close() {
        stores.forEach(ShardStore::close);
    }

    @Test
    void aSnapshotNeedsLittleMemoryForKeysThatAreInsertedOrDeletedByRange() throws IOException {
        ShardStore store = newStore(StorageKind.OFF_HEAP);
        fill(store, 20_000, i -> "{p}old" + i);
        try (StoreCapture capture = store.beginCapture(new CaptureBound(1 << 20, 1 << 20))) {
            fill(store, 30_000, i -> "{p}new" + i);
            long held = capture.heldBytes();
            fill(store, 30_000, i -> "{p}young" + i);
            assertThat(capture.heldBytes()).as("after appending keys").isEqualTo(held);
            removeRange(store, "{p}old1");
            removeRange(store, "{p}old2");
            long[] entries = {0};
            for (CheckpointSource.Part part : capture.parts()) {
                while (part.stepEntries((key, value, version, expiry) -> entries[0]++)) {
                    store.maintain();
                }
            }
            assertThat(entries[0]).isEqualTo(20_000);
            assertThat(capture.heldBytes()).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void readersSeeWholeBatchesWhileTheBackgroundThreadSweepsAndResizes(StorageKind engine) throws Exception {
        ShardStore store = newStore(engine);
        int keys = 100;
        KeyInterval partition = KeyInterval.withPrefix(bytes("{p}"));
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Void> upkeep = repeat(stop, () -> {
            store.compact();
            store.maintain();
        });
        CompletableFuture<Void> reader = repeat(
                stop,
                () -> store.read(SLOT, slot -> {
                    List<byte[]> found = slot.keys(partition, false, 2 * keys);
                    assertThat(found.size()).isIn(0, keys);
                    assertThat(found.stream()
                                    .map(key -> slot.get(key).version())
                                    .distinct())
                            .hasSizeLessThan(2);
                    return found;
                }));
        for (int round = 1; round <= 300; round++) {
            store.beginWrite(SLOT);
            store.removeRange(SLOT, partition);
            for (int i = 0; i < keys; i++) {
                store.put(SLOT, bytes("{p}" + (round * 50 + i)), new byte[round * 37 % 3_000], round, 0);
            }
            store.endWrite(SLOT);
            if (round % 100 == 50) {
                store.clear();
            }
        }
        stop.set(true);
        CompletableFuture.allOf(upkeep, reader).get(30, TimeUnit.SECONDS);
        assertThat(store.scan(0, ScanPosition.order(KeySlot.COUNT, 0), 1_000).keys())
                .hasSize(keys);
    }

    @Test
    void aCountDuringASplitDoesNotIncludeTheDepartingSlots() throws Exception {
        ShardStore store = newStore(StorageKind.HEAP);
        byte[] map = ReservedKeys.mapPrefix("m");
        fill(store, 40_000, i -> "ekv:map:m:" + i);
        for (int slot = LAST_SLOT - 1_000; slot > 0; slot -= 1_000) {
            int last = slot - 1;
            long expected = store.countKeys(0, last);
            AtomicBoolean stop = new AtomicBoolean();
            CountDownLatch counting = new CountDownLatch(1);
            CompletableFuture<Void> counter = repeat(stop, () -> {
                counting.countDown();
                try {
                    assertThat(List.of(store.countKeys(0, last), store.countMap(map, 0, last, 0)))
                            .containsOnly(expected);
                } catch (SlotMovedException e) {
                    // The state machine repeats such a read.
                }
            });
            assertThat(counting.await(30, TimeUnit.SECONDS)).isTrue();
            stores.add(store.split(slot));
            stop.set(true);
            counter.get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void theEntriesOfAClosedStoreLeaveABucketThatAnotherStoreStillUses() {
        ShardStore left = newStore(StorageKind.OFF_HEAP);
        fill(left, 5_000, i -> "{p}" + i);
        ShardStore right = left.split(SLOT + 1);
        stores.add(right);
        left.close();
        assertThat(right.offHeapBytes())
                .as("if the new store has no slot in the bucket")
                .isZero();

        ShardStore both = newStore(StorageKind.OFF_HEAP);
        fill(both, 50_000, i -> i % 2 == 0 ? "{p}" + i : "key" + i);
        ShardStore upper = both.split(SLOT + 1);
        stores.add(upper);
        finishUpkeep(upper);
        long shared = upper.offHeapBytes();
        long size = upper.size();
        both.close();
        // Run the background work twice: the first run removes the entries, and the second run shrinks the table.
        finishUpkeep(upper);
        finishUpkeep(upper);
        assertThat(upper.offHeapBytes()).isLessThan(shared);
        assertThat(upper.size()).isEqualTo(size);
    }

    private static void finishUpkeep(ShardStore store) {
        store.compact();
        while (store.needsMaintenance()) {
            store.maintain();
        }
    }

    private ShardStore newStore(StorageKind engine) {
        stores.add(new MemoryStore(engine, new StorageOptions(256, 64, 2, 1024), 0, LAST_SLOT, KeySlot::of));
        return stores.get(stores.size() - 1);
    }

    private static CompletableFuture<Void> repeat(AtomicBoolean stop, Runnable action) {
        Runnable loop = () -> {
            do {
                action.run();
            } while (!stop.get());
        };
        return CompletableFuture.runAsync(loop, task -> new Thread(task).start());
    }

    private static void fill(ShardStore store, int count, IntFunction<String> keys) {
        for (int i = 0; i < count; i++) {
            byte[] key = bytes(keys.apply(i));
            int slot = KeySlot.of(key);
            store.beginWrite(slot);
            store.put(slot, key, new byte[10], 1, 0);
            store.endWrite(slot);
        }
    }

    private static void removeRange(ShardStore store, String prefix) {
        store.beginWrite(SLOT);
        store.removeRange(SLOT, KeyInterval.withPrefix(bytes(prefix)));
        store.endWrite(SLOT);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
