package io.elastickv.redis.internal.command;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Lets the work of several connections share one store operation, which is called a round. Work that arrives while a
 * round is running waits for the next round. If no round is running, the work starts at once. Thread-safe.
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

    private final Operation<T, R> operation;
    private final ScheduledExecutorService executor;

    // Guarded by this.
    private final ArrayDeque<Waiting<T>> waiting = new ArrayDeque<>();
    private boolean running;

    SharedRounds(Operation<T, R> operation, ScheduledExecutorService executor) {
        this.operation = operation;
        this.executor = executor;
    }

    /** Adds work that uses the given numbers of keys and bytes to the next round that has room. */
    void submit(T work, int keys, long bytes) {
        synchronized (this) {
            waiting.add(new Waiting<>(work, keys, bytes));
            if (running) {
                return;
            }
            running = true;
        }
        scheduleRound();
    }

    /** Starts the round in a new task, so that an event loop can first read the commands of its other connections. */
    private void scheduleRound() {
        try {
            executor.execute(this::startRound);
        } catch (RejectedExecutionException closed) {
            // The adapter has closed its connections, so nobody waits for the work.
        }
    }

    private void startRound() {
        List<T> round = takeRound();
        if (round.isEmpty()) {
            return;
        }
        Future<?> timer = executor.schedule(this::startRound, MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        CompletableFuture<R> outcome;
        try {
            outcome = operation.start(round);
        } catch (RuntimeException failure) {
            outcome = CompletableFuture.failedFuture(failure);
        }
        Futures.whenDone(outcome, (result, failure) -> {
            for (T work : round) {
                if (failure == null) {
                    operation.succeeded(work, result);
                } else {
                    operation.failed(work, failure);
                }
            }
            // A task can be cancelled while it runs. Two rounds may then overlap, which is slower but still correct.
            if (timer.cancel(false)) {
                scheduleRound();
            }
        });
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
            round.add(waiting.remove().work);
        }
        running = !round.isEmpty();
        return round;
    }
}
