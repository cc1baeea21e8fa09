package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Versioned;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.PendingLoads;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.cache.CacheException;
import javax.cache.configuration.Configuration;
import javax.cache.event.EventType;
import javax.cache.expiry.Duration;
import org.jspecify.annotations.Nullable;

/** Reads and writes the entries of a cache in the cache's map. */
final class EntryStore<K, V> {
    private static final java.time.Duration PATIENCE = java.time.Duration.ofSeconds(Calls.PATIENCE_SECONDS);
    private static final java.time.Duration PROBE_TIMEOUT = java.time.Duration.ofSeconds(1);

    private static final java.time.Duration CLOSE_WAIT = java.time.Duration.ofSeconds(10);

    final DistributedMap<Bytes, Bytes> map;
    final long origin = new SecureRandom().nextLong();
    final PendingLoads<Bytes> loads;
    final FailedChanges failures;
    private final ElastickvNode node;
    private final Class<K> keyType;
    private final Class<V> valueType;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final String name;
    private final CachePolicies policies;
    private final boolean hasExpiryPolicy;
    private volatile CacheLimits limits;

    /** Guarded by this object's monitor. */
    private boolean alwaysEvictable;

    /** The starter's properties from which the limits were built. */
    private volatile Properties lookedUp;

    /** The keys whose current transaction must store no value. The transaction's caller holds the key's lock. */
    private final Set<Bytes> withoutRoom = ConcurrentHashMap.newKeySet();

    EntryStore(NodeCacheManager manager, String name, Configuration<K, V> settings, boolean hasExpiryPolicy) {
        node = manager.node();
        map = manager.mapOf(name);
        loads = manager.loadsOf(map);
        this.name = name;
        this.hasExpiryPolicy = hasExpiryPolicy;
        policies = manager.policies;
        lookedUp = policies.lookUp(name, false);
        limits = new CacheLimits(node, map.name(), policies.settingsOf(name, lookedUp), hasExpiryPolicy);
        failures = new FailedChanges(node, map, loads, stored -> limits.keeps(stored));
        keyType = settings.getKeyType();
        valueType = settings.getValueType();
        if (settings instanceof CodecConfiguration<K, V> coded) {
            keys = coded.keys();
            values = coded.values();
        } else {
            keys = new SerialCodec<>(keyType, manager.getClassLoader());
            values = new SerialCodec<>(valueType, manager.getClassLoader());
        }
    }

    /** Follows a change of the properties that apply to this cache. May wait for the cluster once. */
    @SuppressWarnings("ReferenceEquality") // The lookup returns the same object until the properties change.
    private void updateLimits() {
        if (policies.lookUp(name, true) != lookedUp) {
            synchronized (this) {
                Properties latest = policies.lookUp(name, false);
                if (latest != lookedUp) {
                    limits.eviction.close();
                    limits = new CacheLimits(node, map.name(), policies.settingsOf(name, latest), hasExpiryPolicy);
                    if (alwaysEvictable) {
                        limits.eviction.alwaysGiveWay();
                    }
                    lookedUp = latest;
                }
            }
        }
    }

    /** Encodes a key. Every operation on a key starts here, so this method also brings the limits up to date. */
    Bytes encodeKey(K key) {
        updateLimits();
        Function<Object, Bytes> encoder = part -> keys.encodeKey(keyType.cast(part));
        boolean ofHibernate = HibernateKeys.isKey(requireNonNull(key, "key")) && keyType.isAssignableFrom(String.class);
        return encoder.apply(ofHibernate ? HibernateKeys.portable(key, encoder) : key);
    }

    Bytes encodeValue(V value) {
        return values.encode(valueType.cast(requireNonNull(value, "value")));
    }

    K key(Bytes key) {
        return decode(keys, key);
    }

    V value(Bytes stored) {
        return decodeValue(Envelope.decode(stored).value());
    }

    V decodeValue(Bytes value) {
        return decode(values, value);
    }

    @Nullable
    Versioned<Bytes> read(Bytes key) {
        failures.prepare(map.storeKey(key));
        Versioned<Bytes> found = Calls.get(() -> map.getVersioned(key)).orElse(null);
        boolean readAgain =
                Calls.get(() -> limits.used(map.storeKey(key), found).join());
        return readAgain ? Calls.get(() -> map.getVersioned(key)).orElse(null) : found;
    }

    /** Records that a committed operation has read an entry and left it unchanged. */
    void wasRead(Bytes key, Versioned<Bytes> found) {
        Calls.run(() -> limits.used(map.storeKey(key), found).join());
    }

    boolean contains(K key) {
        Bytes at = encodeKey(key);
        failures.prepare(map.storeKey(at));
        return Calls.get(() -> map.containsKey(at));
    }

    /** Makes all entries, old and new, evictable whatever the setting says. Neither blocks nor throws. */
    synchronized void alwaysGiveWay() {
        alwaysEvictable = true;
        limits.eviction.alwaysGiveWay();
    }

    /** Returns whether a plain put over the given entry, or over none, stores state. */
    boolean keeps(@Nullable Versioned<Bytes> found) {
        return limits.keeps(found == null ? null : found.value());
    }

    /** Lets the node find out which release has stored the entries, before the caller removes them. */
    void awaitRule() {
        Calls.run(limits.eviction::awaitRule);
    }

    void close() {
        failures.stale.finish(CLOSE_WAIT.toNanos());
        limits.eviction.close();
    }

    Bytes wrap(EventType type, Bytes value) {
        return wrap(type, value, false);
    }

    Bytes wrap(EventType type, Bytes value, boolean state) {
        int mark = state ? CacheEntryKind.JCACHE_STATE : CacheEntryKind.JCACHE_COPY;
        return new Envelope(type, mark, (int) origin, value.length() == 0 ? 0 : limits.deadlineMillis(), value)
                .encode();
    }

    /** Runs a transaction that stores at most a copy. */
    <R> R transact(
            Bytes key,
            @Nullable Bytes value,
            @Nullable CacheLoad load,
            boolean mayBeSlow,
            BiFunction<Transaction, @Nullable Versioned<Bytes>, R> body) {
        return transact(key, value, CacheEntryKind.COPY, load, mayBeSlow, body);
    }

    /**
     * Runs a transaction on one entry. The body receives the entry, or null if the entry is absent.
     *
     * @param value the value that the body is expected to write, or null. If the value does not fit, the body runs with
     *     {@link #hasRoom} being false.
     * @param load the load whose marker the body reads, or null
     * @param mayBeSlow whether the body may call the application's entry processor, which can take longer than the
     *     store's timeout
     */
    <R> R transact(
            Bytes key,
            @Nullable Bytes value,
            CacheEntryKind kind,
            @Nullable CacheLoad load,
            boolean mayBeSlow,
            BiFunction<Transaction, @Nullable Versioned<Bytes>, R> body) {
        Bytes at = map.storeKey(key);
        failures.prepare(at);
        List<Bytes> declared = load == null ? List.of(at) : List.of(at, loads.markerOf(key));
        Function<Transaction, R> onEntry = transaction -> body.apply(
                transaction,
                transaction
                        .getVersioned(at)
                        .map(found -> new Versioned<>(found.value(), found.version(), found.expiresAt()))
                        .orElse(null));
        Supplier<R> attempt = () -> mayBeSlow
                ? node.store().withTimeout(PATIENCE).transact(declared, onEntry)
                : transactPatiently(declared, onEntry);
        if (value == null) {
            return Calls.get(attempt);
        }
        return Calls.get(() -> limits.writeIfRoom(at, value, kind, attempt).orElseGet(() -> {
            withoutRoom.add(key);
            try {
                return attempt.get();
            } finally {
                withoutRoom.remove(key);
            }
        }));
    }

    boolean hasRoom(Bytes key) {
        return !withoutRoom.contains(key);
    }

    OverloadedException noRoom() {
        return limits.noRoom();
    }

    /** Removes an entry without an event, and cancels the key's cache loads. */
    void discard(Transaction transaction, Bytes key) {
        transaction.delete(loads.markerOf(key));
        transaction.delete(map.storeKey(key));
    }

    /**
     * Runs a transaction that may have to wait for slow entry processors. If the shard is unavailable, the transaction
     * fails after the store's normal timeout. If the shard still answers, the transaction gets more time.
     */
    private <R> R transactPatiently(List<Bytes> declared, Function<Transaction, R> body) {
        long startNanos = System.nanoTime();
        try {
            return node.store().transact(declared, body);
        } catch (OverloadedException | UnavailableException notApplied) {
            java.time.Duration left = PATIENCE.minusNanos(System.nanoTime() - startNanos);
            if (left.compareTo(PROBE_TIMEOUT) < 0 || !isReadable(declared.get(0))) {
                throw notApplied;
            }
            return node.store().withTimeout(left).transact(declared, body);
        }
    }

    private boolean isReadable(Bytes storeKey) {
        try {
            node.store().withTimeout(PROBE_TIMEOUT).metadata(storeKey);
            return true;
        } catch (ElastickvException e) {
            return false;
        }
    }

    /**
     * Writes an entry.
     *
     * @param life the time to live, or null to keep the current expiry
     * @param cancelsLoads whether to cancel the key's running cache loads, so that they cannot overwrite this value.
     *     Pass true for a value from the application, and false for a value from the cache loader.
     */
    void write(Transaction transaction, Bytes key, Bytes stored, @Nullable Duration life, boolean cancelsLoads) {
        Expiry ofPolicy = life == null ? Expiry.keep() : expiry(life);
        transaction.put(map.storeKey(key), stored, Objects.requireNonNullElse(limits.expiry, ofPolicy));
        if (cancelsLoads) {
            transaction.delete(loads.markerOf(key));
        }
    }

    /**
     * Removes an entry if it exists, and cancels the key's cache loads that are in progress.
     *
     * <p>Cache listeners must be notified when an entry is removed, but not when the cache is cleared. The events come
     * from a watch on the cache's map, which reports both cases as a plain deletion. To tell the cases apart, a removal
     * first writes a special last value (a tombstone) that contains {@code reason}. Only watches see the tombstone.
     */
    void remove(Transaction transaction, Bytes key, boolean exists, EventType reason) {
        transaction.delete(loads.markerOf(key));
        if (exists) {
            transaction.deleteWithTombstone(map.storeKey(key), wrap(reason, Bytes.empty()));
        }
    }

    /**
     * Removes outdated entries from the cache after the node has rejected their new values. The application's
     * {@code CacheWriter} has already stored the new values in the external system, so the cached values are wrong.
     *
     * <p>This method acts only if {@code failure} shows that the node refused the new values because of overload. The
     * cache then still holds the old values, so this method removes the keys in {@code stale}. Listeners receive no
     * event for these removals.
     */
    void discardIfRefused(Collection<Bytes> stale, CacheException failure) {
        try {
            if (failure.getCause() instanceof OverloadedException) {
                node.store().deleteAll(stale.stream().map(loads::markerOf).toList());
                map.removeAll(stale);
            }
        } catch (ElastickvException e) {
            failure.addSuppressed(e);
        }
    }

    /** Sets the expiry of an entry that the transaction has accessed. */
    void touch(Transaction transaction, Bytes key, Duration life) {
        if (life.isZero()) {
            remove(transaction, key, true, EventType.EXPIRED);
        } else {
            transaction.expire(map.storeKey(key), expiry(life));
        }
    }

    /**
     * Sets the expiry of an entry that was just accessed. If the entry no longer has the given version, this method
     * does nothing. In that case, a later write has already set a new expiry.
     */
    void touch(Bytes key, long version, Duration life) {
        Bytes at = map.storeKey(key);
        Batch.Builder batch = Batch.builder().require(at, Condition.versionIs(version));
        if (life.isZero()) {
            batch.delete(loads.markerOf(key))
                    .put(at, wrap(EventType.EXPIRED, Bytes.empty()))
                    .delete(at);
        } else {
            batch.expire(at, expiry(life));
        }
        Calls.run(() -> node.store().execute(batch.build()));
    }

    private static Expiry expiry(Duration life) {
        long millis = life.isEternal() ? Long.MAX_VALUE : life.getTimeUnit().toMillis(life.getDurationAmount());
        return millis == Long.MAX_VALUE ? Expiry.never() : Expiry.after(java.time.Duration.ofMillis(millis));
    }

    private <T> T decode(Codec<T> codec, Bytes bytes) {
        try {
            return codec.decode(bytes);
        } catch (CacheException e) {
            throw e;
        } catch (RuntimeException e) {
            // The cause is left out because a parser's message may quote the stored data.
            throw new CacheException("A key or value in the map " + map.name() + " cannot be read as "
                    + codec.typeName() + ". Check that all nodes use the same codecs. The codec threw "
                    + e.getClass().getName());
        }
    }
}
