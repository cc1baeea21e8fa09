package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.MessageTimer;
import io.elastickv.embedded.internal.queue.state.QueueHead;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Adds locators to the {@linkplain MessageTimer timers} that cluster version 3 wrote, so that their messages can be
 * found by ID. The first operation that needs such a locator starts one pass over all timers of the queue. Cluster
 * version 4 writes every timer with a locator, so a queue needs no second pass. Thread-safe.
 */
final class LegacyTimers {
    private static final int TIMERS_PER_BATCH = 500;
    private static final List<Index> INDEXES = List.of(Index.values());

    private final Store store;
    private final Map<String, CompletableFuture<Boolean>> passesByQueue = new ConcurrentHashMap<>();

    /** @param store a store that completes futures on any thread */
    LegacyTimers(Store store) {
        this.store = store;
    }

    /**
     * Returns a future that completes, on any thread, when the message has a locator or needs none. Cluster version 4
     * must be active.
     */
    CompletableFuture<Boolean> locate(QueueKeys keys, long id, long deadlineNanos) {
        if (!QueueHead.isLegacy(id)) {
            return CompletableFuture.completedFuture(true);
        }
        return lacksLocator(keys, id, deadlineNanos)
                .thenCompose(lacks -> lacks ? awaitPass(keys, deadlineNanos) : CompletableFuture.completedFuture(true));
    }

    private CompletableFuture<Boolean> lacksLocator(QueueKeys keys, long id, long deadlineNanos) {
        List<byte[]> wanted = List.of(UnsafeBytes.array(keys.head), UnsafeBytes.array(keys.locator(id)));
        return store.until(deadlineNanos)
                .readKeys(keys.slot, wanted, ReadConsistency.linearizable())
                .thenCompose(found -> {
                    StoredValue head = found.values().get(0);
                    if (head == null
                            || found.values().get(1) != null
                            || QueueHead.decode(UnsafeBytes.wrap(head.value())).isNew(id)) {
                        return CompletableFuture.completedFuture(false);
                    }
                    return store.until(deadlineNanos)
                            .async()
                            .metadata(keys.message(id))
                            .thenApply(message -> message.isPresent());
                });
    }

    /** Waits for the pass over a queue. The pass continues if the caller's time is up. */
    private CompletableFuture<Boolean> awaitPass(QueueKeys keys, long deadlineNanos) {
        CompletableFuture<Boolean> fresh = new CompletableFuture<>();
        CompletableFuture<Boolean> running = passesByQueue.putIfAbsent(keys.name, fresh);
        CompletableFuture<Boolean> result = (running == null ? fresh : running).copy();
        Runnable cancelTimer = store.after(
                Math.max(0, deadlineNanos - store.nanoTime()),
                () -> result.completeExceptionally(new UnavailableException("queue " + keys.name
                        + ": the operation had no effect. The node is still indexing the messages that an earlier"
                        + " release stored in this queue. Try again later.")));
        Futures.consume(result, done -> cancelTimer.run(), failure -> cancelTimer.run());
        if (running == null) {
            continuePass(keys, 0, QueueKeys.position(0, 0), fresh);
        }
        return result;
    }

    private void continuePass(QueueKeys keys, int index, Bytes from, CompletableFuture<Boolean> pass) {
        if (index == INDEXES.size()) {
            passesByQueue.remove(keys.name);
            pass.complete(true);
            return;
        }
        CompletableFuture<Runnable> nextStep = Futures.guarded(() -> keys.timers(store, INDEXES.get(index))
                        .from(from)
                        .async()
                        .list(TIMERS_PER_BATCH))
                .thenCompose(page -> addLocators(keys, page).thenApply(added -> () -> {
                    if (!added) {
                        continuePass(keys, index, from, pass);
                    } else if (page.size() < TIMERS_PER_BATCH) {
                        continuePass(keys, index + 1, QueueKeys.position(0, 0), pass);
                    } else {
                        MessageTimer last = page.get(page.size() - 1).getValue();
                        continuePass(keys, index, QueueKeys.position(last.dueMillis(), last.id() + 1), pass);
                    }
                }));
        Futures.consume(nextStep, step -> store.after(0, step), failure -> {
            passesByQueue.remove(keys.name);
            pass.completeExceptionally(new UnavailableException(
                    "queue " + keys.name + ": the operation had no effect, because the node could not index the"
                            + " messages that an earlier release stored in this queue. Try again later.",
                    failure));
        });
    }

    /** The result is false if a consumer has changed one of the timers, in which case nothing was written. */
    private CompletableFuture<Boolean> addLocators(QueueKeys keys, List<Map.Entry<Bytes, MessageTimer>> page) {
        List<MessageTimer> timers = page.stream()
                .map(Map.Entry::getValue)
                .filter(timer -> !timer.located())
                .toList();
        if (timers.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        Batch.Builder batch = Batch.builder();
        timers.forEach(timer -> batch.require(keys.timer(timer), Condition.valueIs(timer.encode()))
                .put(keys.timer(timer), timer.withLocator().encode())
                .put(keys.locator(timer.id()), timer.encodeLocator()));
        // Cancelling messages is a way to free the memory of a full node.
        return store.evenIfFull().async().execute(batch.build()).thenApply(BatchResult::applied);
    }
}
