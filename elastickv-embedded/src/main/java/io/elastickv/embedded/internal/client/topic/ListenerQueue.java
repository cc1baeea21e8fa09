package io.elastickv.embedded.internal.client.topic;

import io.elastickv.api.internal.Message;
import io.elastickv.api.internal.MessageBus;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the messages for one Java subscriber and calls the subscriber on an executor, so that a slow subscriber delays
 * no other subscriber. If the queue overflows, the waiting messages are replaced by a gap. Thread-safe.
 */
final class ListenerQueue implements MessageBus.Receiver {
    static final long MAX_BYTES = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(ListenerQueue.class);

    /** The number of callbacks after which the queue lets the executor run the tasks of other subscribers. */
    private static final int CALLS_PER_TASK = 64;

    private record Callback(Runnable action, int bytes) {}

    private final Executor executor;
    private final Consumer<Message> listener;
    private final Consumer<? super Throwable> onError;
    private final Runnable onGap;
    private final Queue<Callback> waiting = new ArrayDeque<>();
    private long bytes;
    private boolean running;
    private boolean closed;

    ListenerQueue(Executor executor, Consumer<Message> listener, Consumer<? super Throwable> onError, Runnable onGap) {
        this.executor = executor;
        this.listener = listener;
        this.onError = onError;
        this.onGap = onGap;
    }

    @Override
    public void message(Message message) {
        add(new Callback(() -> listener.accept(message), Subscriptions.MESSAGE_OVERHEAD_BYTES + message.size()));
    }

    @Override
    public void gap() {
        add(new Callback(onGap, Subscriptions.MESSAGE_OVERHEAD_BYTES));
    }

    private void add(Callback callback) {
        synchronized (this) {
            if (closed) {
                return;
            }
            if (bytes + callback.bytes > MAX_BYTES) {
                waiting.clear();
                waiting.add(new Callback(onGap, 0));
                bytes = 0;
            }
            waiting.add(callback);
            bytes += callback.bytes;
            if (running) {
                return;
            }
            running = true;
        }
        executor.execute(this::run);
    }

    private synchronized @Nullable Callback next() {
        Callback callback = waiting.poll();
        running = callback != null;
        bytes -= callback == null ? 0 : callback.bytes;
        return callback;
    }

    private void run() {
        for (int i = 0; i < CALLS_PER_TASK; i++) {
            Callback callback = next();
            if (callback == null) {
                return;
            }
            try {
                callback.action.run();
            } catch (Throwable failure) { // Listeners written in other JVM languages can throw checked exceptions.
                report(failure);
            }
        }
        executor.execute(this::run);
    }

    private void report(Throwable failure) {
        try {
            onError.accept(failure);
        } catch (Throwable second) {
            LOG.error(
                    "The error handler of a topic's subscriber threw an exception. The subscription continues.",
                    second);
        }
    }

    /** Drops the waiting messages. A callback that is in progress may finish. */
    synchronized void close() {
        closed = true;
        waiting.clear();
        bytes = 0;
    }
}
