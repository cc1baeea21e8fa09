package io.elastickv.embedded.internal.lock;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One call that acquires permits of a lock or semaphore. The call's request in the lock's queue is called a ticket. If
 * the ticket expires during an outage, the call joins the queue again with a new ticket.
 *
 * <p>Any thread may call {@link #start} and {@link #cancel}. The other methods run on the node's
 * {@link SerialExecutor}.
 */
final class Acquisition {
    /** Completes on the serial executor with the granted claim, or with an empty optional if the time is up. */
    final CompletableFuture<Optional<LockClaim>> result = new CompletableFuture<>();

    private final Tickets tickets;
    private final Store store;
    private final Wanted wanted;
    private final long waitNanos;
    private final long deadlineNanos;
    private @Nullable LockClaim claim;
    private Runnable cancelTimer = () -> {};
    private boolean hasQueued;
    private boolean stopped;
    private volatile boolean foundHolder;

    private Acquisition(Tickets tickets, Wanted wanted, long waitNanos) {
        this.tickets = tickets;
        this.store = tickets.store;
        this.wanted = wanted;
        this.waitNanos = Math.max(0, Math.min(waitNanos, Tickets.FOR_EVER_NANOS));
        this.deadlineNanos = store.nanoTime() + this.waitNanos;
    }

    static Acquisition start(Tickets tickets, Wanted wanted, long waitNanos) {
        Acquisition acquisition = new Acquisition(tickets, wanted, waitNanos);
        tickets.store.callback(acquisition::begin);
        return acquisition;
    }

    /** Leaves the queue, or releases the permits if they have been granted. */
    void cancel() {
        store.callback(this::giveUp);
    }

    /** Returns whether the request had to wait behind another holder. May be called from any thread. */
    boolean foundHolder() {
        return foundHolder;
    }

    private void begin() {
        if (waitNanos > 0) {
            giveUpAfter(Math.max(Tickets.ROUND_NANOS, waitNanos));
        }
        Futures.consume(tickets.ready(wanted), ready -> attempt(), this::requestFailed);
    }

    private void attempt() {
        try {
            tickets.checkRoom();
        } catch (OverloadedException e) {
            fail(e);
            return;
        }
        // This node limits its lock requests in flight to each shard, so this request may first wait in a local queue.
        // A caller that is willing to wait for the lock should not time out just because that queue is long. For such a
        // caller, the request timeout therefore counts from the shard's latest answer to an earlier request.
        long timeoutNanos = store.timeout().toNanos();
        long joinByNanos = store.deadlineNanos();
        tickets.requests.submit(
                wanted.slot(), progressNanos -> send(waitNanos > 0 ? progressNanos + timeoutNanos : joinByNanos));
    }

    private CompletableFuture<?> send(long joinByNanos) {
        try {
            if (!stopped) {
                LockClaim sent = tickets.request(wanted, waitNanos > 0, joinByNanos);
                claim = sent;
                Futures.consume(sent.answered, answer -> answered(sent, answer), this::requestFailed);
                return sent.answered;
            }
        } catch (UnavailableException e) {
            requestFailed(e);
        }
        return CompletableFuture.completedFuture(false);
    }

    private void answered(LockClaim sent, long answer) {
        if (stopped) {
            return;
        }
        if (answer == Ticket.SESSION_REQUIRED) {
            tickets.requireSessions();
            attempt();
        } else if (answer == Ticket.OTHER_CAPACITY) {
            fail(ApiMapping.invalid(wanted.name() + " is in use with another number of permits,"
                    + " or as both a lock and a semaphore; use the name in the same way everywhere"));
        } else if (answer == Ticket.QUEUE_FULL) {
            fail(new OverloadedException(
                    wanted.name() + " has reached the limit for holders and waiters, which is 65,536 (1,024 until the"
                            + " cluster has been upgraded); retry later",
                    Duration.ofMillis(100)));
        } else {
            hasQueued = true;
            if (answer == Ticket.WAITING) {
                foundHolder = true;
            }
            if (answer == Ticket.WAITING && waitNanos < Tickets.ROUND_NANOS) {
                // Even a caller that does not want to wait can be queued for a lock that was just released. The
                // previous holder may still be committing a transaction that requires the lock, and the shard grants
                // the lock only after that commit. A commit normally finishes very soon, so wait briefly instead of
                // failing.
                giveUpAfter(waitNanos == 0 ? Tickets.ROUND_NANOS : deadlineNanos - store.nanoTime());
            } else if (answer > 0 && waitNanos == 0 && sent.leftNanos() <= sent.leaseNanos / 2) {
                giveUpAfter(Tickets.ROUND_NANOS);
            }
            Futures.consume(sent.granted, granted -> decided(sent, granted), this::fail);
        }
    }

    private void decided(LockClaim sent, boolean granted) {
        if (stopped) {
            return;
        }
        if (granted) {
            stop();
            tickets.limitHoldTime(sent, wanted);
            result.complete(Optional.of(sent));
        } else if (deadlineNanos - store.nanoTime() > 0) {
            attempt();
        } else {
            giveUp();
        }
    }

    private void requestFailed(Throwable failure) {
        if (!stopped && hasQueued && waitNanos > 0 && !tickets.hasEnded()) {
            store.after(Backoff.LEASE.firstNanos(), this::attempt);
        } else {
            fail(new UnavailableException("could not acquire " + wanted.name() + ": " + failure.getMessage(), failure));
        }
    }

    private void giveUpAfter(long nanos) {
        cancelTimer.run();
        if (nanos < Tickets.FOR_EVER_NANOS) {
            cancelTimer = store.after(nanos, this::timeUp);
        }
    }

    private void timeUp() {
        if (store.hasEnded()) {
            fail(new UnavailableException(
                    "could not acquire " + wanted.name() + " because the node is closed or has stopped serving"));
        } else if (!stopped) {
            giveUp();
        }
    }

    /** Waits briefly for the release, so that the caller's next request does not queue behind this request. */
    private void giveUp() {
        stop();
        if (claim == null || claim.released.isDone()) {
            result.complete(Optional.empty());
            return;
        }
        Runnable cancel = store.after(Tickets.ROUND_NANOS, () -> result.complete(Optional.empty()));
        Futures.ignore(
                claim.release().thenRun(() -> {
                    cancel.run();
                    result.complete(Optional.empty());
                }),
                "leaving the queue of a lock");
    }

    private void fail(Throwable failure) {
        if (!stopped) {
            stop();
            result.completeExceptionally(failure);
        }
    }

    private void stop() {
        stopped = true;
        cancelTimer.run();
    }
}
