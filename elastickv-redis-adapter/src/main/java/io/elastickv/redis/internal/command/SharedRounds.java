package io.elastickv.redis.internal.command;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets the work of several connections share one store operation, which is called a round. Only a limited number of
 * rounds run at a time. Work that arrives while the limit is reached waits for the next round. Thread-safe.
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
    private final int maxRunning;
    private final ScheduledExecutorService executor;

    // Guarded by this.
    private final ArrayDeque<Waiting<T>> waiting = new ArrayDeque<>();

    /** The number of rounds that are running or about to start. */
    private int running;

    SharedRounds(Operation<T, R> operation, int maxRunning, ScheduledExecutorService executor) {
        this.maxRunning = maxRunning;
        this.operation = operation;
        this.executor = executor;
    }

    /** Adds work that uses the given numbers of keys and bytes to the next round that has room. */
    void submit(T work, int keys, long bytes) {
        synchronized (this) {
            waiting.add(new Waiting<>(work, keys, bytes));
            // If other work was already waiting, then a round is going to start and will take this work too.
            if (running == maxRunning || waiting.size() > 1) {
                return;
            }
            running++;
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
        AtomicBoolean followed = new AtomicBoolean();
        Runnable startNext = () -> {
            if (!followed.getAndSet(true)) {
                scheduleRound();
            }
        };
        Future<?> timer = executor.schedule(startNext, MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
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
            timer.cancel(false);
            startNext.run();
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
        if (round.isEmpty()) {
            running--;
        }
        return round;
    }
}
