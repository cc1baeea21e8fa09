package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import io.elastickv.api.Functions;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Lets the calls of this node on one key share their rounds instead of competing. Thread-safe. */
public final class KeyQueues {
    private static final int CALL_OVERHEAD_BYTES = 1024;

    private final Store store;
    private final Coordinators coordinators;
    private final ReadConsistency firstRead;
    private final AtomicLong bytes = new AtomicLong();

    /** Has a key for as long as it has rounds; changed under this object's lock. */
    private final Map<Bytes, KeyQueue> queues = new ConcurrentHashMap<>();

    /** @param firstRead how a round reads unless the one before was spoilt; a stale value costs a round */
    public KeyQueues(Store store, Coordinators coordinators, ReadConsistency firstRead) {
        this.store = store.direct();
        this.coordinators = coordinators;
        this.firstRead = firstRead;
    }

    public boolean isBusy(Bytes key) {
        return queues.containsKey(key);
    }

    /**
     * Runs a function on {@code executor} until one run has taken effect.
     *
     * @param heldBytes what the function keeps in memory
     * @return completes on any thread, also on an event loop; to be cancelled if the executor runs no more
     */
    public <T> CompletableFuture<T> call(
            Bytes key, Function<Functions.Entry, T> function, Executor executor, int heldBytes, long deadlineNanos) {
        if (bytes.get() > MemoryLimits.HERE.forwardedBytes()) {
            return CompletableFuture.failedFuture(new OverloadedException(
                    "too many function calls are waiting on this node; retry later", Duration.ofMillis(10)));
        }
        KeyCall<T> call = new KeyCall<>(function, executor, deadlineNanos);
        long size = (long) CALL_OVERHEAD_BYTES + heldBytes;
        bytes.addAndGet(size);
        Runnable cancelTimer = store.after(
                deadlineNanos - System.nanoTime(),
                () -> call.expire(
                        store.hasEnded()
                                ? "the node is closed"
                                : "the call timed out because the shard did not answer or a function"
                                        + " on the same key is slow"));
        Runnable ended = () -> {
            cancelTimer.run();
            bytes.addAndGet(-size);
        };
        Futures.consume(call.answer, answer -> ended.run(), failure -> ended.run());
        add(key, call).ifPresent(KeyQueue::beginRound);
        return call.answer;
    }

    /** Returns the queue if it is new. */
    private synchronized Optional<KeyQueue> add(Bytes key, KeyCall<?> call) {
        boolean busy = isBusy(key);
        KeyQueue queue = queues.computeIfAbsent(
                key, any -> new KeyQueue(store, coordinators, key, firstRead, () -> endIfEmpty(key)));
        queue.add(call);
        return busy ? Optional.empty() : Optional.of(queue);
    }

    private synchronized boolean endIfEmpty(Bytes key) {
        return queues.computeIfPresent(key, (same, queue) -> queue.isEmpty() ? null : queue) == null;
    }
}
