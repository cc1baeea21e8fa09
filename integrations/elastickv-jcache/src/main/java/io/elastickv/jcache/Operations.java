package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Versioned;
import io.elastickv.jcache.Draft.Intent;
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
 * Runs an operation on one key: reads it, lets the operation decide on a {@link Draft}, and writes that if the key is
 * unchanged. If another node was faster, it begins again. Expiry, events and statistics follow from what was written.
 */
final class Operations<K, V> {
    enum Mode {
        /** Counts as a hit or a miss. */
        READING,
        /** Counts as neither. */
        BLIND,
        /** Counts as neither, and the caller deals with the writer. */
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
    /** Reads without a lock and without the loader. */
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
    /** Counts an entry that a scan has brought as an access. */
    void visited(Bytes key) {
        statistics.read(true, System.nanoTime());
        Duration life = ask(policy::getExpiryForAccess);
        if (life != null) {
            Optional.ofNullable(store.read(key)).ifPresent(found -> store.touch(key, found.version(), life));
        }
    }

    <R> R run(K key, Mode mode, Function<Draft<K, V>, R> operation) {
        long startNanos = System.nanoTime();
        Bytes at = store.encodeKey(key);
        try (var held = locks.lock(List.of(at))) {
            for (int attempt = 0; ; attempt++) {
                Versioned<Bytes> found = store.read(at);
                if (mode == Mode.READING && attempt == 0) {
                    statistics.read(found != null, startNanos);
                }
                Draft<K, V> draft = new Draft<>(key, found, store, backend);
                R result = operation.apply(draft);
                Intent intent = draft.intent();
                // Encoded first, so that the writer is not given what the codec refuses.
                Bytes value = intent == Intent.SET || intent == Intent.LOAD
                        ? store.encodeValue(requireNonNull(draft.getValue()))
                        : Bytes.empty();
                boolean written = mode != Mode.BULK && writeThrough(draft);
                if (commit(at, found, intent, value, startNanos)) {
                    return result;
                }
                if (written) {
                    // The backend has it, so it stands. Under the cluster's lock only expiry or a clear came between.
                    while (!commit(at, store.read(at), intent, value, startNanos)) {
                        backOff(attempt++, startNanos);
                    }
                    return result;
                }
                backOff(attempt, startNanos);
            }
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

    private boolean commit(Bytes key, @Nullable Versioned<Bytes> found, Intent intent, Bytes value, long startNanos) {
        if (intent == Intent.SET || intent == Intent.LOAD) {
            return put(key, found, intent, value, startNanos);
        }
        if (found != null && intent == Intent.ACCESS) {
            touch(key, found);
        } else if (found != null && intent == Intent.REMOVE) {
            if (!store.remove(key, found.version(), EventType.REMOVED)) {
                return false;
            }
            statistics.removed(startNanos);
            tell(EventType.REMOVED, key, found.value(), found.value());
        }
        return true;
    }

    private boolean put(Bytes key, @Nullable Versioned<Bytes> found, Intent intent, Bytes value, long startNanos) {
        Duration life = ask(found == null ? policy::getExpiryForCreation : policy::getExpiryForUpdate);
        if (life != null && life.isZero()) {
            return found == null || store.remove(key, found.version(), EventType.EXPIRED);
        }
        EventType type = found == null ? EventType.CREATED : EventType.UPDATED;
        Bytes stored = store.wrap(type, value);
        if (!store.write(key, found == null ? 0 : found.version(), stored, life)) {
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
            LOG.warn("The expiry policy of {} has failed, so the expiry stays as it is", store.map.name(), e);
            return null;
        }
    }

    private void backOff(int attempt, long startNanos) {
        if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(Calls.PATIENCE_SECONDS)) {
            throw new CacheException(store.map.name() + ": others kept changing a key");
        }
        LockSupport.parkNanos(
                ThreadLocalRandom.current().nextLong(FIRST_BACK_OFF_NANOS << Math.min(attempt, MAX_DOUBLINGS)));
    }
}
