package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Ticket;
import io.elastickv.embedded.internal.common.Futures;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** What a node holds and waits for: its session, which ends with it. Thread-safe. */
final class Tickets {
    /** As good as for ever, and no overflow when it is added to the clock. */
    static final long FOR_EVER_NANOS = Long.MAX_VALUE / 2;

    /** The permits of a lock: a writer takes all, a reader one. */
    static final int LOCK_PERMITS = Integer.MAX_VALUE;

    /** What a request is given at least, however short the wait. */
    static final long ROUND_NANOS = 500_000_000L;

    record Wanted(String name, int permits, int capacity, Duration lease) {}

    private final Store store;
    private final String node;
    private final SecureRandom random = new SecureRandom();
    private final Set<TicketLease> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    Tickets(Store store, String node) {
        this.store = store;
        this.node = node;
    }

    boolean hasEnded() {
        return closed || store.hasEnded();
    }

    /** Empty if the time is up. */
    Optional<TicketLease> acquire(Wanted wanted, long waitNanos) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + Math.max(0, Math.min(waitNanos, FOR_EVER_NANOS));
        // A ticket ends without a grant if its lease does, in an outage: then it joins the queue anew.
        do {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            TicketLease lease = new TicketLease(
                    store,
                    wanted.name,
                    new Ticket(random.nextLong() | 1, wanted.permits, wanted.capacity, wanted.lease.toMillis(), node));
            open.add(lease);
            Futures.ignore(lease.over.thenRun(() -> open.remove(lease)), "removing an ended ticket");
            boolean granted = false;
            try {
                if (hasEnded()) {
                    throw new UnavailableException("node " + node + " is closed or has stopped serving");
                }
                long answerNanos =
                        waitNanos > 0 ? Math.max(ROUND_NANOS, deadlineNanos - System.nanoTime()) : FOR_EVER_NANOS;
                check(lease.request(waitNanos > 0).get(answerNanos, TimeUnit.NANOSECONDS), wanted);
                granted = lease.granted.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (granted) {
                    return Optional.of(lease);
                }
            } catch (TimeoutException e) {
                leaveQueue(lease);
            } catch (ExecutionException e) {
                throw new UnavailableException("could not acquire " + wanted.name + ": " + e.getMessage(), e);
            } finally {
                if (!granted) {
                    Futures.ignore(lease.release(), "releasing a lock lease");
                }
            }
        } while (deadlineNanos - System.nanoTime() > 0);
        return Optional.empty();
    }

    /** Waits a moment, so that the caller's next request does not find this one before it. */
    private static void leaveQueue(TicketLease lease) throws InterruptedException {
        try {
            lease.release().get(ROUND_NANOS, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            // It leaves later, or with its lease.
        }
    }

    private static void check(long answer, Wanted wanted) {
        if (answer == Ticket.OTHER_CAPACITY) {
            throw ApiMapping.invalid(wanted.name + " is in use with another number of permits,"
                    + " or as both a lock and a semaphore; use the name in the same way everywhere");
        }
        if (answer == Ticket.QUEUE_FULL) {
            throw new OverloadedException(
                    wanted.name + " has reached the limit of 1,024 holders and waiters; retry later",
                    Duration.ofMillis(100));
        }
    }

    /** Gives all back, so that nobody has to wait for its leases to end. */
    CompletableFuture<?> close() {
        closed = true;
        return Futures.all(open.stream().map(TicketLease::release));
    }
}
