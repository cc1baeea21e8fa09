package io.elastickv.embedded.internal.map;

import io.elastickv.api.Condition;
import io.elastickv.embedded.internal.command.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Evicts from a map that has grown too large, in the background. Versions tell the order of writes only within a shard,
 * so each page loses the same share, its oldest. Thread-safe.
 */
final class SizeBound {
    private static final long LEAST_PAUSE_NANOS = 100_000_000L;

    /** A pause is so many times as long as the count before it. */
    private static final int PAUSES = 9;

    private final Store store;
    private final AsyncMap<?, ?> map;
    private final long maxEntries;

    /** Since the last look began; whoever makes it 1 has the next one scheduled. */
    private final AtomicLong writes = new AtomicLong();

    private volatile long pauseNanos = LEAST_PAUSE_NANOS;

    SizeBound(Store store, AsyncMap<?, ?> map, long maxEntries) {
        if (maxEntries < 1) {
            throw new IllegalArgumentException("maxSize = " + maxEntries + ": must be positive");
        }
        this.store = store;
        this.map = map;
        this.maxEntries = maxEntries;
    }

    void written() {
        if (writes.getAndIncrement() == 0) {
            lookLater();
        }
    }

    private void lookLater() {
        if (!store.hasEnded()) {
            store.after(pauseNanos, this::look);
        }
    }

    private void look() {
        long seen = writes.get();
        long beganNanos = System.nanoTime();
        CompletableFuture<Boolean> within = map.size().thenCompose(size -> {
            pauseNanos = Math.max(LEAST_PAUSE_NANOS, PAUSES * (System.nanoTime() - beganNanos));
            return size <= maxEntries
                    ? CompletableFuture.completedFuture(true)
                    : evict(size).thenApply(count -> false);
        });
        Futures.consume(
                within,
                fits -> {
                    if (!fits || writes.addAndGet(-seen) > 0) {
                        lookLater();
                    }
                },
                failure -> lookLater());
    }

    private CompletableFuture<Long> evict(long size) {
        double share = 1 - (double) (maxEntries - maxEntries / 10) / size;
        AtomicLong passed = new AtomicLong();
        return map.sum(Detail.KEYS, page -> {
            long before = passed.getAndAdd(page.count());
            long victims = Math.round(share * (double) passed.get()) - Math.round(share * (double) before);
            return Futures.all(page.entries().entrySet().stream()
                            .sorted(Comparator.comparingLong(
                                    entry -> entry.getValue().version()))
                            .limit(victims)
                            .map(entry -> store.async()
                                    .delete(
                                            entry.getKey(),
                                            Condition.versionIs(entry.getValue().version()))))
                    .thenApply(done -> victims);
        });
    }
}
