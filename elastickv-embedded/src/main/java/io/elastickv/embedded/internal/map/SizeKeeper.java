package io.elastickv.embedded.internal.map;

import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Enforces the maximum size of one map. Each node that writes to the map has its own instance. Soon after this node
 * writes, the instance counts the map's entries and starts eviction if necessary. It delays writers that add entries
 * faster than eviction removes them. Between two counts, it assumes that each write has added an entry. Thread-safe.
 */
final class SizeKeeper {
    private static final CompletableFuture<Boolean> ROOM = CompletableFuture.completedFuture(true);

    /**
     * The lower limit for {@link #slack}, the number of entries by which the map may appear to exceed its maximum size
     * before writers must wait. Every write is assumed to add an entry until the map's entries are counted again. With
     * a smaller limit, even writers that only replace entries would have to wait for the next count.
     */
    private static final long LEAST_SLACK = 1_000;

    private static final long LEAST_PAUSE_NANOS = 100_000_000L;
    private static final long LONGEST_PAUSE_NANOS = 5_000_000_000L;

    /** The minimum pause between two counts of the map's entries while another node is evicting. */
    private static final long WAITING_PAUSE_NANOS = 10_000_000L;

    /**
     * Determines the pause after a count of the map's entries: the time that the count took is multiplied by this
     * factor.
     */
    private static final int PAUSES = 9;

    private enum State {
        IDLE,
        PAUSING,
        HURRYING,
        LOOKING
    }

    private final Store store;
    private final long maxEntries;
    private final Eviction eviction;
    private final Consumer<SizeKeeper> onIdle;

    /** The number of entries by which the map may exceed its maximum size before writers on this node must wait. */
    private final long slack;

    // Guarded by this.
    private State state = State.IDLE;
    private Runnable cancelPause = () -> {};
    private long pauseNanos = LEAST_PAUSE_NANOS;
    private long uncounted;
    private long excess;
    private boolean failing;
    private CompletableFuture<Boolean> room = new CompletableFuture<>();

    SizeKeeper(Store store, long maxEntries, Eviction eviction, Consumer<SizeKeeper> onIdle) {
        this.store = store;
        this.maxEntries = maxEntries;
        this.eviction = eviction;
        this.onIdle = onIdle;
        this.slack = Math.max(LEAST_SLACK, maxEntries / 4);
    }

    /**
     * Records writes and returns a future that the writer must wait for before it writes again. The future may complete
     * on any thread.
     */
    synchronized CompletableFuture<Boolean> written(int entries) {
        uncounted += entries;
        if (state == State.IDLE || (state == State.PAUSING && isUrgent())) {
            lookLater(0);
        }
        return isFull() ? room : ROOM;
    }

    /**
     * Returns whether the map's entries should be counted at once. This is the case when the map is estimated to exceed
     * its maximum size by half of {@link #slack}. Writers must wait only at the full {@code slack}, so an early count
     * can spare them the wait if the estimate was too high.
     */
    private boolean isUrgent() {
        return !failing && excess + uncounted >= slack / 2;
    }

    /**
     * Returns whether writers must wait for eviction. Writers never wait while the map's entries cannot be counted,
     * because one unavailable shard must not delay the writes to all other shards.
     */
    private boolean isFull() {
        return !failing && excess + uncounted >= slack;
    }

    private void lookLater(long urgentPauseNanos) {
        cancelPause.run();
        if (!store.hasEnded()) {
            state = isUrgent() ? State.HURRYING : State.PAUSING;
            cancelPause = store.after(isUrgent() ? urgentPauseNanos : pauseNanos, this::look);
        }
    }

    private void look() {
        long counted;
        synchronized (this) {
            if (state == State.LOOKING) {
                return; // A count is already running. This call comes from a timer that was cancelled too late.
            }
            state = State.LOOKING;
            counted = uncounted;
        }
        long beganNanos = System.nanoTime();
        CompletableFuture<Look> look = eviction.measure().thenCompose(size -> {
            long tookNanos = System.nanoTime() - beganNanos;
            return (size <= maxEntries ? CompletableFuture.completedFuture(0L) : eviction.run())
                    .thenApply(removed -> new Look(size, removed, tookNanos));
        });
        Futures.consume(look, done -> looked(counted, done).complete(true), failure -> failed().complete(true));
    }

    private record Look(long size, long removed, long countNanos) {}

    /**
     * Records the result of counting the map's entries. Returns a future that the caller must complete, after releasing
     * this object's monitor, to wake the waiting writers.
     */
    private synchronized CompletableFuture<Boolean> looked(long counted, Look look) {
        failing = false;
        uncounted -= counted;
        excess = Math.max(0, look.size - look.removed - maxEntries);
        pauseNanos = Math.min(LONGEST_PAUSE_NANOS, Math.max(LEAST_PAUSE_NANOS, PAUSES * look.countNanos));
        if (look.size > maxEntries || uncounted > 0) {
            lookLater(excess > 0 && look.removed == 0 ? Math.max(WAITING_PAUSE_NANOS, look.countNanos) : 0);
        } else {
            state = State.IDLE;
            onIdle.accept(this);
        }
        return isFull() ? ROOM : takeRoom();
    }

    private synchronized CompletableFuture<Boolean> failed() {
        failing = true;
        lookLater(0);
        return takeRoom();
    }

    private CompletableFuture<Boolean> takeRoom() {
        CompletableFuture<Boolean> taken = room;
        room = new CompletableFuture<>();
        return taken;
    }
}
