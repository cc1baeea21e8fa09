package io.elastickv.embedded.internal.queue;

import io.elastickv.embedded.internal.queue.state.QueueRequest.Demand;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A consumer that waits for messages. The lock of the queue's {@link QueueCalls} guards the mutable fields. */
final class WaitingConsumer {
    /** Completes on any thread, with an empty list after the timeout. Cancelling the future ends the wait. */
    final CompletableFuture<List<QueueDelivery>> result = new CompletableFuture<>();

    final Demand demand;
    final long deadlineNanos;

    /** Whether the messages go to a blocked thread or to a listener's handler, and not to a callback. */
    final boolean blocking;

    /** The position in the order in which the queue's waiters have arrived. */
    long arrival;

    /** Whether the timeout has passed, and the consumer only waits for its first check of the queue. */
    boolean overdue;

    /** When the call began that has delivered the messages. Set before {@link #result} completes with messages. */
    volatile long callBeganNanos;

    WaitingConsumer(Demand demand, long deadlineNanos, boolean blocking) {
        this.demand = demand;
        this.deadlineNanos = deadlineNanos;
        this.blocking = blocking;
    }
}
