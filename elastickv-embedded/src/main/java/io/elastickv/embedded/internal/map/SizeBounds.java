package io.elastickv.embedded.internal.map;

import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Has each bounded map looked at soon after this node has written to it, however many views it has. Thread-safe. */
public final class SizeBounds {
    private static final long LEAST_PAUSE_NANOS = 100_000_000L;
    private static final long LONGEST_PAUSE_NANOS = 5_000_000_000L;

    /** A pause is so many times as long as the count before it. */
    private static final int PAUSES = 9;

    /** Beyond so many maps, those that are not being written are forgotten. */
    private static final int REMEMBERED = 256;

    record Bound(String map, long maxEntries) {
        Bound {
            if (maxEntries < 1) {
                throw new IllegalArgumentException("maxSize = " + maxEntries + ": must be positive");
            }
        }
    }

    private final String node;
    private final Store store;
    private final Map<Bound, Checks> checks = new ConcurrentHashMap<>();

    public SizeBounds(String node, Store store) {
        this.node = node;
        this.store = store;
    }

    void written(Bound bound) {
        Checks ofMap = checks.computeIfAbsent(bound, Checks::new);
        if (ofMap.writes.getAndIncrement() == 0) {
            ofMap.lookLater();
        }
    }

    private final class Checks {
        /** Since the last look began; whoever makes it 1 has the next one scheduled. */
        final AtomicLong writes = new AtomicLong();

        private final Bound bound;
        private final Eviction eviction;
        private volatile long pauseNanos = LEAST_PAUSE_NANOS;

        Checks(Bound bound) {
            this.bound = bound;
            this.eviction = new Eviction(node, store, bound);
        }

        void lookLater() {
            if (!store.hasEnded()) {
                store.after(pauseNanos, this::look);
            }
        }

        private void look() {
            long seen = writes.get();
            long beganNanos = System.nanoTime();
            CompletableFuture<Boolean> within = eviction.pages.count().thenCompose(size -> {
                pauseNanos = Math.min(
                        LONGEST_PAUSE_NANOS, Math.max(LEAST_PAUSE_NANOS, PAUSES * (System.nanoTime() - beganNanos)));
                return size <= bound.maxEntries
                        ? CompletableFuture.completedFuture(true)
                        : eviction.run().thenApply(count -> false);
            });
            Futures.consume(
                    within,
                    fits -> {
                        if (!fits || writes.addAndGet(-seen) > 0) {
                            lookLater();
                        } else if (checks.size() > REMEMBERED) {
                            checks.remove(bound, this);
                        }
                    },
                    failure -> lookLater());
        }
    }
}
