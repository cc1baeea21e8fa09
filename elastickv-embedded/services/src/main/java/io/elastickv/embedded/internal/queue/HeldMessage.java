package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.CodecException;
import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A message that a listener holds, from the receive until the message is acknowledged, rejected or returned (ADR 0062).
 * This class keeps the message hidden from other consumers, and decides how the delivery ends. Thread-safe.
 */
final class HeldMessage<T> implements StoreMessage.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(HeldMessage.class);

    /** Limits the rate of extensions if the visibility timeout is shorter than a request takes. */
    private static final long MIN_RENEWAL_INTERVAL_NANOS = 5_000_000L;

    private enum State {
        /** The message waits for a thread or is being decoded, and can still be returned to the queue. */
        WAITING,
        HANDLING,
        /** The listener no longer extends the visibility timeout. */
        RELEASED
    }

    final StoreMessage<T> message;

    private final StoreQueue<T> queue;
    private final Store store;
    private final Lease lease;

    @GuardedBy("this")
    private State state = State.WAITING;

    @GuardedBy("this")
    private long limitNanos;

    @GuardedBy("this")
    private Runnable cancelTimer = () -> {};

    /** Repeats the latest rejection that the handler has asked for. Null if the handler has not asked for one. */
    private volatile @Nullable Supplier<CompletableFuture<Boolean>> rejection;

    /** @param waiter the waiter that has received the delivery */
    HeldMessage(StoreQueue<T> queue, WaitingConsumer waiter, QueueDelivery delivery) {
        this.queue = queue;
        this.store = queue.node.direct;
        this.message = new StoreMessage<>(queue, delivery, this, null);
        long visibilityMillis = waiter.demand.visibilityMillis();
        this.lease = new Lease(store, message, visibilityMillis, waiter.callBeganNanos);
        long maxWaitMillis = Math.max(
                queue.maxHandlingMillis(),
                Math.max(visibilityMillis, store.timeout().toMillis()));
        this.limitNanos = store.nanoTime() + TimeUnit.MILLISECONDS.toNanos(maxWaitMillis);
    }

    /** Starts extending the visibility timeout. */
    void keepHidden() {
        renewAfter(0);
    }

    private void renewAfter(long minPauseNanos) {
        if (store.hasEnded()) {
            return; // The timer would run at once.
        }
        // The handler can shorten the timeout, so look at the lease at least as often as if it had not been extended.
        long pauseNanos = Math.min(lease.nanosUntilRenewal(), lease.normalRenewalIntervalNanos());
        Runnable cancel =
                store.after(Math.max(pauseNanos, Math.max(minPauseNanos, MIN_RENEWAL_INTERVAL_NANOS)), this::renew);
        synchronized (this) {
            if (state != State.RELEASED) {
                cancelTimer = cancel;
                return;
            }
        }
        cancel.run();
    }

    private void renew() {
        State current;
        boolean overdue;
        synchronized (this) {
            current = state;
            overdue = store.nanoTime() - limitNanos >= 0;
        }
        if (current == State.RELEASED || lease.hasEnded()) {
            return;
        }
        if (lease.isBeingExtended() || lease.nanosUntilRenewal() > 0) {
            renewAfter(0);
        } else if (!overdue) {
            long retryNanos = store.nanoTime() + Backoff.STANDARD.firstNanos();
            Futures.consume(extend(), valid -> renewAfter(0), failure -> renewAfter(retryNanos - store.nanoTime()));
        } else if (current == State.WAITING) {
            if (!giveBack()) {
                renewAfter(0);
            }
        } else if (queue.maxHandlingMillis() > 0) {
            LOG.warn(
                    "The handler of {} has exceeded the maximum handling time of {} ms, so the message may be delivered"
                            + " again after its visibility timeout. If the handler needs more time, call"
                            + " withMaxHandlingTime.",
                    message,
                    queue.maxHandlingMillis());
        }
    }

    private CompletableFuture<Boolean> extend() {
        return message.settle(Action.EXTEND, lease.renewalMillis());
    }

    /**
     * Prepares the message for the handler, on the thread that will run the handler. If this method returns true, the
     * caller must run the handler and then call {@link #handled}. Otherwise the delivery has been dealt with.
     */
    boolean begin() {
        if (isWaiting() && decode() && isStillValid()) {
            synchronized (this) {
                if (state == State.WAITING) {
                    state = State.HANDLING;
                    limitNanos = store.nanoTime() + TimeUnit.MILLISECONDS.toNanos(queue.maxHandlingMillis());
                    return true;
                }
            }
        }
        giveBack();
        return false;
    }

    private synchronized boolean isWaiting() {
        return state == State.WAITING;
    }

    private boolean decode() {
        try {
            message.value();
            return true;
        } catch (CodecException e) {
            if (release(State.WAITING)) {
                message.rejectUnreadable(e);
            }
            return false;
        }
    }

    /** Asks the queue only if the timeout may have passed, for example during a pause of the process or an outage. */
    private boolean isStillValid() {
        try {
            return !lease.hasEnded() && (!lease.mayHaveLapsed() || store.await(true, here -> extend()));
        } catch (ElastickvException e) {
            LOG.debug("{} is returned, because another consumer may have received the message", message, e);
            return false;
        }
    }

    /**
     * Returns the message to the queue without using up a delivery, unless the message has reached the handler.
     *
     * @return whether the message was still waiting
     */
    boolean giveBack() {
        boolean waiting = release(State.WAITING);
        if (waiting && !lease.hasEnded()) {
            message.giveBack();
        }
        return waiting;
    }

    /**
     * Ends the delivery after the handler has run.
     *
     * @param failure the exception from the handler, or null if the handler has returned normally
     */
    void handled(@Nullable Throwable failure) {
        release(State.HANDLING);
        String reason = failure == null ? null : describe(failure);
        Futures.consume(
                queue.node.settlements.repeat(queue.keys, () -> settle(reason)),
                valid -> {},
                problem -> LOG.warn(
                        "A listener could not acknowledge or reject {}, so the message may be delivered again: {}",
                        message,
                        problem.toString()));
    }

    private static String describe(Throwable failure) {
        try {
            return failure.toString();
        } catch (Throwable e) { // The application's exception computes its own message.
            return failure.getClass().getName();
        }
    }

    /**
     * Makes one attempt to end the delivery. A request of the handler may still be in flight. The requests of a node
     * reach the queue in order, so this attempt has an effect only if the handler's request fails.
     */
    private CompletableFuture<Boolean> settle(@Nullable String failure) {
        if (lease.hasEnded()) {
            return CompletableFuture.completedFuture(false);
        }
        Supplier<CompletableFuture<Boolean>> asked = rejection;
        if (asked != null) {
            return asked.get();
        }
        return failure == null ? message.settle(Action.ACKNOWLEDGE, 0) : message.retryLater(failure);
    }

    /** Stops the extensions if the message is in the expected state, and returns whether it was. */
    private boolean release(State expected) {
        Runnable cancel;
        synchronized (this) {
            if (state != expected) {
                return false;
            }
            state = State.RELEASED;
            cancel = cancelTimer;
        }
        cancel.run();
        return true;
    }

    @Override
    public CompletableFuture<Boolean> send(Action action, long millis, Supplier<CompletableFuture<Boolean>> request) {
        return lease.observe(action, millis, request);
    }

    @Override
    public void rejectionAsked(Supplier<CompletableFuture<Boolean>> attempt) {
        rejection = attempt;
    }

    @Override
    public void acknowledgedInTransaction() {
        lease.noteTransaction();
    }
}
