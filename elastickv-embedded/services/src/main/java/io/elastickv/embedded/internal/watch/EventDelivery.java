package io.elastickv.embedded.internal.watch;

import io.elastickv.api.CodecException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events to one subscriber as the subscriber requests them. All work for the subscription runs as tasks on an
 * executor, one task at a time. Code outside these tasks may call only {@link #submit}, {@link #request} and
 * {@link #cancel}.
 */
final class EventDelivery<T> implements Flow.Subscription {
    /**
     * A sequence of events to deliver. Each element of {@code sources} is converted to an event just before the
     * delivery. After the last event has been delivered, the action {@code then} fetches more events. A slow subscriber
     * therefore slows down the fetching.
     */
    private record Batch<S, T>(Iterator<S> sources, Function<S, T> event, Runnable then) {
        T next() {
            return event.apply(sources.next());
        }
    }

    private final Executor executor;
    private final Consumer<? super CodecException> unreadable;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicInteger submitted = new AtomicInteger();
    private final Queue<Batch<?, T>> backlog = new ArrayDeque<>();
    private long demand;

    /** Null once the subscription has ended, so that a poll in flight does not keep the subscriber in memory. */
    private volatile Flow.@Nullable Subscriber<? super T> subscriber;

    private volatile Runnable onEnd = () -> {};

    /**
     * Creates a delivery.
     *
     * @param unreadable is called instead of the subscriber if an event cannot be decoded; if it throws an exception,
     *     the subscription ends
     */
    EventDelivery(
            Executor executor, Consumer<? super CodecException> unreadable, Flow.Subscriber<? super T> subscriber) {
        this.unreadable = unreadable;
        this.executor = executor;
        this.subscriber = subscriber;
    }

    /** Sets an action that runs at least once when the subscription has ended. */
    void onEnd(Runnable action) {
        onEnd = action;
        if (isCancelled()) {
            action.run();
        }
    }

    void start() {
        submit(() -> signal(present -> present.onSubscribe(this)));
    }

    private void signal(Consumer<Flow.Subscriber<? super T>> action) {
        Flow.Subscriber<? super T> present = subscriber;
        if (present != null) {
            action.accept(present);
        }
    }

    void submit(Runnable task) {
        tasks.add(task);
        if (submitted.getAndIncrement() == 0) {
            executor.execute(this::runNext);
        }
    }

    /** Runs a single task, so that a busy subscription does not keep a thread from the other subscriptions. */
    private void runNext() {
        Runnable task = tasks.remove();
        try {
            if (!isCancelled()) {
                task.run();
                deliver();
            }
        } catch (Throwable e) { // Subscribers written in other JVM languages can throw checked exceptions.
            fail(e);
        } finally {
            if (submitted.decrementAndGet() > 0) {
                executor.execute(this::runNext);
            }
        }
    }

    private void deliver() {
        while (!isCancelled() && !backlog.isEmpty()) {
            if (!backlog.element().sources.hasNext()) {
                backlog.remove().then.run();
            } else if (demand > 0) {
                deliverNext();
            } else {
                return;
            }
        }
    }

    private void deliverNext() {
        T event;
        try {
            event = backlog.element().next();
        } catch (CodecException e) {
            unreadable.accept(e);
            return;
        }
        demand--;
        signal(present -> present.onNext(event));
    }

    <S> void add(Iterable<S> sources, Function<S, T> event, Runnable then) {
        backlog.add(new Batch<>(sources.iterator(), event, then));
    }

    void dropBacklog() {
        backlog.clear();
    }

    void fail(Throwable failure) {
        signal(present -> {
            cancel();
            present.onError(failure);
        });
    }

    boolean isCancelled() {
        return subscriber == null;
    }

    @Override
    public void request(long more) {
        submit(() -> {
            if (more <= 0) {
                throw new IllegalArgumentException(
                        "request(" + more + "): must be positive (Reactive Streams rule 3.9)");
            }
            demand = demand + more < 0 ? Long.MAX_VALUE : demand + more;
        });
    }

    @Override
    public void cancel() {
        subscriber = null;
        onEnd.run();
    }
}
