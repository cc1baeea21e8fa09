package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Coordination;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent callers share one call of the loader when they all miss the same cache key. Thread-safe.
 *
 * <p>On each node, the first caller loads the value while the other callers wait. A blocking (synchronous) load also
 * takes a cluster-wide lock. The only purpose of waiting is to avoid duplicate work. The following rules therefore
 * ensure that another caller's load never makes a caller fail or wait forever:
 *
 * <ul>
 *   <li>If a load fails or is cancelled, a waiting caller runs its own loader.
 *   <li>If a loader reads the key that it is loading, the nested load runs at once instead of waiting for the outer
 *       load.
 *   <li>If a load takes too long, one waiting caller runs its own loader. This rule breaks deadlocks in which threads
 *       or nodes wait for each other's loads.
 *   <li>If several loads of the key fail in a row, the waiting times of a caller add up. Once the total reaches the
 *       maximum waiting time, the caller runs its own loader.
 * </ul>
 */
final class SharedLoads {
    /**
     * The maximum time that a thread waits for another load while the thread is itself running a loader. Two such
     * threads may be waiting for each other.
     */
    private static final long NESTED_WAIT_MILLIS = 5_000;

    /**
     * Identifies the keys that the current thread is loading, across all cache managers. Each key is represented by the
     * name of its lock.
     */
    private static final ThreadLocal<Set<String>> RUNNING = ThreadLocal.withInitial(HashSet::new);

    private enum Outcome {
        LOADED,
        FAILED,
        TIMED_OUT
    }

    /** One load on this node. The value is valid once the outcome is {@link Outcome#LOADED}. */
    private static final class Load {
        final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        volatile Optional<Object> value = Optional.empty();
    }

    private final CacheEntries entries;
    private final BackgroundWrites writes;
    private final Coordination coordination;
    private final Map<String, Load> loads = new ConcurrentHashMap<>();

    SharedLoads(ElastickvNode node, CacheEntries entries, BackgroundWrites writes) {
        this.entries = entries;
        this.writes = writes;
        this.coordination = node.coordination();
    }

    /** Returns the value of a key that the caller has found missing. */
    Optional<Object> load(String key, Supplier<Optional<Object>> loader) throws InterruptedException {
        String lock = entries.lockOf(key);
        if (RUNNING.get().contains(lock)) {
            return loader.get();
        }
        Duration wait = Duration.ofMillis(waitMillis());
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(wait.toMillis());
        var mine = new Load();
        boolean takenOver = false;
        for (boolean first = true; !takenOver; first = false) {
            Load other = loads.putIfAbsent(key, mine);
            if (other == null) {
                break;
            }
            Outcome outcome = MapCache.waitFor(outcomeOf(other, wait.toMillis()));
            if (isUsable(outcome, first)) {
                return other.value;
            }
            Optional<Object> cached =
                    writes.pending(key) == null ? entries.read(key).value() : null;
            if (cached != null) {
                return cached;
            }
            takenOver = stopsWaiting(key, other, mine, outcome, deadlineNanos);
        }
        Optional<Object> value = null;
        try {
            MapCache.waitFor(writes.applied(key));
            Optional<Grant> grant = takenOver ? Optional.empty() : tryLock(lock, wait);
            try {
                value = entries.load(key, () -> runAsLoaderOf(lock, loader));
                return value;
            } finally {
                grant.ifPresent(Grant::close);
            }
        } finally {
            end(key, mine, value);
        }
    }

    /**
     * The non-blocking form of {@link #load}. Cancelling the returned future does not affect other callers.
     *
     * @param waitMillis the result of {@link #waitMillis} on the thread of the original caller
     */
    CompletableFuture<Optional<Object>> loadAsync(
            String key, Supplier<CompletableFuture<Optional<Object>>> loader, long waitMillis) {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        return loadAsync(key, () -> runAsLoaderOf(entries.lockOf(key), loader), waitMillis, deadlineNanos, true);
    }

    /** Returns whether the current thread is running the loader of a key. */
    boolean isLoading(String key) {
        return !RUNNING.get().isEmpty() && RUNNING.get().contains(entries.lockOf(key));
    }

    /** Returns how long the current thread may wait for another load. */
    long waitMillis() {
        long maxWaitMillis = entries.settings().maxLoadWait().toMillis();
        return RUNNING.get().isEmpty() ? maxWaitMillis : Math.min(maxWaitMillis, NESTED_WAIT_MILLIS);
    }

    private CompletableFuture<Optional<Object>> loadAsync(
            String key,
            Supplier<CompletableFuture<Optional<Object>>> loader,
            long waitMillis,
            long deadlineNanos,
            boolean first) {
        var mine = new Load();
        Load other = loads.putIfAbsent(key, mine);
        if (other == null) {
            return leadAsync(key, mine, loader);
        }
        return entries.spans.continueAfter(outcomeOf(other, waitMillis)).thenCompose(outcome -> {
            if (isUsable(outcome, first)) {
                return completedFuture(other.value);
            }
            return entries.spans
                    .continueAfter(writes.applied(key))
                    .thenCompose(any -> entries.readAsync(key))
                    .thenCompose(found -> {
                        if (found.value() != null) {
                            return completedFuture(found.value());
                        }
                        return stopsWaiting(key, other, mine, outcome, deadlineNanos)
                                ? leadAsync(key, mine, loader)
                                : loadAsync(key, loader, waitMillis, deadlineNanos, false);
                    });
        });
    }

    private CompletableFuture<Optional<Object>> leadAsync(
            String key, Load mine, Supplier<CompletableFuture<Optional<Object>>> loader) {
        return entries.spans
                .continueAfter(writes.applied(key))
                .thenCompose(any -> entries.loadAsync(key, loader))
                .whenComplete((value, failure) -> end(key, mine, value))
                .copy();
    }

    /**
     * Returns whether a waiting caller may use the value that another caller has loaded.
     *
     * <p>A caller may use only a loaded value whose load began after the caller arrived. An older load may have read
     * its data before the application evicted the key, so its value may be stale.
     *
     * <p>The parameter {@code first} is true if the caller has waited for a load that was already running when the
     * caller arrived. The caller then ignores that load's value and reads the cache again.
     */
    private static boolean isUsable(Outcome outcome, boolean first) {
        return outcome == Outcome.LOADED && !first;
    }

    /**
     * Returns whether a waiting caller should stop waiting and run its own loader. If a load is too slow, only one of
     * the waiting callers gets true.
     */
    private boolean stopsWaiting(String key, Load other, Load mine, Outcome outcome, long deadlineNanos) {
        return outcome == Outcome.TIMED_OUT
                ? loads.replace(key, other, mine)
                : outcome == Outcome.FAILED && System.nanoTime() - deadlineNanos >= 0;
    }

    private static CompletableFuture<Outcome> outcomeOf(Load load, long waitMillis) {
        return load.outcome.copy().completeOnTimeout(Outcome.TIMED_OUT, waitMillis, TimeUnit.MILLISECONDS);
    }

    @SuppressWarnings("NullableOptional") // The value is null if the load has failed.
    private void end(String key, Load load, @Nullable Optional<Object> value) {
        loads.remove(key, load);
        if (value != null) {
            load.value = value;
        }
        load.outcome.complete(value != null ? Outcome.LOADED : Outcome.FAILED);
    }

    /**
     * Tries to take the cluster-wide lock for loading a key. The load also proceeds without the lock. If the lock is
     * missing or its lease expires, the value may be loaded twice.
     */
    private Optional<Grant> tryLock(String lock, Duration wait) throws InterruptedException {
        try {
            return entries.hasRoom() && !entries.isLockUnavailable(lock)
                    ? coordination.mutex(lock).tryAcquire(wait)
                    : Optional.empty();
        } catch (OverloadedException | UnavailableException e) {
            // The shard of the lock may be unavailable while the shard of the entry serves.
            return Optional.empty();
        }
    }

    private static <T> T runAsLoaderOf(String lock, Supplier<T> loader) {
        boolean added = RUNNING.get().add(lock);
        try {
            return loader.get();
        } finally {
            if (added) {
                RUNNING.get().remove(lock);
            }
        }
    }
}
