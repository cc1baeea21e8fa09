package io.elastickv.embedded.internal.member;

import io.elastickv.api.Members;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers events to one listener. A slow listener needs no queue, because the events are derived from the last table
 * that the listener has seen. Thread-safe.
 */
final class MemberListener {
    private static final Logger LOG = LoggerFactory.getLogger(MemberListener.class);

    private final Consumer<? super Members.Event> listener;
    private final MemberList list;
    private final Executor executor;
    private final AtomicBoolean delivering = new AtomicBoolean();
    private volatile MemberTable seen = MemberTable.EMPTY;
    private volatile boolean closed;

    MemberListener(Consumer<? super Members.Event> listener, MemberList list, Executor executor) {
        this.listener = listener;
        this.list = list;
        this.executor = executor;
    }

    /** Starts to deliver the changes that the listener has not seen. */
    void catchUp() {
        if (!closed && list.table().stamp() != seen.stamp() && delivering.compareAndSet(false, true)) {
            MemberTable table = list.table();
            try {
                executor.execute(() -> deliver(table));
            } catch (RuntimeException | Error e) {
                delivering.set(false);
                LOG.warn("A member listener could not be started, and receives its events with the next change", e);
            }
        }
    }

    private void deliver(MemberTable table) {
        for (Members.Event event : table.eventsSince(seen)) {
            try {
                if (!closed) {
                    listener.accept(event);
                }
            } catch (Throwable e) {
                LOG.error("A member listener threw an exception; the listener stays registered", e);
            }
        }
        seen = table;
        delivering.set(false);
        catchUp();
    }

    void close() {
        closed = true;
    }
}
