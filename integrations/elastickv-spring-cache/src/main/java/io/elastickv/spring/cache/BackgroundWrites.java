package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.shared.JdkTimer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the background writes of one cache, which are the writes whose callers do not wait for the result (ADR 0037).
 * Thread-safe.
 *
 * <p>The writes of one key are applied in order. If a write is still queued when the same key is written again, the new
 * write replaces the queued write. A clear of the cache waits for the running writes, and later writes wait for the
 * clear.
 *
 * <p>A cache may lose a value, but must never keep an outdated value. If a background put cannot be applied safely, the
 * put therefore turns into a removal of the key. There are three such cases:
 *
 * <ul>
 *   <li>The put fails. The exception is state that a full node refuses to replace, which keeps its value.
 *   <li>The value does not fit into the {@link QueueBudget}, the heap limit for queued writes.
 *   <li>While a put waits in the queue, another write fails, which suggests an outage. During the outage, other nodes
 *       may change or evict the key of the queued put. The queued value would then be outdated.
 * </ul>
 *
 * <p>If the queued writes exceed their heap limit, this class drops them and clears the whole cache instead, so that no
 * outdated value remains. The target makes up for a failed write when the cluster is available.
 */
final class BackgroundWrites {
    static final int MAX_RUNNING = 256;

    private static final int BYTES_PER_WRITE = 160;

    private static final long WAIT_SECONDS = 30;

    /** Performs the writes. The methods report failures only through their futures. */
    interface Target {
        CompletableFuture<?> putAsync(String key, Bytes value);

        CompletableFuture<?> removeAsync(String key);

        CompletableFuture<?> clearAsync();

        /** Removes the key of a failed write, or all entries for null, as soon as possible. Does not block. */
        void failed(@Nullable String key);
    }

    /**
     * The value that a key will have once the unfinished background writes are applied. The value is null if the writes
     * remove the key.
     */
    record Pending(@Nullable Bytes value) {}

    private static final class Write {
        /** The key, or null for a clear. */
        final @Nullable String key;

        @Nullable
        Bytes value;

        /**
         * The cache's count of failed writes at the moment when this value was queued. A higher count later shows that
         * a write failed while this value was waiting.
         */
        long failuresBefore;

        boolean started;

        /** Completes when the write ends, or when a clear replaces this write. */
        final CompletableFuture<Boolean> attempt = new CompletableFuture<>();

        Write(@Nullable String key) {
            this.key = key;
        }
    }

    private final String name;
    private final Target target;
    private final CacheCounters counters;
    private final QueueBudget budget;
    private final RareWarning failed;
    private final RareWarning overflowed;
    private final RareWarning abandoned;

    /**
     * True if all background writes have finished. Reads check this field first, so that they normally need no lock.
     */
    private volatile boolean idle = true;

    // The monitor of this object guards the fields below and the fields of all Write objects.
    @GuardedBy("this")
    private final Map<String, Write> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<String, Write> running = new HashMap<>();

    @GuardedBy("this")
    private @Nullable Write waitingClear;

    @GuardedBy("this")
    private @Nullable Write runningClear;

    @GuardedBy("this")
    private long failures;

    BackgroundWrites(String name, Target target, CacheCounters counters, QueueBudget budget) {
        JdkTimer.start();
        this.name = name;
        this.target = target;
        this.counters = counters;
        this.budget = budget;
        this.failed = new RareWarning("A background write to the cache " + name + " has failed. Other nodes may read"
                + " an outdated value until the cluster is available again and the entry is removed.");
        this.overflowed = new RareWarning("The cache " + name + " is cleared, because too many background writes"
                + " are waiting for the cluster.");
        this.abandoned = new RareWarning(
                "The cache " + name + " is closed before its background writes have succeeded, so it may"
                        + " contain outdated values. Clear the cache when the cluster is available.");
    }

    /** Queues a put, or a removal if the value is null. */
    void write(String key, @Nullable Bytes value) {
        boolean full;
        synchronized (this) {
            idle = false;
            Write write = waiting.get(key);
            if (write == null) {
                write = new Write(key);
                waiting.put(key, write);
                budget.add(sizeOf(write));
            }
            dropValue(write);
            if (value != null && !budget.hasRoomForValue(value.length())) {
                counters.skippedPuts.increment();
            } else if (value != null) {
                write.value = value;
                write.failuresBefore = failures;
                budget.add(value.length());
            }
            // If the queued writes exceed their heap limit, replace this cache's queue with a single clear of the
            // cache, which frees the heap and leaves no outdated value. All caches share that limit, though. If this
            // cache has only a few queued writes, other caches have caused the excess, so leave this cache alone.
            full = budget.isExceeded() && waiting.size() > MAX_RUNNING;
        }
        if (full) {
            overflowed.log(null);
            clear();
        } else {
            startWrites();
        }
    }

    /** Queues the removal of all entries. */
    void clear() {
        List<CompletableFuture<Boolean>> replaced = new ArrayList<>();
        synchronized (this) {
            idle = false;
            for (Write write : waiting.values()) {
                budget.add(-sizeOf(write));
                replaced.add(write.attempt);
            }
            waiting.clear();
            if (waitingClear == null) {
                waitingClear = new Write(null);
            }
        }
        startWrites();
        replaced.forEach(attempt -> attempt.complete(true));
    }

    /** Returns whether all writes have finished. */
    boolean isIdle() {
        return idle;
    }

    /**
     * Returns the result that a read of the key must have in view of the unfinished background writes. Returns null if
     * no unfinished write affects the key.
     */
    @Nullable
    Pending pending(String key) {
        if (idle) {
            return null;
        }
        synchronized (this) {
            Write last = lastWrite(key);
            return last == null ? null : new Pending(currentValue(last));
        }
    }

    /** Returns a future that completes when the earlier writes of the key are applied, and fails if they fail. */
    CompletableFuture<Boolean> applied(String key) {
        if (idle) {
            return completedFuture(true);
        }
        synchronized (this) {
            return applied(Stream.ofNullable(lastWrite(key)));
        }
    }

    /** Returns a future that completes when all earlier writes are applied, and fails if one of them fails. */
    synchronized CompletableFuture<Boolean> allApplied() {
        return applied(Stream.concat(waiting.values().stream(), running.values().stream()));
    }

    private CompletableFuture<Boolean> applied(Stream<Write> writes) {
        return CompletableFuture.allOf(writes.map(write -> write.attempt).toArray(CompletableFuture<?>[]::new))
                .thenCompose(any -> cleared())
                .orTimeout(WAIT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(failure -> {
                    throw new UnavailableException(
                            "The call was not applied, because an earlier background write" + " to the cache " + name
                                    + " has not succeeded yet. Try again when the cluster is available.");
                });
    }

    private synchronized CompletableFuture<Boolean> cleared() {
        Write clear = waitingClear != null ? waitingClear : runningClear;
        return clear == null ? completedFuture(true) : clear.attempt;
    }

    /** Waits for the unfinished writes until the deadline. */
    void close(long deadlineNanos) {
        try {
            // Unlike get, join keeps waiting after an interrupt.
            allApplied()
                    .orTimeout(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .join();
        } catch (CompletionException e) {
            abandoned.log(e);
        }
    }

    @GuardedBy("this")
    private @Nullable Write lastWrite(String key) {
        Write last = waiting.getOrDefault(key, waitingClear);
        return last != null ? last : running.getOrDefault(key, runningClear);
    }

    /**
     * Starts the writes that are due. During an outage and on a closed node, writes end immediately. This method then
     * continues in a loop, because recursion could overflow the stack, and a handover could cost a thread per write.
     */
    private void startWrites() {
        boolean anyEnded = true;
        while (anyEnded) {
            anyEnded = false;
            for (Write write : takeDueWrites()) {
                CompletableFuture<?> result = attempt(write);
                boolean immediate = result.isDone();
                anyEnded |= immediate;
                var _ = result.whenComplete((any, failure) -> ended(write, failure, !immediate));
            }
        }
    }

    private List<Write> takeDueWrites() {
        List<Write> started = new ArrayList<>();
        synchronized (this) {
            if (runningClear == null && waitingClear == null) {
                var candidates = waiting.entrySet().iterator();
                while (candidates.hasNext() && running.size() < MAX_RUNNING) {
                    var next = candidates.next();
                    if (running.putIfAbsent(next.getKey(), next.getValue()) == null) {
                        started.add(next.getValue());
                        candidates.remove();
                    }
                }
            } else if (runningClear == null && running.isEmpty()) {
                runningClear = waitingClear;
                waitingClear = null;
                started.add(runningClear);
            }
            idle = running.isEmpty() && runningClear == null;
        }
        return started;
    }

    private CompletableFuture<?> attempt(Write write) {
        Bytes value;
        synchronized (this) {
            value = currentValue(write);
            write.started = true;
        }
        if (write.key == null) {
            return target.clearAsync();
        }
        return value == null ? target.removeAsync(write.key) : target.putAsync(write.key, value);
    }

    private void ended(Write write, @Nullable Throwable failure, boolean startsNext) {
        if (failure != null) {
            // Reads must learn of the failure before they stop seeing this write.
            target.failed(write.key);
        }
        synchronized (this) {
            if (failure != null) {
                failures++;
                if (write.value != null) {
                    counters.skippedPuts.increment();
                }
            }
            dropValue(write);
            if (write.key == null) {
                runningClear = null;
            } else {
                running.remove(write.key);
                budget.add(-sizeOf(write));
            }
        }
        if (startsNext) {
            startWrites();
        }
        if (failure == null) {
            write.attempt.complete(true);
        } else {
            failed.log(failure);
            write.attempt.completeExceptionally(failure);
        }
    }

    /**
     * Returns the value that a queued write should store, or null if the write should remove the key. A put becomes a
     * removal if any other write failed while the put was waiting. Such a failure suggests that this node was cut off,
     * and other nodes may have updated the key in the meantime. Storing the queued value could then leave outdated data
     * in the cache, whereas a removal causes only a cache miss.
     */
    @GuardedBy("this")
    private @Nullable Bytes currentValue(Write write) {
        if (write.value != null && !write.started && write.failuresBefore != failures) {
            counters.skippedPuts.increment();
            dropValue(write);
        }
        return write.value;
    }

    private void dropValue(Write write) {
        if (write.value != null) {
            budget.add(-write.value.length());
            write.value = null;
        }
    }

    private static long sizeOf(Write write) {
        return BYTES_PER_WRITE
                + (write.key == null ? 0 : 2L * write.key.length())
                + (write.value == null ? 0 : write.value.length());
    }
}
