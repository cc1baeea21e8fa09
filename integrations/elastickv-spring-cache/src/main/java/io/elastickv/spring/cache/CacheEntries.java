package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Limits;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.internal.CallSpans;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.IdleExpiry;
import io.elastickv.embedded.internal.shared.InterruptFlag;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.shared.Outages;
import io.elastickv.embedded.internal.shared.PendingLoads;
import io.elastickv.embedded.internal.shared.PendingLoads.Marker;
import io.elastickv.embedded.internal.shared.StaleEntries;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the entries of one cache in the cluster. Thread-safe.
 *
 * <p>Each operation is implemented twice, once with the node's blocking API and once with its asynchronous API. The
 * blocking form does not simply wait for the asynchronous form's future, because the caller may be on a thread that
 * completes the node's futures. Such a thread could wait forever for a future that it must complete itself.
 */
final class CacheEntries implements BackgroundWrites.Target {
    static final String MAP_PREFIX = CacheRoom.SPRING_PREFIX;

    /**
     * The result of a read.
     *
     * @param value the cached value. An empty optional means that the application cached a null. A null reference means
     *     that the entry is absent or cannot be decoded.
     * @param version the version of the entry, or 0 if the entry is absent
     */
    @SuppressWarnings("NullableOptional") // A miss must differ from a cached null.
    record Found(@Nullable Optional<Object> value, long version) {}

    static final Found ABSENT = new Found(null, 0);

    private static final Log LOG = LogFactory.getLog(CacheEntries.class);

    final CallSpans spans;
    final StaleEntries stale;
    private final Outages outages;

    private final ElastickvNode node;
    private final String name;
    private volatile CacheSettings settings;
    private final Codec<Optional<Object>> codec;
    private volatile DistributedMap<String, Bytes> map;
    private final KeyValueStore store;
    private final PendingLoads<String> markers;
    private final CacheLimits memory;
    private final CacheCounters counters;
    private final IdleExpiry idleExpiry;
    private final RareWarning unreadable;
    private final RareWarning stateRefused;

    CacheEntries(ElastickvNode node, String name, CacheSettings settings, CacheCounters counters) {
        this.node = node;
        this.name = name;
        this.settings = settings;
        this.codec = settings.valueCodec();
        this.map = settings.open(node, MAP_PREFIX + name, Codecs.bytes());
        this.store = node.store();
        this.spans = CallSpans.of(node, "cache", map.name());
        this.markers = new PendingLoads<>(node, "spring.loads.", map);
        this.memory = new CacheLimits(node, map.name(), settings, spans);
        this.counters = counters;
        this.outages = Outages.of(node);
        this.stale = outages.staleEntries(map.name(), markers.mapName(), memory::keeps);
        this.idleExpiry = new IdleExpiry(node);
        this.stateRefused = new RareWarning("A nearly full node has refused a background put to the cache " + name
                + ". The entry is state, and keeps its previous value. Add memory to the cluster, or make"
                + " the cache evictable.");
        this.unreadable = new RareWarning("An entry of the cache " + name + " cannot be read and is treated as a miss."
                + " The class or the codec of the value may have changed. The next put or load replaces the entry.");
    }

    CacheSettings settings() {
        return settings;
    }

    /** Applies other settings, which must have the same codecs, to the later calls. */
    void change(CacheSettings changed) {
        map = changed.open(node, MAP_PREFIX + name, Codecs.bytes());
        memory.change(changed);
        settings = changed;
    }

    /** Converts an application's cache key to the key under which the entry is stored in the map. */
    String keyOf(Object key) {
        String text = CacheKeys.text(key);
        boolean tooLong =
                text.length() > Limits.MAX_KEY_BYTES / 8 && map.storeKey(text).length() > Limits.MAX_KEY_BYTES;
        return tooLong ? CacheKeys.digest(text) : text;
    }

    /**
     * Returns the name of the cluster-wide lock that guards the loading of a key. The name contains a digest of the
     * key, because the key itself may be too long for a lock name.
     */
    String lockOf(String key) {
        return "spring.cache:" + UUID.nameUUIDFromBytes(map.storeKey(key).toByteArray());
    }

    Bytes encode(@Nullable Object value) {
        if (value == null && !settings.allowsNullValues()) {
            throw new IllegalArgumentException("The cache " + name + " does not allow null values. Exclude null results"
                    + " with @Cacheable(unless = \"#result == null\").");
        }
        Bytes encoded = codec.encode(Optional.ofNullable(value));
        return settings.timeToIdle()
                .flatMap(any -> settings.timeToLive())
                .map(time -> NullableCodec.withDeadline(encoded, System.currentTimeMillis() + time.toMillis()))
                .orElse(encoded);
    }

    /** Decodes an entry, and treats an entry that cannot be decoded as a miss. */
    Found decode(@Nullable Bytes entry, long version) {
        try {
            return new Found(entry == null ? null : codec.decode(entry), version);
        } catch (RuntimeException | LinkageError e) {
            counters.unreadableEntries.increment();
            unreadable.log(e);
            return new Found(null, version);
        }
    }

    void announce() {
        memory.announce();
    }

    /** Records that the application has asked the cluster for a key, which protects the entry from eviction. */
    String used(String key) {
        announce();
        memory.room().used(map.storeKey(key));
        return key;
    }

    /** Returns whether a lock cannot be taken, because its shard is known to be unavailable. */
    boolean isLockUnavailable(String lock) {
        return outages.stops(Bytes.utf8(lock), true);
    }

    /** Throws if the key's shard is known to be unavailable, and removes an entry that a failed change has outdated. */
    void prepare(String key) {
        Bytes at = map.storeKey(key);
        outages.check(at, false);
        stale.repair(at);
    }

    /** Runs a call after the non-blocking form of {@link #prepare}. */
    <T> CompletableFuture<T> whenPrepared(String key, Supplier<CompletableFuture<T>> call) {
        Bytes at = map.storeKey(key);
        try {
            outages.check(at, false);
        } catch (UnavailableException e) {
            return CompletableFuture.failedFuture(e);
        }
        return stale.isEmpty()
                ? call.get()
                : spans.continueAfter(stale.repairAsync(at)).thenCompose(repaired -> call.get());
    }

    @Override
    public void failed(@Nullable String key) {
        if (key == null) {
            stale.clearFailed();
        } else {
            stale.removalFailed(map.storeKey(key));
        }
    }

    /** Reports that a blocking eviction has failed. */
    void outdated(String key) {
        stale.evictionFailed(map.storeKey(key));
    }

    /** Returns whether the removal of an application's key has failed, and is still outstanding. */
    boolean isRemoved(Object key) {
        return !stale.isEmpty() && stale.isRemoved(map.storeKey(keyOf(key)));
    }

    /** Reports a put that has failed before it could read the old value. */
    void putFailed(String key, Bytes value) {
        stale.putFailed(map.storeKey(key), value);
    }

    Found read(String key) {
        prepare(key);
        Optional<Versioned<Bytes>> entry = map.getVersioned(key);
        Found found = found(entry);
        return keepAlive(key, entry, found).join() ? found(map.getVersioned(key)) : found;
    }

    CompletableFuture<Found> readAsync(String key) {
        return whenPrepared(key, () -> readPrepared(key));
    }

    private CompletableFuture<Found> readPrepared(String key) {
        return map.async().getVersioned(key).thenCompose(entry -> {
            Found found = found(entry);
            CompletableFuture<Boolean> extension = keepAlive(key, entry, found);
            return settings.timeToIdle().isEmpty() || !extension.getNow(true)
                    ? completedFuture(found)
                    : spans.continueAfter(extension)
                            .thenComposeAsync(
                                    readAgain -> readAgain
                                            ? map.async().getVersioned(key).thenApply(this::found)
                                            : completedFuture(found),
                                    idleExpiry.callbacks());
        });
    }

    /** Makes the next read of a key also cover the hits of a near cache during an eighth of the time to idle. */
    String coveringHits(String key) {
        if (settings.timeToIdle().isPresent()) {
            idleExpiry.forgetCheck(map.storeKey(key));
        }
        return key;
    }

    private Found found(Optional<Versioned<Bytes>> entry) {
        return entry.map(stored -> decode(stored.value(), stored.version())).orElse(ABSENT);
    }

    private CompletableFuture<Boolean> keepAlive(String key, Optional<Versioned<Bytes>> entry, Found found) {
        Optional<Duration> timeToIdle = settings.timeToIdle();
        if (timeToIdle.isEmpty() || entry.isEmpty() || found.value == null) {
            return IdleExpiry.SAFE;
        }
        // The stored value normally contains the end of its time to live. If that deadline is missing, the entry
        // was written with other cache settings, and the entry's expiry is left unchanged.
        long deadlineMillis = settings.timeToLive().isPresent()
                ? NullableCodec.deadlineOf(entry.get().value()).orElse(0)
                : Long.MAX_VALUE;
        return idleExpiry.accessed(
                map.storeKey(key),
                timeToIdle.get(),
                entry.get(),
                () -> Duration.ofMillis(deadlineMillis - System.currentTimeMillis()));
    }

    /**
     * Stores a value. If there is no room for a copy, removes the previous value, which is now outdated. An entry that
     * is state remains state.
     *
     * @throws OverloadedException if there is no memory for state
     */
    void put(String key, Bytes value) {
        MultiGetResult before = null;
        try {
            prepare(key);
            before = store.getAll(List.of(markers.markerOf(key), map.storeKey(key)));
            put(key, value, before);
        } catch (ElastickvException e) {
            if (!(e instanceof InvalidRequestException) && (before == null || holdsCopy(before, key))) {
                putFailed(key, value);
            }
            throw e;
        }
    }

    /** Returns whether a read has found a copy, or a load that may store a copy. */
    private boolean holdsCopy(MultiGetResult read, String key) {
        return !read.values().isEmpty() && !memory.keeps(valueIn(read, key));
    }

    private void put(String key, Bytes value, MultiGetResult before) {
        Bytes marker = markers.markerOf(key);
        if (before.values().containsKey(marker)) {
            store.delete(marker);
        }
        Bytes old = valueIn(before, key);
        if (memory.keeps(old)) {
            Bytes state = asState(value);
            if (memory.writeIfRoom(key, state, old, () -> map.put(key, state)).isEmpty()) {
                throw noRoom();
            }
            counters.puts.increment();
            return;
        }
        try {
            if (memory.writeIfRoom(key, value, old, () -> map.put(key, value)).isPresent()) {
                counters.puts.increment();
                return;
            }
        } catch (OverloadedException e) {
            memory.refused(e);
        }
        counters.skippedPuts.increment();
        VersionedValue outdated = before.values().get(map.storeKey(key));
        if (outdated != null) {
            // A value that was written in the meantime is not outdated, and may be state.
            store.delete(map.storeKey(key), Condition.versionIs(outdated.version()));
        }
    }

    @Override
    public CompletableFuture<?> putAsync(String key, Bytes value) {
        Bytes marker = markers.markerOf(key);
        return whenPrepared(key, () -> store.async().getAll(List.of(marker, map.storeKey(key))))
                .thenCompose(before -> before.values().containsKey(marker)
                        ? store.async().delete(marker).thenApply(any -> before)
                        : completedFuture(before))
                .thenCompose(before -> putAsync(key, value, before));
    }

    private CompletableFuture<?> putAsync(String key, Bytes value, MultiGetResult before) {
        Bytes old = valueIn(before, key);
        boolean state = memory.keeps(old);
        Bytes marked = state ? asState(value) : value;
        return memory.writeIfRoomAsync(key, marked, old, () -> map.async().put(key, marked))
                .handle((written, failure) -> {
                    boolean stored = count(failure == null ? written.isPresent() : refused(failure));
                    if (state && failure != null && FullNode.isRefusal(Futures.cause(failure))) {
                        stateRefused.log(Futures.cause(failure));
                        return Optional.<VersionedValue>empty();
                    }
                    return Optional.ofNullable(stored ? null : before.values().get(map.storeKey(key)));
                })
                .thenCompose(outdated -> outdated.isEmpty()
                        ? completedFuture(true)
                        : store.async()
                                .delete(
                                        map.storeKey(key),
                                        Condition.versionIs(outdated.get().version()))
                                .thenApply(any -> true));
    }

    private @Nullable Bytes valueIn(MultiGetResult read, String key) {
        VersionedValue found = read.values().get(map.storeKey(key));
        return found == null ? null : found.value();
    }

    /** Marks a value as state, unless the cluster may have a node of release 0.1.0, which cannot read the mark. */
    private Bytes asState(Bytes value) {
        boolean tooOld = NodeInternals.find(node)
                .filter(it -> it.isActive(ClusterFeature.SERVICE_COMMANDS) && !it.isActive(ClusterFeature.HIDDEN_KEYS))
                .isPresent();
        return tooOld ? value : NullableCodec.asState(value);
    }

    /**
     * Stores a value as state if the entry still has the given version.
     *
     * @throws OverloadedException if there is no memory for the value. The write is not skipped silently, because the
     *     caller relies on the value being stored.
     */
    boolean replace(String key, long version, Bytes value) {
        Bytes state = asState(value);
        return memory.writeIfRoom(key, state, null, () -> map.compareAndSet(key, version, state))
                        .orElseThrow(this::noRoom)
                && count(true);
    }

    private OverloadedException noRoom() {
        counters.skippedPuts.increment();
        return new OverloadedException(
                "The cache " + name + " has no room for the value. Raise the cache's limit in bytes, or add memory"
                        + " to the cluster.",
                Duration.ofSeconds(1));
    }

    void close(long deadlineNanos) {
        stale.finish(deadlineNanos - System.nanoTime());
        memory.close();
    }

    boolean remove(String key) {
        prepare(key);
        markers.cancel(key);
        return map.remove(key);
    }

    @Override
    public CompletableFuture<?> removeAsync(String key) {
        return markers.cancelAsync(key).thenCompose(any -> map.async().remove(key));
    }

    void clear() {
        markers.cancelAll();
        map.clear();
    }

    @Override
    public CompletableFuture<?> clearAsync() {
        return markers.cancelAllAsync().thenCompose(any -> map.async().clear());
    }

    /**
     * Returns the cached value of a key, and calls the loader if the key has no readable value.
     *
     * <p>The loaded value is cached only if there is enough memory and the key was not changed or evicted during the
     * load. If another caller has stored a value in the meantime, this method returns that value instead.
     */
    Optional<Object> load(String key, Supplier<Optional<Object>> loader) {
        Found before = read(key);
        if (before.value != null) {
            return before.value;
        }
        Optional<Marker> marker = Optional.empty();
        try {
            marker = memory.room().hasRoom() ? Optional.of(markers.begin(key, Bytes.empty())) : marker;
        } catch (OverloadedException e) {
            memory.refused(e);
        }
        if (marker.isEmpty()) {
            count(false);
            return loader.get();
        }
        Optional<Object> value;
        boolean stored = false;
        try {
            value = loader.get();
            Bytes encoded = encode(value.orElse(null));
            try {
                Marker begun = marker.get();
                stored = countCommit(
                        memory.writeIfRoom(key, encoded, null, () -> storeLoaded(key, begun, before.version, encoded)));
            } catch (OverloadedException e) {
                stored = count(refused(e));
            }
        } finally {
            if (!stored) {
                abort(marker.get());
            }
        }
        return stored ? value : Objects.requireNonNullElse(read(key).value, value);
    }

    /** The non-blocking form of {@link #load}. */
    CompletableFuture<Optional<Object>> loadAsync(String key, Supplier<CompletableFuture<Optional<Object>>> loader) {
        return readAsync(key).thenCompose(before -> {
            if (before.value != null) {
                return completedFuture(before.value);
            }
            return beginAsync(key).thenCompose(marker -> {
                if (marker.isEmpty()) {
                    count(false);
                    return loader.get();
                }
                return spans.continueAfter(completedFuture(key))
                        .thenCompose(any -> loader.get())
                        .thenCompose(value -> commitAsync(key, marker.get(), before.version, value))
                        .exceptionallyCompose(failure -> markers.abortAsync(marker.get())
                                .thenCompose(any -> CompletableFuture.failedFuture(failure)));
            });
        });
    }

    private CompletableFuture<Optional<Marker>> beginAsync(String key) {
        if (!memory.room().hasRoom()) {
            return completedFuture(Optional.empty());
        }
        return markers.beginAsync(key, Bytes.empty()).thenApply(Optional::of).exceptionally(failure -> {
            refused(failure);
            return Optional.empty();
        });
    }

    private CompletableFuture<Optional<Object>> commitAsync(
            String key, Marker marker, long version, Optional<Object> value) {
        Bytes encoded = encode(value.orElse(null));
        return memory.writeIfRoomAsync(key, encoded, null, () -> storeLoadedAsync(key, marker, version, encoded))
                .thenApply(this::countCommit)
                .exceptionally(failure -> count(refused(failure)))
                .thenCompose(stored -> stored
                        ? completedFuture(value)
                        : markers.abortAsync(marker)
                                .thenCompose(any -> readAsync(key))
                                .thenApply(found -> Objects.requireNonNullElse(found.value, value)));
    }

    /**
     * Ends a load and tries to store the loaded value. If the load was cancelled or the entry has changed in the
     * meantime, the value is not stored.
     *
     * @param version the version of the entry before the load, or 0 if the entry was absent. An existing entry is
     *     loaded again only if its value cannot be decoded.
     * @return whether the value was stored
     */
    private boolean storeLoaded(String key, Marker marker, long version, Bytes value) {
        return endBatch(store.execute(ending(key, marker, version, value)));
    }

    private CompletableFuture<Boolean> storeLoadedAsync(String key, Marker marker, long version, Bytes value) {
        return store.async().execute(ending(key, marker, version, value)).thenApply(this::endBatch);
    }

    /**
     * Ends a load without storing a value, and deletes the marker key that registered the load. If the deletion fails,
     * the marker does no harm and expires later.
     */
    private void abort(Marker marker) {
        try (InterruptFlag _ = InterruptFlag.aside()) {
            markers.abort(marker);
        } catch (ElastickvException e) {
            LOG.debug("A load marker of " + map.name() + " could not be deleted. The marker will expire.", e);
        }
    }

    private Batch ending(String key, Marker marker, long version, Bytes value) {
        Condition asRead = version == 0 ? Condition.absent() : Condition.versionIs(version);
        return Batch.builder()
                .require(marker.key(), marker.unchanged())
                .put(
                        map.storeKey(key),
                        value,
                        PutOptions.defaults().when(asRead).expiry(settings.expiry()))
                .delete(marker.key())
                .build();
    }

    private boolean endBatch(BatchResult ended) {
        memory.writtenByBatch();
        return ended.applied() && ended.results().get(0).applied();
    }

    /** Returns whether values are stored at present, as opposed to being skipped for lack of memory. */
    boolean hasRoom() {
        return memory.room().hasRoom();
    }

    /**
     * Handles a failed write. If the cluster only lacked capacity for the write, this method returns false. Any other
     * failure is thrown.
     */
    private boolean refused(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof OverloadedException overloaded) {
            memory.refused(overloaded);
            return false;
        }
        throw new CompletionException(cause);
    }

    /**
     * Counts an attempt to cache a loaded value, and returns whether the value was stored. The argument is one of:
     *
     * <ul>
     *   <li>true if the value was stored, which counts as a put;
     *   <li>empty if there was no memory for the value, which counts as a skipped put;
     *   <li>false if the load was cancelled, which is not counted.
     * </ul>
     */
    private boolean countCommit(Optional<Boolean> committed) {
        return committed.isEmpty() ? count(false) : committed.get() && count(true);
    }

    private boolean count(boolean stored) {
        (stored ? counters.puts : counters.skippedPuts).increment();
        return stored;
    }
}
