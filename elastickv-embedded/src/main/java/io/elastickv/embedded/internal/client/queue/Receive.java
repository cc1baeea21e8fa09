package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.CodecException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Action;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Demand;
import io.elastickv.embedded.internal.common.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One receive operation, which waits for messages, decodes them and passes them to the application. If the application
 * no longer wants the messages, they are returned to the queue. Thread-safe.
 *
 * @param <R> the form in which the application gets the messages
 */
final class Receive<T, R> {
    private static final Logger LOG = LoggerFactory.getLogger(Receive.class);

    /** Completing or cancelling this future from outside ends the operation. */
    final CompletableFuture<R> result = new CompletableFuture<>();

    private final StoreQueue<T> queue;
    private final Demand demand;
    private final long deadlineNanos;
    private final Executor executor;
    private final Function<List<QueueMessage<T>>, R> toResult;
    private volatile @Nullable Waiter waiter;

    /** @param executor decodes the messages and completes the result */
    Receive(
            StoreQueue<T> queue,
            Demand demand,
            long deadlineNanos,
            Executor executor,
            Function<List<QueueMessage<T>>, R> toResult) {
        this.queue = queue;
        this.demand = demand;
        this.deadlineNanos = deadlineNanos;
        this.executor = executor;
        this.toResult = toResult;
        Futures.consume(result, messages -> stopWaiting(), failure -> stopWaiting());
    }

    /** Starts waiting, and returns {@link #result}. */
    CompletableFuture<R> start() {
        startWaiting();
        return result;
    }

    private void startWaiting() {
        Waiter next = new Waiter(demand, deadlineNanos, !executor.equals(queue.node.callbacks));
        waiter = next;
        if (result.isDone()) {
            return;
        }
        Futures.consume(next.result, deliveries -> executor.execute(() -> deliver(deliveries)), failure -> {
            if (!result.isDone()) {
                executor.execute(() -> result.completeExceptionally(failure));
            }
        });
        queue.node.receive(queue.keys, next);
    }

    private void stopWaiting() {
        Waiter current = waiter;
        if (current != null && !current.result.isDone()) {
            current.result.cancel(false);
        }
    }

    private void deliver(List<Delivery> deliveries) {
        List<StoreMessage<T>> messages = new ArrayList<>();
        for (Delivery delivery : deliveries) {
            StoreMessage<T> message = new StoreMessage<>(queue, delivery);
            if (isDecodable(message)) {
                messages.add(message);
            }
        }
        // If no message could be decoded, try the following messages, but end at most one request timeout late.
        Store store = queue.node.store;
        if (messages.isEmpty()
                && !deliveries.isEmpty()
                && store.nanoTime() - deadlineNanos < store.timeout().toNanos()) {
            startWaiting();
        } else if (!result.complete(toResult.apply(List.copyOf(messages)))) {
            messages.forEach(message -> Futures.ignore(message.settle(Action.RETURN, 0), "returning a message"));
        }
    }

    /** Decodes a message, and rejects the message if that fails. */
    private boolean isDecodable(StoreMessage<T> message) {
        try {
            message.value();
            return true;
        } catch (CodecException e) {
            LOG.warn(
                    "{}. Delivery {} of the message is rejected. At the delivery limit, the message becomes a dead"
                            + " letter.",
                    e.getMessage(),
                    message.deliveries());
            Futures.ignore(message.retryLater(), "rejecting a message that cannot be decoded");
            return false;
        }
    }
}
