package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link DistributedQueue#listen}. A listener with a concurrency of n runs n workers, each of which
 * repeatedly receives one message and passes it to the application's handler. A worker occupies a thread only while the
 * codec or the handler runs. Thread-safe.
 */
final class QueueListener<T> implements DistributedQueue.Listener, NodeQueues.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(QueueListener.class);

    private final StoreQueue<T> queue;
    private final Store store;
    private final Consumer<QueueMessage<T>> handler;

    /** Completes when a call of {@link #close} has stopped waiting, so that later calls do not wait again. */
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    @GuardedBy("this")
    private final Set<Turn> turns = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean stopped;

    /** One worker's work on one message, from the start of the receive to the end of the handler. */
    private final class Turn {
        final WaitingConsumer waiter =
                new WaitingConsumer(queue.demand(1), store.nanoTime() + StoreQueue.FOREVER.toNanos(), true);

        /** Completes when the turn has no message any more, or has started the last request for its message. */
        final CompletableFuture<Boolean> over = new CompletableFuture<>();

        volatile @Nullable HeldMessage<T> held;
        volatile @Nullable Thread handlerThread;

        void received(List<QueueDelivery> deliveries) {
            HeldMessage<T> message = new HeldMessage<>(queue, waiter, deliveries.get(0));
            held = message;
            if (isStopped()) {
                message.giveBack();
                end();
                return;
            }
            message.keepHidden();
            try {
                queue.node.handlers.execute(() -> run(message));
            } catch (RuntimeException | Error noThread) {
                message.giveBack();
                failed(noThread);
            }
        }

        private void run(HeldMessage<T> message) {
            try {
                if (message.begin()) {
                    handle(message);
                }
            } finally {
                end();
                // The worker does not wait for the settlement, so that the next receive can share its call.
                receiveNext();
            }
        }

        private void handle(HeldMessage<T> message) {
            Throwable failure = null;
            handlerThread = Thread.currentThread();
            Map<String, String> previous = TraceHeaders.swap(message.message.headers());
            try {
                handler.accept(message.message);
            } catch (Throwable e) { // Handlers written in other JVM languages can throw checked exceptions.
                failure = e;
            }
            TraceHeaders.swap(previous);
            handlerThread = null;
            message.handled(failure);
            if (failure != null) {
                LOG.warn(
                        "The handler threw an exception for delivery {} of {}",
                        message.message.deliveries(),
                        message.message,
                        failure);
            }
        }

        void failed(Throwable failure) {
            end();
            if (!isStopped() && !store.hasEnded()) {
                LOG.warn("A listener could not receive from {}, and will try again", queue, failure);
                store.after(Backoff.SLOW.firstNanos(), QueueListener.this::receiveNext);
            }
        }

        /** Returns the message and ends the turn, if the turn has a message that has not reached the handler. */
        void abort() {
            HeldMessage<T> message = held;
            if (message != null && message.giveBack()) {
                end();
            }
        }

        private void end() {
            synchronized (QueueListener.this) {
                turns.remove(this);
            }
            over.complete(true);
            leaveNodeIfDone();
        }
    }

    private QueueListener(StoreQueue<T> queue, Consumer<QueueMessage<T>> handler) {
        this.queue = queue;
        this.store = queue.node.direct;
        this.handler = handler;
    }

    static <T> QueueListener<T> start(StoreQueue<T> queue, int concurrency, Consumer<QueueMessage<T>> handler) {
        QueueListener<T> listener = new QueueListener<>(queue, handler);
        queue.node.register(listener);
        for (int i = 0; i < concurrency; i++) {
            listener.receiveNext();
        }
        return listener;
    }

    private void receiveNext() {
        Turn turn = new Turn();
        synchronized (this) {
            if (stopped || store.hasEnded()) {
                return;
            }
            turns.add(turn);
        }
        Futures.consume(turn.waiter.result, turn::received, turn::failed);
        queue.node.receive(queue.keys, turn.waiter);
    }

    private synchronized boolean isStopped() {
        return stopped;
    }

    private void leaveNodeIfDone() {
        synchronized (this) {
            if (!stopped || !turns.isEmpty()) {
                return;
            }
        }
        queue.node.unregister(this);
    }

    @Override
    public CompletableFuture<?> stop() {
        List<Turn> current;
        synchronized (this) {
            stopped = true;
            current = List.copyOf(turns);
        }
        // End all waits first, so that no worker of this listener receives a message that another worker returns.
        current.forEach(turn -> turn.waiter.result.cancel(false));
        current.forEach(Turn::abort);
        leaveNodeIfDone();
        return Futures.all(current.stream()
                .filter(turn -> !Uninterruptibly.caller().equals(turn.handlerThread))
                .map(turn -> turn.over));
    }

    private synchronized boolean isCalledByHandler() {
        return turns.stream().anyMatch(turn -> Uninterruptibly.caller().equals(turn.handlerThread));
    }

    @Override
    public void close() {
        CompletableFuture<?> handlers = stop();
        if (isCalledByHandler()) {
            return; // Two handlers that close the listener would wait for each other.
        }
        Futures.consume(
                handlers.thenCompose(ended -> queue.node.awaitSettled(queue.keys)),
                closed::complete,
                failure -> closed.complete(false));
        if (closed.isDone()) {
            return;
        }
        Runnable cancelTimer = store.after(store.timeout().toNanos(), () -> closed.complete(false));
        boolean interrupted = false;
        try {
            while (!closed.isDone()) {
                try {
                    store.await(false, here -> closed.copy());
                } catch (UnavailableException e) {
                    if (!Thread.interrupted()) {
                        LOG.debug("the node cannot wait for the handlers of {}", queue, e);
                        return;
                    }
                    interrupted = true;
                }
            }
        } finally {
            cancelTimer.run();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
