package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers cluster events to listeners on the callback executor, one event at a time and in order. Thread-safe. */
public final class EventDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(EventDispatcher.class);

    private final Executor executor;
    private final List<ClusterListener> listeners = new CopyOnWriteArrayList<>();
    private final MpscUnboundedAtomicArrayQueue<Consumer<ClusterListener>> queue =
            new MpscUnboundedAtomicArrayQueue<>(64);
    private final AtomicInteger pending = new AtomicInteger();

    public EventDispatcher(Executor executor) {
        this.executor = executor;
    }

    public void add(ClusterListener listener) {
        listeners.add(listener);
    }

    public void remove(ClusterListener listener) {
        listeners.remove(listener);
    }

    /** Delivers an event to a single listener, in order with all other events. */
    public void fireTo(ClusterListener listener, ClusterEvent event) {
        enqueue(each -> {
            if (each == listener) {
                each.onEvent(event);
            }
        });
    }

    /** Delivers the events to all listeners consecutively, with no event from another thread in between. */
    public void fire(ClusterEvent... events) {
        enqueue(listener -> {
            for (ClusterEvent event : events) {
                listener.onEvent(event);
            }
        });
    }

    private void enqueue(Consumer<ClusterListener> event) {
        if (listeners.isEmpty()) {
            return;
        }
        queue.offer(event);
        if (pending.getAndIncrement() == 0) {
            try {
                executor.execute(() -> drain(true));
            } catch (RuntimeException | Error e) { // The task was rejected, or no thread could be started.
                LOG.warn("the callback executor rejected a task, so cluster listeners miss some events", e);
                drain(false);
            }
        }
    }

    /**
     * Empties the event queue. If {@code tell} is true, the events are delivered to the listeners. Two calls of this
     * method never overlap, because only the thread that adds an event to an empty queue starts a call.
     */
    private void drain(boolean tell) {
        int left;
        do {
            Consumer<ClusterListener> event = queue.poll();
            if (event != null && tell) {
                for (ClusterListener listener : listeners) {
                    try {
                        event.accept(listener);
                    } catch (RuntimeException | Error e) {
                        LOG.error("a cluster listener failed with an exception; the listener stays registered", e);
                    }
                }
            }
            left = pending.decrementAndGet();
        } while (left > 0);
    }
}
