package io.elastickv.redis.internal.command.pipeline;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Batcher;
import io.elastickv.redis.internal.command.Futures;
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
 * round has answered (see {@link Batcher.Flight#gather}).
 *
 * @param <T> the work of one connection
 * @param <R> the result of a round
 */
final class SharedRounds<T, R> extends Batcher<SharedRounds.Waiting<T>, List<T>> {

    /** Runs rounds and delivers their outcomes. */
    interface Operation<T, R> {
        /** Starts a round. */
        CompletableFuture<R> start(List<T> work);

        /** Passes the result of a round to one of its participants. */
        void succeeded(T work, R result);

        /** Passes the failure of a round to one of its participants. */
        void failed(T work, Throwable failure);
    }

    record Waiting<T>(T work, int keys, long bytes) {}

    private static final int MAX_KEYS = 1000;
    private static final long MAX_BYTES = 1 << 20;

    /** The longest time for which a round delays the next round. A round can be stuck on an unavailable shard. */
    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A round waits for more work for at most this time, and for at most half the duration of the previous round. */
    private static final long MAX_GATHERING_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Operation<T, R> operation;

    @GuardedBy("this")
    private long waitingKeys;

    @GuardedBy("this")
    private long waitingBytes;

    SharedRounds(Operation<T, R> operation, int maxRunning, ScheduledExecutorService executor) {
        super(
                maxRunning,
                Overtaking.WHEN_BATCH_IS_SLOW,
                MAX_DELAY_NANOS,
                Futures.delaysOn(executor),
                start -> schedule(executor, start));
        this.operation = operation;
    }

    /** Adds work that uses the given numbers of keys and bytes to the next round that has room. */
    void submit(T work, int keys, long bytes) {
        Runnable start;
        synchronized (this) {
            waitingKeys += keys;
            waitingBytes += bytes;
            start = add(new Waiting<>(work, keys, bytes));
        }
        start.run();
    }

    @Override
    @GuardedBy("this")
    protected boolean isFull() {
        return waitingKeys >= MAX_KEYS || waitingBytes >= MAX_BYTES;
    }

    /** Starts the round in a new task, so that an event loop can first read the commands of its other connections. */
    private static void schedule(ScheduledExecutorService executor, Runnable startRound) {
        try {
            executor.execute(startRound);
        } catch (RejectedExecutionException closed) {
            // The adapter has closed its connections, so nobody waits for the work.
        }
    }

    @Override
    protected void send(List<T> round, Flight flight) {
        long startNanos = System.nanoTime();
        CompletableFuture<R> outcome;
        try {
            outcome = operation.start(round);
        } catch (RuntimeException failure) {
            outcome = CompletableFuture.failedFuture(failure);
        }
        Futures.whenDone(outcome, (result, failure) -> {
            if (failure == null) {
                flight.gather(round.size());
            }
            for (T work : round) {
                if (failure == null) {
                    operation.succeeded(work, result);
                } else {
                    operation.failed(work, failure);
                }
            }
            flight.end(Math.min(MAX_GATHERING_NANOS, (System.nanoTime() - startNanos) / 2));
        });
    }

    @Override
    @GuardedBy("this")
    protected @Nullable List<T> takeBatch() {
        List<T> round = new ArrayList<>();
        int keys = 0;
        long bytes = 0;
        for (Waiting<T> next = pending.peek(); next != null; next = pending.peek()) {
            keys += next.keys;
            bytes += next.bytes;
            if (!round.isEmpty() && (keys > MAX_KEYS || bytes > MAX_BYTES)) {
                break;
            }
            waitingKeys -= next.keys;
            waitingBytes -= next.bytes;
            round.add(pending.remove().work);
        }
        return round.isEmpty() ? null : round;
    }
}
