package io.elastickv.embedded.internal.map;

import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Store;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Counts a bounded map soon after this node has written to it, has it evicted, and makes writers wait who are faster
 * than that. It takes each write since the last count for a new entry. Thread-safe.
 */
final class SizeKeeper {
    private static final CompletableFuture<Boolean> ROOM = CompletableFuture.completedFuture(true);

    /** With less, writers who only replace entries would wait for counts. */
    private static final long LEAST_SLACK = 1_000;

    private static final long LEAST_PAUSE_NANOS = 100_000_000L;
    private static final long LONGEST_PAUSE_NANOS = 5_000_000_000L;

    /** While another node evicts. */
    private static final long WAITING_PAUSE_NANOS = 10_000_000L;

    /** A pause is so many times as long as the count before it. */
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

    /** By how many entries this node may let the map exceed its bound. */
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

    /** Gives what the writer has to wait for before it writes more; that completes on any thread. */
    synchronized CompletableFuture<Boolean> written(int entries) {
        uncounted += entries;
        if (state == State.IDLE || (state == State.PAUSING && isUrgent())) {
            lookLater(0);
        }
        return isFull() ? room : ROOM;
    }

    /** Early, so that writers need not wait if the map turns out to be within its bound. */
    private boolean isUrgent() {
        return !failing && excess + uncounted >= slack / 2;
    }

    /** Never while looks fail: one shard that is down must not hold up the writes to all others. */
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
                return; // its pause was cancelled too late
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

    /** Returns what may be completed now. */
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
