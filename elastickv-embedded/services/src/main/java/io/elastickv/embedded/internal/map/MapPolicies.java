package io.elastickv.embedded.internal.map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.CallGate;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.ExpiryChecks;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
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
    /** The name under which the default policy is configured and stored. Cluster version 5 keeps it, unused. */
    public static final String DEFAULT = "\0default";

    /** The default policy spares the maps whose names start like those of the library's own maps. */
    private static final List<String> OWN_PREFIXES = List.of("ekv.", "spring.", "jcache.", CacheRoom.JCACHE_PREFIX);

    /** The time after which the other copies of the table are read too. */
    private static final long PATIENCE_NANOS = 200_000_000L;

    private static final long LEAST_TIMEOUT_NANOS = 500_000_000L;

    /** The origin of a change to the stored table. */
    enum Change {
        /** The policies from the builder. */
        SETTINGS,
        /** A call of {@code setPolicy}. */
        CALL,
        /** The replacement of a borrowed policy, which leaves any other policy in place. */
        END_OF_BORROWING
    }

    private final Store store;
    private final SizeBounds bounds;
    final IdleExpiry idleExpiry;
    private final Supplier<String> clusterId;
    private volatile String problem = "no shard has answered";
    final CallGate gate = new CallGate(() -> "the node could not read the map policies yet: " + problem);

    /** The reads from before the first table, which may count for eviction. */
    private final Queue<Runnable> earlyReads = new LinkedBlockingQueue<>(32_768);

    /** The policies from the builder that are not stored yet. They override the table on this node. */
    final Map<String, MapPolicy> configured;

    /** The rules from the builder for maps that functions have used. They apply until the table names the map. */
    final Map<String, MapRule> provisional = new ConcurrentHashMap<>();

    /** Further maps that the default policy spares on this node. */
    final Set<String> exempt = ConcurrentHashMap.newKeySet();

    /** The maps that the builder has named. */
    private final Set<String> mapsInSettings = ConcurrentHashMap.newKeySet();

    /** The maps whose policies from the builder are meant for a similar name. */
    private final Set<String> borrowing = ConcurrentHashMap.newKeySet();

    /** Is incomplete while the rules may be outdated. If a load fails, the future fails and is replaced. */
    private volatile CompletableFuture<Boolean> upToDate = new CompletableFuture<>();

    private volatile @Nullable Bytes table;
    private volatile @Nullable Map<String, MapRule> rules;

    @GuardedBy("this")
    private boolean loading;

    @GuardedBy("this")
    private long loads;

    public MapPolicies(
            Store store,
            SizeBounds bounds,
            Map<String, MapPolicy> configured,
            ExpiryChecks expiryChecks,
            Supplier<String> clusterId) {
        this.clusterId = clusterId;
        this.mapsInSettings.addAll(configured.keySet());
        this.store = store.patient();
        this.bounds = bounds;
        this.idleExpiry = new IdleExpiry(this.store.async(), expiryChecks, store.leasedReads()::timeToLive);
        this.configured = new ConcurrentHashMap<>(configured);
    }

    /**
     * Adds a policy to those from the builder, unless the builder has named the map. Later writes follow the policy.
     *
     * @throws io.elastickv.api.InvalidRequestException if the table has no room for the policy
     */
    public void configure(String map, MapPolicy policy) {
        if (!mapsInSettings.contains(map)) {
            // A policy that does not fit would keep this node from storing or restoring any policy.
            Map<String, MapPolicy> pending = new HashMap<>(configured); // Read first, because they move to the table.
            PolicyTable trial = PolicyTable.decode(table);
            trial.policies().putAll(pending);
            trial.policies().put(map, policy);
            trial.checkSize();
            mapsInSettings.add(map);
            configured.put(map, policy);
            invalidate();
        }
    }

    /** Marks the policy that {@link #configure} is about to add as borrowed. */
    void borrowing(String map) {
        if (!mapsInSettings.contains(map)) {
            borrowing.add(map);
        }
    }

    /** Keeps this node from storing a borrowed policy that is not stored yet. */
    void dropBorrowed(String map) {
        if (borrowing.contains(map)) {
            configured.remove(map);
        }
    }

    /** Returns the table that this node has read last, or null if the node has never found one. */
    @Nullable
    Bytes table() {
        return table;
    }

    MapRule ruleOf(String map) {
        Map<String, MapRule> known = rules;
        return known == null ? MapRule.NONE : ruleOf(map, known);
    }

    private MapRule ruleOf(String map, Map<String, MapRule> known) {
        MapRule own = known.getOrDefault(map, provisional.get(map));
        if (own != null) {
            return own;
        }
        MapRule fallback = known.get(DEFAULT);
        return fallback == null || exempt.contains(map) || OWN_PREFIXES.stream().anyMatch(map::startsWith)
                ? MapRule.NONE
                : fallback.forMap(map);
    }

    /** Creates and starts a call on a key as soon as {@link #ruleOf} is up to date. */
    <T> CompletableFuture<T> whenKnown(Store by, Bytes at, int valueBytes, Supplier<Call<T>> call) {
        if (gate.isFree()) {
            return by.future(call.get());
        }
        if (by.failsFast() && by.outages().of(KeySlot.of(at)).stops(true)) {
            return CompletableFuture.failedFuture(by.outages().refusal(KeySlot.of(at)));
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

    /** Records the read of a key for the map's eviction. */
    void recordUse(String map, Bytes at) {
        if (rules == null) {
            earlyReads.offer(() -> recordUse(map, at));
            load(PolicyTable.copyNear(at), store.deadlineNanos());
            return;
        }
        MapRule rule = ruleOf(map);
        if (rule.bound() != null && !CacheRoom.isCache(map)) {
            bounds.used(at);
        }
    }

    /**
     * Restarts the time to idle of an entry. Never blocks, and returns a future as {@link IdleExpiry} describes.
     *
     * @param expiresAt the entry's expiry, or empty if the reader does not know it
     */
    CompletableFuture<Boolean> keepAlive(String map, Bytes at, Optional<Instant> expiresAt) {
        if (!upToDate.isDone() && expiresAt.isPresent()) {
            return idleExpiry.accessedEarly(at, expiresAt.get(), () -> checkWhenKnown(map, at));
        }
        MapRule rule = ruleOf(map);
        return rule.timeToIdle() == null
                ? IdleExpiry.SAFE
                : idleExpiry.accessed(
                        at,
                        rule.timeToIdle(),
                        expiresAt,
                        entry -> Deadlines.extend(store.async(), at, entry, rule.policy()));
    }

    /** Does not use the gate, where reads would take the room of writes. */
    private CompletableFuture<Boolean> checkWhenKnown(String map, Bytes at) {
        CompletableFuture<Boolean> known = upToDate;
        if (!known.isDone()) {
            load(PolicyTable.copyNear(at), store.deadlineNanos());
        }
        return known.thenCompose(loaded -> {
            MapRule rule = ruleOf(map);
            return rule.timeToIdle() == null
                    ? IdleExpiry.SAFE
                    : idleExpiry.check(at, entry -> Deadlines.extend(store.async(), at, entry, rule.policy()));
        });
    }

    /** Decodes a stored table, and puts back the policies from settings that the table has lost. */
    PolicyTable repaired(@Nullable Bytes stored) {
        Bytes known = table;
        PolicyTable result = PolicyTable.decode(stored == null ? known : stored);
        result.keepSettings(PolicyTable.decode(known), clusterId.get(), mapsInSettings);
        return result;
    }

    /** Returns a stored table with new policies for some maps. */
    Bytes changed(@Nullable Bytes stored, Map<String, MapPolicy> changes, Change origin) {
        PolicyTable result = repaired(stored);
        boolean hasDefault = !configured
                .getOrDefault(DEFAULT, result.defaultPolicy(clusterId.get()))
                .equals(MapPolicy.none());
        changes.forEach((map, policy) -> {
            if (origin == Change.END_OF_BORROWING && (result.hasOwnPolicy(map) || configured.containsKey(map))) {
                return;
            }
            boolean borrowed = origin == Change.SETTINGS && borrowing.contains(map);
            boolean inSettings = mapsInSettings.contains(map);
            // The revision keeps an import or an older node from putting the map under the default again.
            boolean optsOut = hasDefault && !inSettings && policy.equals(MapPolicy.none());
            if (optsOut) {
                result.checkRoomForRevision(map);
            }
            result.change(map, policy, inSettings || optsOut, borrowed, clusterId.get(), idleExpiry.wallMillis());
        });
        if (hasDefault) {
            exempt.forEach(result::exempt);
        }
        return result.encode();
    }

    /** Returns whether other nodes would apply the default policy to a map that is exempt on this node. */
    boolean hasUnstoredExemptions() {
        Map<String, MapRule> known = rules;
        return known != null
                && !known.getOrDefault(DEFAULT, MapRule.NONE).equals(MapRule.NONE)
                && !known.keySet().containsAll(exempt)
                && exempt.stream().anyMatch(PolicyTable.decode(table)::exempt);
    }

    /** Remembers a table that this node has stored, because the table may be deleted before the node reads it. */
    synchronized void remember(Bytes stored) {
        table = repaired(stored).encode();
    }

    /** Starts to evict entries from all maps that exceed their maximum sizes. */
    void enforceMaxSizes() {
        PolicyTable.decode(table).policies().keySet().forEach(this::enforceMaxSize);
    }

    /** Starts to evict entries if a map exceeds its maximum size. */
    void enforceMaxSize(String map) {
        SizeBounds.Bound bound = ruleOf(map).bound();
        if (bound != null && !map.equals(DEFAULT)) {
            Futures.ignore(bounds.written(bound, 0), "checking the size of a map");
        }
    }

    /** Makes writes wait until the table has been read again. */
    void invalidate() {
        synchronized (this) {
            gate.setOpen(false);
            loading = false;
            if (upToDate.isDone()) {
                upToDate = new CompletableFuture<>();
            }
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
        if (!end(load)) {
            return;
        }
        failEarlyChecks(failure);
        if (gate.hasWaitingCalls()) {
            if (failure instanceof UnavailableException && deadlineNanos - store.nanoTime() > LEAST_TIMEOUT_NANOS) {
                // The router fails blocking calls early if their callers may hold what the recovery needs.
                gate.shedCallers();
            }
            refresh();
        }
    }

    private synchronized void failEarlyChecks(Throwable failure) {
        CompletableFuture<Boolean> awaited = upToDate;
        if (!awaited.isDone()) {
            upToDate = new CompletableFuture<>();
            store.callback(() -> awaited.completeExceptionally(failure));
        }
    }

    /** Ends a load, and returns false if the load has already ended or is outdated. */
    private synchronized boolean end(long load) {
        boolean current = loading && load == loads;
        loading &= !current;
        return current;
    }

    private synchronized boolean adopt(long load, Optional<VersionedValue> found) {
        // If the table was deleted or overwritten, the node keeps its copy, and PolicyUpdates stores it again.
        Bytes stored = found.map(VersionedValue::value)
                .filter(copy -> table == null || PolicyTable.isReadable(copy))
                .orElse(table);
        PolicyTable latest = repaired(stored);
        Map<String, MapPolicy> policies = new HashMap<>(latest.policies());
        if (!end(load)) {
            return false;
        }
        policies.replace(DEFAULT, latest.defaultPolicy(clusterId.get()));
        policies.putAll(configured);
        latest.mapsInSettings().forEach(map -> policies.putIfAbsent(map, MapPolicy.none()));
        Map<String, MapRule> before = new HashMap<>(provisional);
        before.putAll(Objects.requireNonNullElse(rules, Map.of()));
        Map<String, MapRule> after = new HashMap<>();
        policies.forEach((map, policy) -> after.put(map, MapRule.of(map, policy)));
        table = stored == null ? null : latest.encode();
        rules = after;
        if (before.values().stream().anyMatch(rule -> rule.bound() != null)) {
            bounds.forget(bound -> bound.equals(ruleOf(bound.map(), before).bound())
                    && !bound.equals(ruleOf(bound.map()).bound()));
        }
        gate.setOpen(true);
        CompletableFuture<Boolean> awaited = upToDate;
        upToDate = CompletableFuture.completedFuture(true);
        if (!awaited.isDone()) {
            store.callback(() -> awaited.complete(true));
        }
        return true;
    }
}
