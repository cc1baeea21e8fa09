package io.elastickv.embedded.internal.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests {@link MemoryStore#getTimed}, which reads without the slot's lock. */
class UnlockedReadsTest {
    private static final int SLOT = 7;
    private static final byte[] KEY = {1};

    private static MemoryStore newStore(StorageEngine engine) {
        return new MemoryStore(engine, StorageOptions.DEFAULTS, 0, 255, key -> SLOT);
    }

    private static void putKeys(MemoryStore store, int count) {
        store.beginWrite(SLOT);
        for (int key = 1; key <= count; key++) {
            store.put(SLOT, new byte[] {(byte) key}, KEY, 1, 0);
        }
        store.endWrite(SLOT);
    }

    @ParameterizedTest
    @EnumSource(StorageEngine.class)
    void anIntermediateValueOfABatchIsNeverRead(StorageEngine engine) {
        try (MemoryStore store = newStore(engine)) {
            putKeys(store, 1);
            AtomicLong reads = new AtomicLong();
            CompletableFuture<Void> reader = CompletableFuture.runAsync(
                    () -> {
                        while (reads.incrementAndGet() < 200_000) {
                            assertThat(store.getTimed(SLOT, KEY).value()).isNotNull();
                        }
                    },
                    task -> new Thread(task).start());
            while (!reader.isDone()) {
                store.beginWrite(SLOT);
                store.remove(SLOT, KEY);
                store.put(SLOT, KEY, KEY, 2, 0);
                store.endWrite(SLOT);
            }
            reader.join();
        }
    }

    @ParameterizedTest
    @EnumSource(StorageEngine.class)
    void theEntriesOfADeletedRangeAreNotReadBeforeOrAfterTheyAreSwept(StorageEngine engine) {
        try (MemoryStore store = newStore(engine)) {
            putKeys(store, 100);
            store.beginWrite(SLOT);
            store.removeRange(SLOT, KeyInterval.ALL);
            store.endWrite(SLOT);
            assertThat(store.needsMaintenance()).isTrue();
            do {
                assertThat(store.getTimed(SLOT, new byte[] {100}).value()).isNull();
            } while (store.maintain());
            putKeys(store, 1);
            assertThat(store.getTimed(SLOT, KEY).value()).isNotNull();
        }
    }

    @ParameterizedTest
    @EnumSource(StorageEngine.class)
    void aSlotIsReadOnlyFromTheStoreThatHasIt(StorageEngine engine) {
        try (MemoryStore store = newStore(engine)) {
            putKeys(store, 1);
            try (ShardStore right = store.split(SLOT)) {
                assertThatThrownBy(() -> store.getTimed(SLOT, KEY)).isInstanceOf(SlotMovedException.class);
                assertThat(right.getTimed(SLOT, KEY).value()).isNotNull();
                right.clear();
                assertThat(right.getTimed(SLOT, KEY).value()).isNull();
            }
        }
    }
}
