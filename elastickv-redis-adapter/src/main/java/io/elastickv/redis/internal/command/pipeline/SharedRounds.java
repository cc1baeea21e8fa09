package io.elastickv.redis.internal.command.pipeline;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.BatchTrigger;
import io.elastickv.redis.internal.command.Futures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets the work of several connections share one store operation, which is called a round. Only a limited number of
 * rounds run at a time. Work that arrives while the limit is reached waits for the next round. Thread-safe.
 *
 * <p>If only one round runs at a time, the next round waits briefly, until as much new work has arrived as the last
 * round has answered (see {@link BatchTrigger}).
 *
 * @param <T> the work of one connection
 * @param <R> the result of a round
 */
final class SharedRounds<T, R> {

    /** Runs rounds and delivers their outcomes. */
    interface Operation<T, R> {
        /** Starts a round. */
        CompletableFuture<R> start(List<T> work);

        /** Passes the result of a round to one of its participants. */
        void succeeded(T work, R result);

        /** Passes the failure of a round to one of its participants. */
        void failed(T work, Throwable failure);
    }

    private record Waiting<T>(T work, int keys, long bytes) {}

    private static final int MAX_KEYS = 1000;
    private static final long MAX_BYTES = 1 << 20;

    /** The longest time for which a round delays the next round. A round can be stuck on an unavailable shard. */
    private static final long MAX_DELAY_MILLIS = 100;

    /** A round waits for more work for at most this time, and for at most half the duration of the previous round. */
    private static final long MAX_GATHERING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Operation<T, R> operation;
    private final int maxRunning;
    private final ScheduledExecutorService executor;

    @GuardedBy("this")
    private final ArrayDeque<Waiting<T>> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long waitingKeys;

    @GuardedBy("this")
    private long waitingBytes;

    /** The trigger of the next round if that round is waiting for more work, and otherwise null. */
    @GuardedBy("this")
    private @Nullable BatchTrigger gathering;

    /** The number of rounds that are running or about to start. */
    @GuardedBy("this")
    private int running;

    SharedRounds(Operation<T, R> operation, int maxRunning, ScheduledExecutorService executor) {
        this.maxRunning = maxRunning;
        this.operation = operation;
        this.executor = executor;
    }

    /** Adds work that uses the given numbers of keys and bytes to the next round that has room. */
    void submit(T work, int keys, long bytes) {
        Runnable start = null;
        synchronized (this) {
            waiting.add(new Waiting<>(work, keys, bytes));
            waitingKeys += keys;
            waitingBytes += bytes;
            BatchTrigger next = gathering;
            if (next != null) {
                start = next.countArrival() || isRoundFull() ? next::fire : null;
            } else if (running < maxRunning && waiting.size() == 1) {
                // If other work was already waiting, then a round is going to start and will take this work too.
                running++;
                start = this::scheduleRound;
            }
        }
        if (start != null) {
            start.run();
        }
    }

    @GuardedBy("this")
    private boolean isRoundFull() {
        return waitingKeys >= MAX_KEYS || waitingBytes >= MAX_BYTES;
    }

    /** Starts the round in a new task, so that an event loop can first read the commands of its other connections. */
    private void scheduleRound() {
        try {
            executor.execute(this::startRound);
        } catch (RejectedExecutionException closed) {
            // The adapter has closed its connections, so nobody waits for the work.
        }
    }

    @SuppressWarnings("GuardedBy") // The trigger calls its function with the lock held.
    private void startRound() {
        List<T> round = takeRound();
        if (round.isEmpty()) {
            return;
        }
        long startNanos = System.nanoTime();
        BatchTrigger next = new BatchTrigger(this, Futures.delaysOn(executor), fired -> {
            gathering = null;
            return this::scheduleRound;
        });
        next.fireWithin(TimeUnit.MILLISECONDS.toNanos(MAX_DELAY_MILLIS));
        CompletableFuture<R> outcome;
        try {
            outcome = operation.start(round);
        } catch (RuntimeException failure) {
            outcome = CompletableFuture.failedFuture(failure);
        }
        Futures.whenDone(outcome, (result, failure) -> {
            // The wait must begin before the replies are sent, or the first new work would not be counted.
            boolean gathers = maxRunning == 1 && failure == null && gather(next, round.size());
            for (T work : round) {
                if (failure == null) {
                    operation.succeeded(work, result);
                } else {
                    operation.failed(work, failure);
                }
            }
            if (gathers) {
                next.fireWithin(Math.min(MAX_GATHERING_NANOS, (System.nanoTime() - startNanos) / 2));
            } else {
                next.fire();
            }
        });
    }

    /** Makes the next round wait for new work. Returns false if that round is full or has already started. */
    private synchronized boolean gather(BatchTrigger next, int expectedWork) {
        if (isRoundFull() || !next.expect(expectedWork).isWaiting()) {
            return false;
        }
        gathering = next;
        return true;
    }

    private synchronized List<T> takeRound() {
        List<T> round = new ArrayList<>();
        int keys = 0;
        long bytes = 0;
        for (Waiting<T> next = waiting.peek(); next != null; next = waiting.peek()) {
            keys += next.keys;
            bytes += next.bytes;
            if (!round.isEmpty() && (keys > MAX_KEYS || bytes > MAX_BYTES)) {
                break;
            }
            waitingKeys -= next.keys;
            waitingBytes -= next.bytes;
            round.add(waiting.remove().work);
        }
        if (round.isEmpty()) {
            running--;
        }
        return round;
    }
}
