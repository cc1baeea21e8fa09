package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Versioned;
import io.elastickv.jcache.Draft.Intent;
import io.elastickv.jcache.PendingLoads.Load;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.cache.CacheException;
import javax.cache.event.EventType;
import javax.cache.expiry.Duration;
import javax.cache.expiry.ExpiryPolicy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs operations on a single key. An attempt reads the entry, lets the operation change a {@link Draft}, and writes
 * the draft if the entry is unchanged. If another node changed the entry first, the operation runs again. The expiry,
 * the events and the statistics are derived from the change that was written.
 */
final class Operations<K, V> {
    enum Mode {
        /** The operation counts as a hit or a miss. */
        READING,
        /** The operation counts as neither a hit nor a miss. */
        BLIND,
        /** Like {@link #BLIND}, but the caller has already called the cache writer. */
        BULK
    }

    private static final Logger LOG = LoggerFactory.getLogger(Operations.class);
    private static final long FIRST_BACK_OFF_NANOS = 250_000;
    private static final int MAX_DOUBLINGS = 6;

    private final EntryStore<K, V> store;
    private final Backend<K, V> backend;
    private final KeyLocks locks;
    private final ExpiryPolicy policy;
    private final Statistics statistics;
    private final Collection<Subscription<K, V>> listeners;

    Operations(
            EntryStore<K, V> store,
            Backend<K, V> backend,
            KeyLocks locks,
            ExpiryPolicy policy,
            Statistics statistics,
            Collection<Subscription<K, V>> listeners) {
        this.store = store;
        this.backend = backend;
        this.locks = locks;
        this.policy = policy;
        this.statistics = statistics;
        this.listeners = listeners;
    }
    /** Returns the cached value without locking the key or calling the loader. */
    @Nullable
    V read(Bytes key) {
        long startNanos = System.nanoTime();
        Versioned<Bytes> found = store.read(key);
        statistics.read(found != null, startNanos);
        if (found == null) {
            return null;
        }
        touch(key, found);
        return store.value(found.value());
    }
    /** Records an access to an entry that an iterator has returned. */
    void visited(Bytes key) {
        statistics.read(true, System.nanoTime());
        Duration life = ask(policy::getExpiryForAccess);
        if (life != null) {
            Optional.ofNullable(store.read(key)).ifPresent(found -> store.touch(key, found.version(), life));
        }
    }

    <R> R run(K key, Mode mode, Function<Draft<K, V>, R> operation) {
        return run(key, mode, false, operation);
    }

    /** Runs an operation that may obtain the value of an absent entry from a loader or another external source. */
    <R> R runLoading(K key, Mode mode, Function<Draft<K, V>, R> operation) {
        return run(key, mode, true, operation);
    }

    private <R> R run(K key, Mode mode, boolean mayLoad, Function<Draft<K, V>, R> operation) {
        long startNanos = System.nanoTime();
        Bytes at = store.encodeKey(key);
        try (var held = locks.lock(List.of(at))) {
            for (int attempt = 0; ; attempt++) {
                Versioned<Bytes> found = store.read(at);
                if (mode == Mode.READING && attempt == 0) {
                    statistics.read(found != null, startNanos);
                }
                try (Load load = mayLoad && found == null ? store.loads.begin(at, false) : null) {
                    Draft<K, V> draft = new Draft<>(key, found, store, backend);
                    R result = operation.apply(draft);
                    if (finish(at, found, draft, mode, load, startNanos)) {
                        return result;
                    }
                }
                backOff(attempt, startNanos);
            }
        }
    }

    /**
     * Stores one of the values that the cache loader returned when it loaded several keys at once. The value is not
     * stored if the key was written or removed during the load, which cancels the load of that key. The parameter
     * {@code load} detects such a cancellation. It is null if the loader returned a key that was not requested.
     */
    void storeLoaded(Bytes key, V value, boolean replace, @Nullable Load load) {
        long startNanos = System.nanoTime();
        Bytes encoded = store.encodeValue(value);
        try (var held = locks.lock(List.of(key))) {
            for (int attempt = 0; ; attempt++) {
                Versioned<Bytes> found = store.read(key);
                if ((found != null && !replace)
                        || put(key, found, Intent.LOAD, encoded, load, startNanos)
                        || (load != null && load.isCancelled())) {
                    return;
                }
                backOff(attempt, startNanos);
            }
        }
    }

    /**
     * Passes the change in {@code draft} to the cache writer and stores the change in the cache. Returns false if a
     * concurrent write interfered and the operation must run again.
     */
    private boolean finish(
            Bytes key,
            @Nullable Versioned<Bytes> found,
            Draft<K, V> draft,
            Mode mode,
            @Nullable Load load,
            long startNanos) {
        Intent intent = draft.intent();
        // Encoding comes first, so that the cache writer never receives a value that the codec rejects.
        Bytes value = intent == Intent.SET || intent == Intent.LOAD
                ? store.encodeValue(requireNonNull(draft.getValue()))
                : Bytes.empty();
        if (load != null && intent == Intent.SET) {
            load.checkRegistered();
        }
        if (mode == Mode.BULK || !writeThrough(draft)) {
            // A value from the cache loader is not stored if its load was cancelled, for example because the key was
            // removed during the load. A cancellation shows here as a failed commit after which the key is still
            // absent. The operation then returns the loaded value without caching it. It does not load again, because
            // every retry could be cancelled too.
            return commit(key, found, intent, value, load, startNanos)
                    || (intent == Intent.LOAD && !store.contains(draft.getKey()));
        }
        // The cache writer has already stored the change in the external system, so retry until the cache has the
        // change too. This thread holds the key's lock, so an attempt can conflict only with the expiry of the entry or
        // with a clearing of the cache.
        try {
            for (int attempt = 0;
                    !commit(key, attempt == 0 ? found : store.read(key), intent, value, null, startNanos);
                    attempt++) {
                backOff(attempt, startNanos);
            }
            return true;
        } catch (CacheException e) {
            store.discardIfRefused(List.of(key), e);
            throw e;
        }
    }

    KeyLocks.Held lock(Collection<? extends K> keys) {
        return locks.lock(keys.stream().map(store::encodeKey).toList());
    }

    void close() {
        Calls.close(policy);
    }

    private boolean writeThrough(Draft<K, V> draft) {
        switch (draft.intent()) {
            case SET ->
                backend.write(
                        writer -> writer.write(new CacheEntry<>(draft.getKey(), requireNonNull(draft.getValue()))));
            case REMOVE -> backend.write(writer -> writer.delete(draft.getKey()));
            default -> {
                return false;
            }
        }
        return backend.writesThrough();
    }

    private boolean commit(
            Bytes key,
            @Nullable Versioned<Bytes> found,
            Intent intent,
            Bytes value,
            @Nullable Load load,
            long startNanos) {
        if (intent == Intent.SET || intent == Intent.LOAD) {
            return put(key, found, intent, value, load, startNanos);
        }
        if (found == null) {
            return intent != Intent.REMOVE || store.remove(key, 0, EventType.REMOVED);
        }
        if (intent == Intent.ACCESS) {
            touch(key, found);
        } else if (intent == Intent.REMOVE) {
            if (!store.remove(key, found.version(), EventType.REMOVED)) {
                return false;
            }
            statistics.removed(startNanos);
            tell(EventType.REMOVED, key, found.value(), found.value());
        }
        return true;
    }

    private boolean put(
            Bytes key,
            @Nullable Versioned<Bytes> found,
            Intent intent,
            Bytes value,
            @Nullable Load load,
            long startNanos) {
        long version = found == null ? 0 : found.version();
        Duration life = ask(found == null ? policy::getExpiryForCreation : policy::getExpiryForUpdate);
        if (life != null && life.isZero()) {
            return (found == null && intent == Intent.LOAD) || store.remove(key, version, EventType.EXPIRED);
        }
        EventType type = found == null ? EventType.CREATED : EventType.UPDATED;
        Bytes stored = store.wrap(type, value);
        if (!store.write(key, version, stored, life, load, intent == Intent.SET)) {
            return false;
        }
        if (intent == Intent.SET) {
            statistics.put(startNanos);
        }
        tell(type, key, stored, found == null ? null : found.value());
        return true;
    }

    private void touch(Bytes key, Versioned<Bytes> found) {
        Duration life = ask(policy::getExpiryForAccess);
        if (life != null) {
            store.touch(key, found.version(), life);
        }
    }

    private void tell(EventType type, Bytes key, Bytes value, @Nullable Bytes old) {
        Subscription.despiteListeners(listeners, listener -> listener.changedHere(type, key, value, old));
    }

    private @Nullable Duration ask(Supplier<Duration> question) {
        try {
            return question.get();
        } catch (RuntimeException e) {
            LOG.warn(
                    "The expiry policy of {} threw an exception. The expiry of the entry is left unchanged.",
                    store.map.name(),
                    e);
            return null;
        }
    }

    private void backOff(int attempt, long startNanos) {
        if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(Calls.PATIENCE_SECONDS)) {
            throw new CacheException("An operation on " + store.map.name() + " was abandoned after "
                    + Calls.PATIENCE_SECONDS + " s because other nodes kept changing its key. Try again later.");
        }
        LockSupport.parkNanos(
                ThreadLocalRandom.current().nextLong(FIRST_BACK_OFF_NANOS << Math.min(attempt, MAX_DOUBLINGS)));
    }
}
