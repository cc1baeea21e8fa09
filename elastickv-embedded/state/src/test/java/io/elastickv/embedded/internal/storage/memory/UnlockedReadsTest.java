package io.elastickv.embedded.internal.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests {@link MemoryStore#getTimed}, which reads without the slot's lock in the same way on all engines. */
class UnlockedReadsTest {
    private static final int SLOT = 7;
    private static final byte[] KEY = {1};

    private static MemoryStore newStore() {
        return new MemoryStore(StorageKind.HEAP, StorageOptions.DEFAULTS, 0, 255, key -> SLOT);
    }

    private static void putKeys(MemoryStore store, int count) {
        store.beginWrite(SLOT);
        for (int key = 1; key <= count; key++) {
            store.put(SLOT, new byte[] {(byte) key}, KEY, 1, 0);
        }
        store.endWrite(SLOT);
    }

    /**
     * Returns a store that contains {@link #KEY} and simulates a write in the middle of the next read. The store runs
     * {@code before} just before that read looks up the key, and {@code after} just afterwards.
     */
    private static MemoryStore storeWithOvertakenRead(Consumer<MemoryStore> before, Consumer<MemoryStore> after) {
        MemoryStore store = newStore();
        Bucket real = new StoreLayout(StorageKind.HEAP, StorageOptions.DEFAULTS).newBucket(null);
        AtomicBoolean overtake = new AtomicBoolean();
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (!method.getName().equals("get") || !overtake.getAndSet(false)) {
                return method.invoke(real, arguments);
            }
            before.accept(store);
            Object found = method.invoke(real, arguments);
            after.accept(store);
            return found;
        };
        Bucket bucket =
                (Bucket) Proxy.newProxyInstance(Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, handler);
        store.table().set(SLOT, new Slot(SLOT, new SharedBucket(bucket, 0, SLOT), store.table()));
        putKeys(store, 1);
        overtake.set(true);
        return store;
    }

    private static void beginReplacing(MemoryStore store) {
        store.beginWrite(SLOT);
        store.remove(SLOT, KEY);
    }

    private static void endReplacing(MemoryStore store) {
        store.put(SLOT, KEY, KEY, 2, 0);
        store.endWrite(SLOT);
    }

    @Test
    void aReadWaitsForAnOpenBatch() {
        try (MemoryStore store = newStore()) {
            putKeys(store, 1);
            SlotLock lock = store.slotForWriting(SLOT, null).lock;
            beginReplacing(store);
            CompletableFuture<Timed<StoredValue>> read =
                    CompletableFuture.supplyAsync(() -> store.getTimed(SLOT, KEY), task -> new Thread(task).start());
            await().until(() -> read.isDone() || lock.hasQueuedThreads());
            endReplacing(store);
            assertThat(read.join().value()).isNotNull();
        }
    }

    @Test
    void aReadIsRepeatedIfABatchOvertakesIt() {
        try (MemoryStore store =
                storeWithOvertakenRead(UnlockedReadsTest::beginReplacing, UnlockedReadsTest::endReplacing)) {
            assertThat(store.getTimed(SLOT, KEY).value()).isNotNull();
        }
    }

    @Test
    void aReadIsRepeatedIfAClearOvertakesIt() {
        try (MemoryStore store = storeWithOvertakenRead(MemoryStore::clear, unchanged -> {})) {
            assertThat(store.getTimed(SLOT, KEY).value()).isNull();
        }
    }

    @Test
    void aReadFailsIfASplitAMergeOrACloseOvertakesIt() {
        try (MemoryStore split =
                        storeWithOvertakenRead(store -> store.split(SLOT).close(), unchanged -> {});
                MemoryStore merged =
                        storeWithOvertakenRead(store -> store.widen(511).close(), unchanged -> {});
                MemoryStore closed = storeWithOvertakenRead(MemoryStore::close, unchanged -> {})) {
            assertThatThrownBy(() -> split.getTimed(SLOT, KEY)).isInstanceOf(SlotMovedException.class);
            assertThatThrownBy(() -> merged.getTimed(SLOT, KEY)).isInstanceOf(SlotMovedException.class);
            assertThatThrownBy(() -> closed.getTimed(SLOT, KEY)).isInstanceOf(StorageException.class);
        }
    }

    @Test
    void theEntriesOfADeletedRangeAreNotReadBeforeOrAfterTheyAreSwept() {
        try (MemoryStore store = newStore()) {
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

    @Test
    void aSlotIsReadOnlyFromTheStoreThatHasIt() {
        try (MemoryStore store = newStore()) {
            putKeys(store, 1);
            try (ShardStore right = store.split(SLOT)) {
                assertThatThrownBy(() -> store.getTimed(SLOT, KEY)).isInstanceOf(SlotMovedException.class);
                assertThat(right.getTimed(SLOT, KEY).value()).isNotNull();
                right.clear();
                assertThat(right.getTimed(SLOT, KEY).value()).isNull();
            }
        }
    }

    /**
     * A read must report that its slot has moved, even if the store loses all trace of the slot during the read. While
     * one thread reads, the test splits the slot off into another store, and then calls {@code clear()} on the original
     * store. That call replaces the store's table of slots with a smaller table that has no place for the slot.
     */
    @Test
    void aReadThatOverlapsWithASplitAndAClearReportsThatTheSlotHasMoved() {
        for (int round = 0; round < 300; round++) {
            try (MemoryStore store = newStore()) {
                CompletableFuture<Void> started = new CompletableFuture<>();
                CompletableFuture<Void> reader = CompletableFuture.runAsync(
                        () -> {
                            started.complete(null);
                            while (true) {
                                store.getTimed(SLOT, KEY);
                            }
                        },
                        task -> new Thread(task).start());
                started.join();
                store.split(SLOT).close();
                store.clear();
                assertThatThrownBy(reader::join).hasCauseInstanceOf(SlotMovedException.class);
            }
        }
    }
}
