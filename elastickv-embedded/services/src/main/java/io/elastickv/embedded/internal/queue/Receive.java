package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.CodecException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Demand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One receive operation, which waits for messages, decodes them and passes them to the application. If the application
 * no longer wants the messages, they are returned to the queue. Thread-safe.
 *
 * @param <R> the form in which the application gets the messages
 */
final class Receive<T, R> implements NodeQueues.Receiver {
    /** Completing or cancelling this future from outside ends the operation. */
    final CompletableFuture<R> result = new CompletableFuture<>();

    private final StoreQueue<T> queue;
    private final Demand demand;
    private final long deadlineNanos;
    private final Executor executor;
    private final Function<List<QueueMessage<T>>, R> toResult;

    @GuardedBy("this")
    private @Nullable WaitingConsumer waiter;

    @GuardedBy("this")
    private boolean ended;

    /** The messages that have been received, but not yet passed to the application, rejected or returned. */
    @GuardedBy("this")
    private final List<StoreMessage<T>> held = new ArrayList<>();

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
        Futures.consume(result, messages -> end(), failure -> end());
    }

    /** Starts waiting, and returns {@link #result}. */
    CompletableFuture<R> start() {
        queue.node.register(this);
        startWaiting();
        return result;
    }

    private void startWaiting() {
        WaitingConsumer next = new WaitingConsumer(demand, deadlineNanos, !executor.equals(queue.node.callbacks));
        synchronized (this) {
            if (ended) {
                return;
            }
            waiter = next;
        }
        Futures.consume(next.result, this::received, failure -> {
            if (!next.result.isCancelled()) {
                fail(failure);
            }
        });
        queue.node.receive(queue.keys, next);
    }

    private void fail(Throwable failure) {
        executor.execute(() -> result.completeExceptionally(failure));
    }

    private void received(List<QueueDelivery> deliveries) {
        List<StoreMessage<T>> messages = deliveries.stream()
                .map(delivery -> new StoreMessage<>(queue, delivery, StoreMessage.Holder.NONE, null))
                .toList();
        boolean wanted;
        synchronized (this) {
            wanted = !ended;
            if (wanted) {
                held.addAll(messages);
            }
        }
        if (wanted) {
            executor.execute(() -> deliver(messages));
        } else {
            messages.forEach(StoreMessage::giveBack);
        }
    }

    /** Ends the wait and returns the held messages, without waiting for the executor or for a codec that is running. */
    private void end() {
        WaitingConsumer current;
        List<StoreMessage<T>> unwanted;
        synchronized (this) {
            ended = true;
            current = waiter;
            unwanted = takeHeld();
        }
        if (current != null && !current.result.isDone()) {
            current.result.cancel(false);
        }
        unwanted.forEach(StoreMessage::giveBack);
        queue.node.unregister(this);
    }

    @Override
    public CompletableFuture<?> stop() {
        boolean pending;
        synchronized (this) {
            pending = !ended;
            ended = true;
        }
        end();
        if (pending) {
            fail(NodeQueues.closed());
        }
        return CompletableFuture.completedFuture(true);
    }

    private synchronized List<StoreMessage<T>> takeHeld() {
        List<StoreMessage<T>> taken = List.copyOf(held);
        held.clear();
        return taken;
    }

    private synchronized boolean take(StoreMessage<T> message) {
        return held.remove(message);
    }

    private void deliver(List<StoreMessage<T>> received) {
        received.forEach(this::decodeOrReject);
        // If no message could be decoded, try the following messages, but end at most one request timeout late.
        Store store = queue.node.store;
        boolean mayRepeat = !received.isEmpty()
                && store.nanoTime() - deadlineNanos < store.timeout().toNanos();
        List<StoreMessage<T>> messages;
        synchronized (this) {
            if (ended) {
                return;
            }
            messages = takeHeld();
            ended = !messages.isEmpty() || !mayRepeat;
        }
        if (messages.isEmpty() && mayRepeat) {
            startWaiting();
        } else if (!result.complete(toResult.apply(List.copyOf(messages)))) {
            messages.forEach(StoreMessage::giveBack);
        }
    }

    private void decodeOrReject(StoreMessage<T> message) {
        try {
            message.value();
        } catch (CodecException e) {
            if (take(message)) {
                message.rejectUnreadable(e);
            }
        }
    }
}
