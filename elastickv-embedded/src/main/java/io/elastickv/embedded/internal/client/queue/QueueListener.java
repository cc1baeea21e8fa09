package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.DistributedQueue;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Action;
import io.elastickv.embedded.internal.common.Futures;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link DistributedQueue#listen}. A listener with a concurrency of n runs n workers, each of which
 * repeatedly receives one message and passes it to the application's handler. A worker occupies a thread only while the
 * handler runs. Thread-safe.
 */
final class QueueListener<T> implements DistributedQueue.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(QueueListener.class);
    private static final long PAUSE_AFTER_FAILURE_NANOS = 1_000_000_000L;

    private final StoreQueue<T> queue;
    private final Store store;
    private final Consumer<QueueMessage<T>> handler;
    private final Set<Thread> handlerThreads = ConcurrentHashMap.newKeySet();

    /** Completes when the listener is closed and all its handlers and settlements have ended. */
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();

    // Guarded by this.
    private final Set<CompletableFuture<?>> receives = new LinkedHashSet<>();
    private int unfinished;
    private boolean closed;

    private QueueListener(StoreQueue<T> queue, Consumer<QueueMessage<T>> handler) {
        this.queue = queue;
        this.store = queue.node.direct;
        this.handler = handler;
    }

    static <T> QueueListener<T> start(StoreQueue<T> queue, int concurrency, Consumer<QueueMessage<T>> handler) {
        QueueListener<T> listener = new QueueListener<>(queue, handler);
        for (int i = 0; i < concurrency; i++) {
            listener.receiveNext();
        }
        return listener;
    }

    private void receiveNext() {
        Receive<T, List<QueueMessage<T>>> receive =
                queue.newReceive(1, StoreQueue.FOREVER, queue.node.handlers, all -> all);
        synchronized (this) {
            if (closed || store.hasEnded()) {
                return;
            }
            receives.add(receive.result);
            unfinished++;
        }
        Futures.consume(receive.result, messages -> received(receive.result, messages), failure -> {
            forget(receive.result);
            finished();
            if (!receive.result.isCancelled() && !store.hasEnded()) {
                LOG.warn("A listener could not receive from {}, and will try again", queue, failure);
                store.after(PAUSE_AFTER_FAILURE_NANOS, this::receiveNext);
            }
        });
        CompletableFuture<?> unused = receive.start();
    }

    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    private synchronized void forget(CompletableFuture<?> receive) {
        receives.remove(receive);
    }

    private void received(CompletableFuture<?> receive, List<QueueMessage<T>> messages) {
        forget(receive);
        Futures.consume(
                Futures.all(messages.stream().map(message -> handle((StoreMessage<T>) message))),
                settled -> finished(),
                failure -> {
                    if (!store.hasEnded()) {
                        LOG.warn(
                                "A listener could not acknowledge or reject a message of {}, so the message may be"
                                        + " delivered again: {}",
                                queue,
                                failure.toString());
                    }
                    finished();
                });
        // The worker does not wait for the settlement, so that the settlement and the next receive can share a call.
        receiveNext();
    }

    private CompletableFuture<Boolean> handle(StoreMessage<T> message) {
        handlerThreads.add(Thread.currentThread());
        try {
            handler.accept(message);
        } catch (Throwable e) { // Handlers written in other JVM languages can throw checked exceptions.
            LOG.warn("The handler threw an exception for delivery {} of {}", message.deliveries(), message, e);
            return message.retryLater();
        } finally {
            handlerThreads.remove(Thread.currentThread());
        }
        return message.settle(Action.ACKNOWLEDGE, 0);
    }

    private void finished() {
        boolean last;
        synchronized (this) {
            last = --unfinished == 0 && closed;
        }
        if (last) {
            stopped.complete(true);
        }
    }

    @Override
    public void close() {
        List<CompletableFuture<?>> waiting;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            unfinished++;
            waiting = List.copyOf(receives);
        }
        waiting.forEach(receive -> receive.cancel(false));
        finished();
        if (stopped.isDone() || handlerThreads.contains(Thread.currentThread())) {
            return;
        }
        Runnable cancelTimer = store.after(store.timeout().toNanos(), () -> stopped.complete(false));
        try {
            store.await(false, here -> stopped);
        } catch (UnavailableException e) {
            LOG.debug("the thread was interrupted while it waited for the handlers of {}", queue, e);
        } finally {
            cancelTimer.run();
        }
    }
}
