package io.elastickv.embedded.internal.queue;

import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Delays the operations that a queue cannot run yet after an upgrade. The futures complete on any thread. */
final class Prerequisites {

    private Prerequisites() {}

    /** Returns a future that completes when the queue can find a message by its ID. */
    static CompletableFuture<Boolean> ofLookup(NodeQueues node, QueueKeys keys, long id, long deadlineNanos) {
        return node.direct
                .until(deadlineNanos)
                .whenActive(ClusterFeature.EXTENDED_QUEUES)
                .thenCompose(active -> node.legacyTimers.locate(keys, id, deadlineNanos));
    }

    /**
     * Sends an operation once a prerequisite is met. An operation that had to wait needs a timer of its own, because
     * {@link QueueCalls} may put the operation behind operations with later deadlines.
     */
    static <R> CompletableFuture<R> sendAfter(
            Store direct, CompletableFuture<?> prerequisite, long deadlineNanos, Supplier<CompletableFuture<R>> send) {
        if (prerequisite.isDone()) {
            return prerequisite.thenCompose(met -> send.get());
        }
        return prerequisite.thenCompose(met -> {
            CompletableFuture<R> result = send.get().copy();
            Runnable cancelTimer = direct.after(
                    Math.max(0, deadlineNanos - direct.nanoTime()),
                    () -> result.completeExceptionally(new OutcomeUnknownException(
                            "the queue did not answer in time, and the operation may still take effect", null)));
            Futures.consume(result, answer -> cancelTimer.run(), failure -> cancelTimer.run());
            return result;
        });
    }
}
