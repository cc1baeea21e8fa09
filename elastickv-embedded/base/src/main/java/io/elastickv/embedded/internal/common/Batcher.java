package io.elastickv.embedded.internal.common;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent requests share batches. This class keeps the pending requests, limits the batches in flight and
 * decides when a batch starts. A subclass combines the requests, sends the batch and delivers the outcome. Thread-safe.
 *
 * <p>A request starts a batch if the limit allows one, and otherwise waits. When a batch ends, the next batch starts
 * with the requests that have arrived meanwhile. {@link Overtaking} can let the next batch start earlier.
 *
 * @param <T> a request
 * @param <B> a batch
 */
public abstract class Batcher<T, B> {

    /** Determines when the next batch takes the place of a batch that has not ended, for example on a stuck shard. */
    public enum Overtaking {
        /** The next batch always waits, so a limit of one batch keeps the requests in order. */
        NEVER,
        /** The next batch starts when the batch in flight has run for the maximum delay. */
        WHEN_BATCH_IS_SLOW,
        /** The next batch starts when it is full, or when its first request has waited for the maximum delay. */
        WHEN_NEXT_IS_DUE
    }

    /** A batch in flight. */
    public final class Flight {
        @SuppressWarnings("GuardedBy") // The trigger calls its function with the lock held.
        private final BatchTrigger successor = new BatchTrigger(Batcher.this, delays, fired -> prepareStart());

        /** Guarded by the enclosing batcher. */
        private boolean ended;

        private Flight() {}

        /**
         * Makes the next batch wait for a number of new requests (see {@link BatchTrigger}). Call this method before
         * answering the callers, or their next requests are not counted. Has no effect if the next batch is full or if
         * the limit allows several batches in flight.
         */
        public void gather(int requests) {
            if (maxInFlight == 1) {
                synchronized (Batcher.this) {
                    successor.expect(isFull() ? 0 : requests);
                }
            }
        }

        /**
         * Ends this batch. Call this method without holding the lock.
         *
         * @param maxGatheringNanos the longest time for which the next batch waits because of {@link #gather}
         * @return whether the next batch waits
         */
        public boolean end(long maxGatheringNanos) {
            boolean gathering;
            synchronized (Batcher.this) {
                ended = true;
                gathering = successor.isWaiting();
            }
            if (gathering) {
                successor.fireWithin(maxGatheringNanos);
            } else {
                startNext();
            }
            return gathering;
        }

        /** Starts the next batch now, unless that batch has started. Call this method without holding the lock. */
        public void startNext() {
            successor.fire();
        }
    }

    /** The requests that no batch has taken yet, in the order of their arrival. */
    @GuardedBy("this")
    protected final Deque<T> pending = new ArrayDeque<>();

    private final int maxInFlight;
    private final Overtaking overtaking;
    private final long maxDelayNanos;
    private final BatchTrigger.Delays delays;
    private final @Nullable Runnable scheduleBatch;
    private final Runnable nothingToSend = this::onNothingToSend;

    /** The number of batches that are running, gathering or about to start. Overtaken batches do not count. */
    @GuardedBy("this")
    private int inFlight;

    @GuardedBy("this")
    private @Nullable Flight latest;

    /**
     * Creates an idle batcher.
     *
     * @param maxDelayNanos the maximum delay to which {@code overtaking} refers
     * @param starter runs the task that takes and sends a batch. Requests can join the batch until that task runs. If
     *     null, a batch is taken as soon as it is due, so that the batch cannot grow further.
     */
    protected Batcher(
            int maxInFlight,
            Overtaking overtaking,
            long maxDelayNanos,
            BatchTrigger.Delays delays,
            @Nullable Executor starter) {
        this.maxInFlight = maxInFlight;
        this.overtaking = overtaking;
        this.maxDelayNanos = maxDelayNanos;
        this.delays = delays;
        Runnable start = () -> takeNext().run();
        this.scheduleBatch = starter == null ? null : () -> starter.execute(start);
    }

    /** Removes the next batch from the pending requests. Returns null if there is nothing to send. */
    @GuardedBy("this")
    protected abstract @Nullable B takeBatch();

    /** Sends a batch, and ends the flight once the outcome has been delivered. Runs without the lock. */
    protected abstract void send(B batch, Flight flight);

    /** Returns whether the pending requests fill a batch, so that the batch should not wait for more requests. */
    @GuardedBy("this")
    protected boolean isFull() {
        return false;
    }

    /** Runs without the lock after {@link #takeBatch} has returned null. */
    protected void onNothingToSend() {}

    /** Adds a request. Returns an action that the caller must run after releasing the lock. */
    @GuardedBy("this")
    protected final Runnable add(T request) {
        pending.add(request);
        return countArrival();
    }

    /** Works like {@link #add} for a request that the subclass keeps apart from the pending requests. */
    @GuardedBy("this")
    protected final Runnable countArrival() {
        // If other requests were already pending, then a batch is going to start and will take this request too.
        if (inFlight == 0 || (inFlight < maxInFlight && pending.size() == 1)) {
            inFlight++;
            return prepareStart();
        }
        Flight ahead = latest;
        if (ahead != null && ahead.successor.isWaiting()) {
            boolean gathered = ahead.successor.countArrival() || isFull();
            return gathered && (ahead.ended || overtaking != Overtaking.NEVER) ? ahead::startNext : () -> {};
        }
        if (ahead == null || overtaking != Overtaking.WHEN_NEXT_IS_DUE) {
            return () -> {};
        }
        if (isFull()) {
            return ahead::startNext;
        }
        return pending.size() == 1 ? () -> ahead.successor.fireWithin(maxDelayNanos) : () -> {};
    }

    /** Starts a batch without a new request, unless a batch is in flight. Call this method without holding the lock. */
    protected final void advance() {
        Runnable start;
        synchronized (this) {
            if (inFlight > 0) {
                return;
            }
            inFlight++;
            start = prepareStart();
        }
        start.run();
    }

    @GuardedBy("this")
    private Runnable prepareStart() {
        return scheduleBatch != null ? scheduleBatch : takeNext();
    }

    /** Takes the next batch, if any. Returns an action that the caller must run after releasing the lock. */
    private synchronized Runnable takeNext() {
        B batch = takeBatch();
        if (batch == null) {
            inFlight--;
            return nothingToSend;
        }
        Flight flight = new Flight();
        latest = flight;
        return () -> {
            if (overtaking == Overtaking.WHEN_BATCH_IS_SLOW) {
                flight.successor.fireWithin(maxDelayNanos);
            }
            send(batch, flight);
        };
    }
}
