package io.elastickv.embedded.internal.map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.CallGate;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's copy of the policies of all maps (ADR 0091). The node reads the {@link PolicyTable} when it first uses a
 * map, and again when {@link PolicyUpdates} reports a change. Writes to maps wait for that read. Thread-safe.
 */
public final class MapPolicies {
    /** The time after which the other copies of the table are read too. */
    private static final long PATIENCE_NANOS = 200_000_000L;

    private static final long LEAST_TIMEOUT_NANOS = 500_000_000L;

    private static final long READ_PAUSE_NANOS = 1_000_000L;

    private final Store store;
    private final SizeBounds bounds;
    private final IdleExpiry idleExpiry;
    private volatile String problem = "no shard has answered";
    final CallGate gate = new CallGate(() -> "the node could not read the map policies yet: " + problem);

    /** Records the reads from before the first table. At the gate, they would take the room of writes. */
    private final Queue<Runnable> earlyReads = new LinkedBlockingQueue<>(32_768);

    /** The policies from the builder that are not stored yet. They override the table on this node. */
    final Map<String, MapPolicy> configured;

    private volatile @Nullable Bytes table;
    private volatile @Nullable Map<String, MapRule> rules;

    @GuardedBy("this")
    private boolean loading;

    @GuardedBy("this")
    private long loads;

    public MapPolicies(Store store, SizeBounds bounds, Map<String, MapPolicy> configured) {
        this.store = store.patient();
        this.bounds = bounds;
        this.idleExpiry = new IdleExpiry(this.store.async(), store::nanoTime, store.leasedReads()::timeToLive);
        this.configured = new ConcurrentHashMap<>(configured);
    }

    /** Returns the table that this node has read last, or null if the node has never found one. */
    @Nullable
    Bytes table() {
        return table;
    }

    MapRule ruleOf(String map) {
        Map<String, MapRule> known = rules;
        return known == null ? MapRule.NONE : known.getOrDefault(map, MapRule.NONE);
    }

    /** Creates and starts a call on a key as soon as {@link #ruleOf} is up to date. */
    <T> CompletableFuture<T> whenKnown(Store by, Bytes at, int valueBytes, Supplier<Call<T>> call) {
        if (gate.isFree()) {
            return by.future(call.get());
        }
        // The read ends before the call's deadline, so that the caller learns why the read has failed.
        return by.future(gate.<T>whenOpen(
                (requests, deadlineNanos, completion) -> call.get().start(requests, deadlineNanos, completion),
                at.length() + valueBytes,
                deadlineNanos ->
                        load(PolicyTable.copyNear(at), deadlineNanos - (deadlineNanos - store.nanoTime()) / 10)));
    }

    CompletableFuture<Boolean> whenKnown(Store by, Bytes at) {
        return whenKnown(by, at, 0, () -> (requests, deadlineNanos, completion) -> completion.success(true));
    }

    /** Records the read of a key for the map's eviction and time to idle. Never blocks. */
    void recordRead(String map, Bytes at, boolean found) {
        if (rules == null) {
            earlyReads.offer(() -> recordRead(map, at, found));
            load(PolicyTable.copyNear(at), store.deadlineNanos());
            return;
        }
        MapRule rule = ruleOf(map);
        if (rule.bound() != null && !CacheRoom.isCache(map)) {
            bounds.used(at);
        }
        if (found && rule.timeToIdle() != null) {
            idleExpiry.accessed(
                    at, rule.timeToIdle(), entry -> Deadlines.extend(store.async(), at, entry, rule.policy()));
        }
    }

    /** Delays a blocking read while the extensions of expiries lag, because reads under a lease would outrun them. */
    void paceRead(String map) {
        if (idleExpiry.isBehind() && ruleOf(map).timeToIdle() != null) {
            store.await(false, here -> {
                CompletableFuture<Boolean> over = new CompletableFuture<>();
                here.after(READ_PAUSE_NANOS, () -> over.complete(true));
                return over;
            });
        }
    }

    /** Starts to evict entries if a map exceeds its maximum size. */
    void enforceMaxSize(String map) {
        SizeBounds.Bound bound = ruleOf(map).bound();
        if (bound != null) {
            Futures.ignore(bounds.written(bound, 0), "checking the size of a map");
        }
    }

    /** Makes writes wait until the table has been read again. */
    void invalidate() {
        synchronized (this) {
            gate.setOpen(false);
            loading = false;
        }
        refresh();
    }

    /** Reads the table in the background. */
    void refresh() {
        load(0, store.deadlineNanos());
    }

    private void load(int firstCopy, long deadlineNanos) {
        long load;
        synchronized (this) {
            if (loading || store.hasEnded()) {
                return;
            }
            loading = true;
            load = ++loads;
        }
        Runnable cancel = store.after(
                PATIENCE_NANOS,
                () -> Futures.consume(
                        Futures.all(IntStream.range(0, PolicyTable.COPIES)
                                .mapToObj(copy -> read(load, copy, deadlineNanos))),
                        done -> {},
                        failure -> retry(load, failure, deadlineNanos)));
        Futures.consume(read(load, firstCopy, deadlineNanos), done -> cancel.run(), failure -> {});
    }

    private CompletableFuture<Boolean> read(long load, int copy, long deadlineNanos) {
        return store.withTimeout(Duration.ofNanos(Math.max(LEAST_TIMEOUT_NANOS, deadlineNanos - store.nanoTime())))
                .async()
                .get(PolicyTable.key(copy))
                .thenApply(found -> adopt(load, found))
                .whenComplete((adopted, failure) -> {
                    if (failure != null) {
                        problem = String.valueOf(Futures.cause(failure).getMessage());
                    } else if (adopted) {
                        gate.release();
                        Stream.generate(earlyReads::poll)
                                .takeWhile(Objects::nonNull)
                                .forEach(Runnable::run);
                    }
                });
    }

    private void retry(long load, Throwable failure, long deadlineNanos) {
        if (end(load) && gate.hasWaitingCalls()) {
            if (failure instanceof UnavailableException && deadlineNanos - store.nanoTime() > LEAST_TIMEOUT_NANOS) {
                // The router fails blocking calls early if their callers may hold what the recovery needs.
                gate.shedCallers();
            }
            refresh();
        }
    }

    /** Ends a load, and returns false if the load has already ended or is outdated. */
    private synchronized boolean end(long load) {
        boolean current = loading && load == loads;
        loading &= !current;
        return current;
    }

    private synchronized boolean adopt(long load, Optional<VersionedValue> found) {
        // If store.clear() has deleted the table, the node keeps its copy, and PolicyUpdates stores it again.
        Bytes latest = found.map(VersionedValue::value).orElse(table);
        Map<String, MapPolicy> policies = PolicyTable.decode(latest);
        if (!end(load)) {
            return false;
        }
        policies.putAll(configured);
        Map<String, MapRule> before = Objects.requireNonNullElse(rules, Map.of());
        Map<String, MapRule> after = new HashMap<>();
        policies.forEach((map, policy) -> after.put(map, MapRule.of(map, policy)));
        table = latest;
        rules = after;
        before.forEach((map, rule) -> {
            if (rule.bound() != null && !rule.bound().equals(ruleOf(map).bound())) {
                bounds.forget(rule.bound());
            }
        });
        gate.setOpen(true);
        return true;
    }
}
