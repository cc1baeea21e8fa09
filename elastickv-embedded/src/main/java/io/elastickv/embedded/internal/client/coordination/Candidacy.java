package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An {@link Election}: a thread that takes a lock again and again, and tells its listener. */
final class Candidacy implements Election {
    private static final Logger LOG = LoggerFactory.getLogger(Candidacy.class);
    private static final long PAUSE_MILLIS = 200;

    private final Tickets tickets;
    private final Tickets.Wanted wanted;
    private final Election.Listener listener;
    private final Thread thread;
    private volatile @Nullable TicketLease leading;
    private volatile boolean closed;

    /** Under this object's lock: the listener is not interrupted. */
    private boolean calling;

    Candidacy(
            String node,
            Tickets tickets,
            Tickets.Wanted wanted,
            Election.Listener listener,
            Consumer<Candidacy> ended) {
        this.tickets = tickets;
        this.wanted = wanted;
        this.listener = listener;
        this.thread = new Thread(
                () -> {
                    try {
                        run();
                    } finally {
                        ended.accept(this);
                    }
                },
                "elastickv-" + node + "-election");
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    private void run() {
        for (long pause = 0; !closed && !tickets.hasEnded(); pause = PAUSE_MILLIS) {
            try {
                TimeUnit.MILLISECONDS.sleep(pause);
                lead(tickets.acquire(wanted, Tickets.FOR_EVER_NANOS).orElseThrow());
            } catch (InterruptedException | ExecutionException | UnavailableException | OverloadedException e) {
                LOG.debug("the candidacy in election {} was interrupted", wanted.name(), e);
            } catch (InvalidRequestException e) {
                LOG.error(
                        "this node has left election {} because its request to become the leader was rejected as"
                                + " invalid",
                        wanted.name(),
                        e);
                return;
            }
        }
    }

    private void lead(TicketLease lease) throws InterruptedException, ExecutionException {
        try (lease) {
            if (closed) {
                return;
            }
            leading = lease;
            try {
                if (call(() -> listener.elected(lease.fence())) && !closed) {
                    lease.over.get();
                }
            } finally {
                leading = null;
                call(listener::deposed);
            }
        }
    }

    private boolean call(Runnable method) {
        setCalling(true);
        try {
            method.run();
            return true;
        } catch (RuntimeException | Error e) {
            LOG.error("the listener of election {} threw an exception", wanted.name(), e);
            return false;
        } finally {
            setCalling(false);
        }
    }

    private synchronized void setCalling(boolean now) {
        calling = now;
        Thread.interrupted(); // what it meant is in the field closed
    }

    @Override
    public Optional<Fence> leadership() {
        return Optional.ofNullable(leading).filter(Grant::isHeld).map(Grant::fence);
    }

    synchronized void resign() {
        closed = true;
        if (!calling) {
            thread.interrupt();
        }
    }

    void awaitEnd(long nanos) {
        try {
            if (Thread.currentThread() != thread) {
                TimeUnit.NANOSECONDS.timedJoin(thread, nanos);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        resign();
        awaitEnd(Tickets.FOR_EVER_NANOS);
    }
}
