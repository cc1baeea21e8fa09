package io.elastickv.embedded.internal.transaction.commit;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Creates the coordinators of a node's transaction attempts, and ends their work when the node closes. Thread-safe. */
public final class Coordinators {
    /** The maximum time from the start of a commit to its decision. The record of an abort is kept for this long. */
    static final long COMMIT_WINDOW_MILLIS = 60_000;

    /**
     * How long a closing node waits for running commits to end normally. After this time, the node aborts the commits.
     */
    private static final Duration CLOSE_GRACE = Duration.ofMillis(250);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    final RunningCommits running = new RunningCommits();

    private final LongSupplier wallMillis;
    private final Map<Object, Supplier<CompletableFuture<?>>> closeActions = new LinkedHashMap<>();

    /** The largest amount by which the latest timestamp in a shard's log was seen to be ahead of this node's clock. */
    private final AtomicLong aheadMillis = new AtomicLong();

    public Coordinators(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    public long nowMillis() {
        return wallMillis.getAsLong();
    }

    /**
     * Begins one attempt of a transaction.
     *
     * @param store the store for the commit. If the node has too many requests in flight, the store's setting decides
     *     whether the commit waits or is rejected.
     * @param beganMillis the start time of the transaction's first attempt; the older transaction wins a conflict
     */
    public Coordinator begin(Store store, long beganMillis, long deadlineNanos) {
        return new Coordinator(
                this, store, beganMillis, store.scheduler().randomId() << TransactionId.PART_BITS, deadlineNanos);
    }

    long commitDeadlineMillis() {
        return nowMillis() + aheadMillis.get() + COMMIT_WINDOW_MILLIS;
    }

    void sawShardTime(long millis) {
        aheadMillis.accumulateAndGet(millis - nowMillis(), Math::max);
    }

    /**
     * Registers an action that releases locks when the node closes. Returns the action that cancels the registration.
     */
    Runnable onClose(Supplier<CompletableFuture<?>> release) {
        Object key = new Object();
        synchronized (closeActions) {
            closeActions.put(key, release);
        }
        return () -> {
            synchronized (closeActions) {
                closeActions.remove(key);
            }
        };
    }

    /**
     * Releases the locks of this node's transactions, so that other nodes need not wait for the {@link Resolver}. New
     * two-phase commits are refused, and running commits are finished or aborted. Must be called while the router still
     * works.
     *
     * @return a future that completes normally within one second, even if some shards cannot be reached
     */
    public CompletableFuture<?> close(Store store) {
        Store direct = store.direct().withTimeout(CLOSE_TIMEOUT);
        List<Supplier<CompletableFuture<?>>> actions;
        synchronized (closeActions) {
            actions = List.copyOf(closeActions.values());
        }
        List<CompletableFuture<?>> work = new ArrayList<>();
        work.add(running.close().thenCompose(drained -> running.sendHeartbeats(direct)));
        actions.forEach(action -> work.add(Futures.guarded(() -> action.get().thenApply(released -> true))));

        Runnable cancelAbort = direct.after(CLOSE_GRACE.toNanos(), running::resolveAll);
        CompletableFuture<?> all = CompletableFuture.allOf(work.toArray(CompletableFuture<?>[]::new));
        return Timeouts.succeedsWithin(direct, CLOSE_TIMEOUT.toNanos(), all)
                .whenComplete((complete, failure) -> cancelAbort.run());
    }
}
