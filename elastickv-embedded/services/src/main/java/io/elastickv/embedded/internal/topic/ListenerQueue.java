package io.elastickv.embedded.internal.topic;

import io.elastickv.embedded.internal.shared.Backlog;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import java.util.ArrayDeque;
import java.util.Optional;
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

    private final Executor executor;
    private final Consumer<Message> listener;
    private final Consumer<? super Throwable> onError;
    private final Runnable onGap;
    private final Backlog.Account account;

    /** The waiting messages. An empty element stands for a gap. */
    private final Queue<Optional<Message>> waiting = new ArrayDeque<>();

    private boolean endsWithGap;
    private boolean running;
    private boolean closed;

    ListenerQueue(
            Backlog backlog,
            Executor executor,
            Consumer<Message> listener,
            Consumer<? super Throwable> onError,
            Runnable onGap) {
        this.executor = executor;
        this.listener = listener;
        this.onError = onError;
        this.onGap = onGap;
        this.account = backlog.open(MAX_BYTES, this::overflow);
    }

    @Override
    public void message(Message message) {
        account.add(message);
        add(Optional.of(message));
    }

    @Override
    public void gap() {
        add(Optional.empty());
    }

    private void overflow() {
        if (dropWaiting()) {
            gap();
        }
    }

    /** Empties the queue, and returns whether the queue had any element. */
    private synchronized boolean dropWaiting() {
        boolean any = !waiting.isEmpty();
        waiting.forEach(element -> element.ifPresent(account::remove));
        waiting.clear();
        return any;
    }

    private void add(Optional<Message> element) {
        synchronized (this) {
            if (closed || (element.isEmpty() && endsWithGap && !waiting.isEmpty())) {
                element.ifPresent(account::remove);
                return;
            }
            waiting.add(element);
            endsWithGap = element.isEmpty();
            if (running) {
                return;
            }
            running = true;
        }
        executor.execute(this::run);
    }

    /** Removes the first element and returns its callback, or returns null if the queue is empty. */
    private synchronized @Nullable Runnable next() {
        running = !waiting.isEmpty();
        if (!running) {
            return null;
        }
        Optional<Message> element = waiting.remove();
        element.ifPresent(account::remove);
        return () -> element.ifPresentOrElse(listener, onGap);
    }

    private void run() {
        for (int i = 0; i < CALLS_PER_TASK; i++) {
            Runnable callback = next();
            if (callback == null) {
                return;
            }
            try {
                callback.run();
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
        dropWaiting();
    }
}
