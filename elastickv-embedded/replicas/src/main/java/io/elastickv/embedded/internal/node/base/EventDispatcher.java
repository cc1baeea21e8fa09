package io.elastickv.embedded.internal.node.base;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers cluster events to listeners on the callback executor. Each listener gets one event at a time and in order,
 * and has a queue of its own, so that a slow listener does not delay the other listeners. Thread-safe.
 */
public final class EventDispatcher {
    static final int MAX_WAITING_EVENTS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(EventDispatcher.class);

    private final Executor executor;
    private final List<Mailbox> mailboxes = new CopyOnWriteArrayList<>();

    public EventDispatcher(Executor executor) {
        this.executor = executor;
    }

    public void add(ClusterListener listener) {
        mailboxes.add(new Mailbox(listener));
    }

    /** Removes one registration of the listener, and drops the events that are waiting for that registration. */
    public void remove(ClusterListener listener) {
        for (Mailbox mailbox : List.copyOf(mailboxes)) {
            if (listener.equals(mailbox.listener) && mailboxes.remove(mailbox)) {
                mailbox.removed = true;
                return;
            }
        }
    }

    /** Delivers an event to a single listener, in order with all other events. */
    @SuppressWarnings("ReferenceEquality")
    public void fireTo(ClusterListener listener, ClusterEvent event) {
        fire(mailboxes.stream().filter(mailbox -> mailbox.listener == listener).toList(), List.of(event));
    }

    /** Delivers the events to all listeners consecutively, with no event from another thread in between. */
    public void fire(ClusterEvent... events) {
        fire(List.copyOf(mailboxes), List.of(events));
    }

    private void fire(List<Mailbox> receivers, List<ClusterEvent> events) {
        // One lock for all mailboxes gives all listeners the same order of events.
        synchronized (this) {
            receivers.forEach(mailbox -> events.forEach(mailbox::add));
        }
        receivers.forEach(Mailbox::start);
    }

    /** The events that wait for one listener. */
    private final class Mailbox {
        private final ClusterListener listener;
        private volatile boolean removed;

        // Guarded by this.
        private final Queue<ClusterEvent> waiting = new ArrayDeque<>();
        private boolean running;
        private boolean overflowed;

        Mailbox(ClusterListener listener) {
            this.listener = listener;
        }

        synchronized void add(ClusterEvent event) {
            waiting.add(event);
            if (waiting.size() > MAX_WAITING_EVENTS) {
                waiting.remove();
                if (!overflowed) {
                    LOG.warn(
                            "More than {} events are waiting for a cluster listener, so the listener misses the oldest"
                                    + " events. Move slow work out of the listener.",
                            MAX_WAITING_EVENTS);
                }
                overflowed = true;
            }
        }

        void start() {
            synchronized (this) {
                if (running) {
                    return;
                }
                running = true;
            }
            try {
                executor.execute(this::deliver);
            } catch (RuntimeException | Error e) { // The task was rejected, or no thread could be started.
                LOG.warn("the callback executor rejected a task, so a cluster listener misses some events", e);
                synchronized (this) {
                    waiting.clear();
                    running = false;
                }
            }
        }

        private synchronized @Nullable ClusterEvent next() {
            ClusterEvent event = removed ? null : waiting.poll();
            running = event != null;
            overflowed &= running;
            return event;
        }

        private void deliver() {
            for (ClusterEvent event = next(); event != null; event = next()) {
                try {
                    listener.onEvent(event);
                } catch (Throwable e) { // Listeners written in other JVM languages can throw checked exceptions.
                    LOG.error("a cluster listener failed with an exception; the listener stays registered", e);
                }
            }
        }
    }
}
