package io.elastickv.embedded.internal.queue;

import io.elastickv.embedded.internal.queue.state.QueueAnswer;
import io.elastickv.embedded.internal.queue.state.QueueRequest;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import java.util.List;

/**
 * The operations of one node that share a call of the queue function.
 *
 * @param lastArrival the number of waiters that had arrived at the queue on this node when the call was assembled
 */
record CombinedCall(
        List<PendingOperation<Enqueue, Long>> enqueues,
        List<PendingOperation<Settlement, Boolean>> settlements,
        List<WaitingConsumer> waiters,
        long lastArrival,
        long beganNanos,
        long deadlineNanos) {

    QueueRequest request() {
        return new QueueRequest(
                enqueues.stream().map(PendingOperation::operation).toList(),
                settlements.stream().map(PendingOperation::operation).toList(),
                waiters.stream().map(waiter -> waiter.demand).toList());
    }

    /** Returns whether the answer completes an operation of a blocked thread or starts the handler of a listener. */
    boolean wakesThreads(QueueAnswer answer) {
        return enqueues.stream().anyMatch(PendingOperation::blocking)
                || settlements.stream().anyMatch(PendingOperation::blocking)
                || waiters.stream().limit(answer.deliveries().size()).anyMatch(waiter -> waiter.blocking);
    }
}
