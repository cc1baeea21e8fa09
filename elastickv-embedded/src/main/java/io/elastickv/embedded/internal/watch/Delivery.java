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

/**
 * Hands events to one subscriber as it asks for them. All that concerns a subscription runs here as a task, one after
 * the other; only {@link #submit}, {@link #request} and {@link #cancel} are for other threads.
 */
final class Delivery<T> implements Flow.Subscription {
    /** Events are made when they are delivered, and more are fetched only afterwards: that is the back-pressure. */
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
    private final Flow.Subscriber<? super T> subscriber;
    private long demand;
    private volatile boolean cancelled;

    /** @param unreadable is told in the place of an event that cannot be made; if it throws, the subscription ends */
    Delivery(Executor executor, Consumer<? super CodecException> unreadable, Flow.Subscriber<? super T> subscriber) {
        this.unreadable = unreadable;
        this.executor = executor;
        this.subscriber = subscriber;
    }

    void start() {
        submit(() -> subscriber.onSubscribe(this));
    }

    void submit(Runnable task) {
        tasks.add(task);
        if (submitted.getAndIncrement() == 0) {
            executor.execute(this::runNext);
        }
    }

    /** One at a time, so that a busy subscription does not keep a thread from the others. */
    private void runNext() {
        Runnable task = tasks.remove();
        try {
            if (!cancelled) {
                task.run();
                deliver();
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        } finally {
            if (submitted.decrementAndGet() > 0) {
                executor.execute(this::runNext);
            }
        }
    }

    private void deliver() {
        while (!cancelled && !backlog.isEmpty()) {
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
        subscriber.onNext(event);
    }

    <S> void add(Iterable<S> sources, Function<S, T> event, Runnable then) {
        backlog.add(new Batch<>(sources.iterator(), event, then));
    }

    void dropBacklog() {
        backlog.clear();
    }

    void fail(Throwable failure) {
        if (!cancelled) {
            cancelled = true;
            subscriber.onError(failure);
        }
    }

    boolean isCancelled() {
        return cancelled;
    }

    @Override
    public void request(long more) {
        submit(() -> {
            if (more <= 0) {
                throw new IllegalArgumentException("request(" + more + "): must be positive");
            }
            demand = demand + more < 0 ? Long.MAX_VALUE : demand + more;
        });
    }

    @Override
    public void cancel() {
        cancelled = true;
    }
}
