package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.NotAppliedException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a listener knows about its hold on one message: how long the message stays hidden from other consumers, and
 * whether the delivery has ended. The knowledge comes from the answers to all requests for the message, whether the
 * listener or the handler has made them. Thread-safe.
 *
 * <p>A visibility timeout is counted from the start of the request that has set it, so the real timeout ends later.
 */
final class Lease {
    private static final Logger LOG = LoggerFactory.getLogger(Lease.class);

    private final Store store;
    private final StoreMessage<?> message;
    private final long visibilityNanos;

    @GuardedBy("this")
    private long hiddenUntilNanos;

    @GuardedBy("this")
    private int extensionsInFlight;

    @GuardedBy("this")
    private boolean ended;

    /** Whether this node may have ended the delivery without learning of it, so that a stale receipt is no surprise. */
    @GuardedBy("this")
    private boolean mayBeSettled;

    @GuardedBy("this")
    private boolean usedInTransaction;

    @GuardedBy("this")
    private long transactionDeadlineNanos;

    Lease(Store store, StoreMessage<?> message, long visibilityMillis, long receiveBeganNanos) {
        this.store = store;
        this.message = message;
        this.visibilityNanos = TimeUnit.MILLISECONDS.toNanos(visibilityMillis);
        this.hiddenUntilNanos = receiveBeganNanos + visibilityNanos;
    }

    /** Returns whether the delivery is known to be stale. */
    synchronized boolean hasEnded() {
        return ended;
    }

    /** Returns whether the visibility timeout may have passed, so that another consumer may have the message. */
    synchronized boolean mayHaveLapsed() {
        return store.nanoTime() - hiddenUntilNanos >= 0;
    }

    /**
     * Returns the time until the next extension is due, which is when two thirds of a visibility timeout remain. A
     * longer extension by the handler is therefore never shortened.
     */
    synchronized long nanosUntilRenewal() {
        long nowNanos = store.nanoTime();
        long leftNanos = hiddenUntilNanos - nowNanos;
        long dueInNanos = leftNanos - visibilityNanos / 3 * 2;
        if (usedInTransaction) {
            // An extension conflicts with a transaction that acknowledges the message, so give the transaction time.
            dueInNanos = Math.max(
                    dueInNanos, Math.min(transactionDeadlineNanos - nowNanos, leftNanos - visibilityNanos / 3));
        }
        return dueInNanos;
    }

    long normalRenewalIntervalNanos() {
        return visibilityNanos / 3;
    }

    synchronized boolean isBeingExtended() {
        return extensionsInFlight > 0;
    }

    /** Returns the length of the next extension, which lets a transaction end before a further extension is due. */
    synchronized long renewalMillis() {
        long nanos = visibilityNanos + (usedInTransaction ? store.timeout().toNanos() : 0);
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    /** Records that a transaction acknowledges the message. The outcome of the transaction stays unknown. */
    synchronized void noteTransaction() {
        usedInTransaction = true;
        mayBeSettled = true;
        transactionDeadlineNanos = store.deadlineNanos();
    }

    /** Sends a request for the message, and learns from the answer. The caller may cancel the returned future. */
    CompletableFuture<Boolean> observe(Action action, long millis, Supplier<CompletableFuture<Boolean>> request) {
        long newEndNanos = store.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        synchronized (this) {
            extensionsInFlight += action == Action.EXTEND ? 1 : 0;
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        Futures.consume(
                Futures.guarded(request),
                valid -> {
                    if (answered(action, newEndNanos, valid)) {
                        LOG.warn(
                                "A listener has lost delivery {} of {}, so the message may be processed more than once."
                                        + " Either the visibility timeout passed before the listener could extend the"
                                        + " timeout or acknowledge the message, or the message was deleted.",
                                message.deliveries(),
                                message);
                    }
                    result.complete(valid);
                },
                failure -> {
                    failed(action, newEndNanos, !(failure instanceof NotAppliedException));
                    result.completeExceptionally(failure);
                });
        return result;
    }

    /** Returns whether this answer is the first to show that the listener has lost the delivery. */
    private synchronized boolean answered(Action action, long newEndNanos, boolean valid) {
        if (action == Action.EXTEND) {
            extensionsInFlight--;
            if (valid) {
                hiddenUntilNanos = newEndNanos;
                return false;
            }
        }
        boolean lost = !valid && !ended && (!mayBeSettled || mayHaveLapsed());
        ended = true;
        return lost;
    }

    private synchronized void failed(Action action, long newEndNanos, boolean mayBeApplied) {
        if (action != Action.EXTEND) {
            mayBeSettled |= mayBeApplied;
            return;
        }
        extensionsInFlight--;
        if (mayBeApplied && newEndNanos - hiddenUntilNanos < 0) {
            hiddenUntilNanos = newEndNanos;
        }
    }
}
