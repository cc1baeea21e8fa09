package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import io.elastickv.api.Versioned;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.jcache.Draft.Intent;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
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
 * Runs cache operations on a single key as transactions of the store. An operation records the change that it wants to
 * make in a {@link Draft}, which is a working copy of the entry. The entry's expiry, the listener events and the
 * statistics are derived from the change that is finally committed.
 *
 * <p>Cache loaders and cache writers may be slow and have side effects, so they never run inside a transaction. An
 * operation that may call application code therefore has two steps. First, the operation runs outside any transaction.
 * Second, a transaction stores the result, provided that the entry has not changed in between.
 *
 * <p>A JCache entry processor first runs outside any transaction. A transaction then stores the result. If another node
 * has changed the entry in between, the processor runs again, this time inside the transaction. If that transaction
 * conflicts repeatedly, the store locks the entry's key.
 */
final class Operations<K, V> {
    enum Mode {
        /** The operation counts as a hit or a miss. Its result depends on the entry, so it stores state. */
        READING,
        /** The operation counts as a hit or a miss, and fills a missing entry with a copy. */
        FILLING,
        /** The operation counts as neither a hit nor a miss. */
        BLIND,
        /**
         * The operation is part of {@code putAll} or {@code removeAll}, which has already called the cache writer. The
         * operation counts as neither a hit nor a miss.
         */
        BULK;

        CacheEntryKind stores() {
            return this == READING ? CacheEntryKind.STATE : CacheEntryKind.COPY;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

    /**
     * The change that one attempt of an operation wants to make. If the change stores no value, {@code value} is empty.
     */
    private record Change(Intent intent, Bytes value, Mode mode) {
        CacheEntryKind kind() {
            return intent == Intent.SET ? mode.stores() : CacheEntryKind.COPY;
        }

        @Nullable
        Bytes written() {
            return intent == Intent.SET || intent == Intent.LOAD ? value : null;
        }
    }

    /** The result of an operation, and the statistics and events to report once its transaction has committed. */
    private record Outcome<R>(R result, Runnable report) {}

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
        Versioned<Bytes> found = readStored(key);
        return found == null ? null : store.value(found.value());
    }

    /** Like {@link #read}, without decoding the entry. */
    @Nullable
    Versioned<Bytes> readStored(Bytes key) {
        long startNanos = System.nanoTime();
        Versioned<Bytes> found = store.read(key);
        statistics.read(found != null, startNanos);
        if (found != null) {
            touch(key, found);
        }
        return found;
    }

    /** Records an access to an entry that an iterator has returned. */
    void visited(Bytes key) {
        statistics.read(true, System.nanoTime());
        Duration life = ask(policy::getExpiryForAccess);
        if (life != null) {
            Optional.ofNullable(store.read(key)).ifPresent(found -> store.touch(key, found.version(), life));
        }
    }

    /**
     * Runs an operation that neither loads a value nor calls an entry processor, and sets no value but the given one.
     */
    <R> R run(K key, @Nullable V value, Mode mode, Function<Draft<K, V>, R> operation) {
        if (mode != Mode.BULK && backend.writesThrough()) {
            return runOutside(key, mode, false, operation);
        }
        long startNanos = System.nanoTime();
        Bytes at = store.encodeKey(key);
        Bytes encoded = value == null ? null : store.encodeValue(value);
        try (var held = locks.lock(List.of(at))) {
            return finish(store.transact(at, encoded, mode.stores(), null, false, (transaction, found) -> {
                Draft<K, V> draft = new Draft<>(key, found, store, backend);
                R result = operation.apply(draft);
                Change change = draft.intent() == Intent.SET
                        ? new Change(Intent.SET, requireNonNull(encoded), mode)
                        : changeOf(draft, mode);
                Runnable report = apply(transaction, at, found, change, null, startNanos);
                return new Outcome<>(result, () -> {
                    countRead(mode, found, startNanos);
                    if (found != null && (change.intent == Intent.NONE || change.intent == Intent.ACCESS)) {
                        store.wasRead(at, found);
                    }
                    report.run();
                });
            }));
        }
    }

    /**
     * Stores a value if a condition holds in the same transaction, and returns whether it held. The cache writer is not
     * called.
     */
    boolean putIf(Bytes at, Bytes value, BiPredicate<Transaction, @Nullable Versioned<Bytes>> condition) {
        long startNanos = System.nanoTime();
        Change change = new Change(Intent.SET, value, Mode.BLIND);
        try (var held = locks.lock(List.of(at))) {
            return finish(store.transact(
                    at,
                    change.value,
                    null,
                    false,
                    (transaction, found) -> condition.test(transaction, found)
                            ? new Outcome<>(true, apply(transaction, at, found, change, null, startNanos))
                            : new Outcome<>(false, Operations::reportNothing)));
        }
    }

    /** Runs an operation that may obtain the value of an absent entry from a loader or another external source. */
    <R> R runLoading(K key, Mode mode, Function<Draft<K, V>, R> operation) {
        return runOutside(key, mode, true, operation);
    }

    private <R> Outcome<R> runInside(
            Transaction transaction,
            K key,
            Bytes at,
            @Nullable Versioned<Bytes> found,
            Mode mode,
            Function<Draft<K, V>, R> operation,
            long startNanos) {
        Draft<K, V> draft = new Draft<>(key, found, store, backend);
        R result = operation.apply(draft);
        return new Outcome<>(result, apply(transaction, at, found, changeOf(draft, mode), null, startNanos));
    }

    /**
     * Runs an operation outside any transaction, and then stores the result in a transaction.
     *
     * <p>If another writer changes the entry before the result is stored, the result is outdated, and this method
     * repeats the operation. Where possible, the repetition runs directly in the transaction that detected the change.
     * JCache's {@code CacheLoader} and {@code CacheWriter} must never run in a transaction, though. If the repetition
     * might call either of them, this method ends the transaction and starts again from the beginning.
     *
     * <p>A call of the {@code CacheLoader} must be preceded by a commit, and so cannot start inside a transaction. The
     * commit stores a marker key. Concurrent writers delete that key to signal that the loaded value is outdated.
     */
    private <R> R runOutside(K key, Mode mode, boolean mayLoad, Function<Draft<K, V>, R> operation) {
        long startNanos = System.nanoTime();
        Bytes at = store.encodeKey(key);
        try (var held = locks.lock(List.of(at))) {
            Versioned<Bytes> found = store.read(at);
            countRead(mode, found, startNanos);
            while (true) {
                try (CacheLoad load = mayLoad && found == null ? new CacheLoad(store.loads, at, false) : null) {
                    Optional<Outcome<R>> outcome = runAndStore(key, at, found, load, mode, operation, startNanos);
                    if (outcome.isPresent()) {
                        return finish(outcome.get());
                    }
                }
                if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(Calls.PATIENCE_SECONDS)) {
                    throw new CacheException(
                            "An operation on " + store.map.name() + " was abandoned after " + Calls.PATIENCE_SECONDS
                                    + " s because other nodes kept changing its key. Try again later.");
                }
                found = store.read(at);
            }
        }
    }

    /**
     * Runs an operation on the previously read entry {@code found}, and stores the change. If the entry has changed
     * since it was read, the operation runs again, inside the transaction that stores the change.
     *
     * <p>The {@code CacheLoader} and the {@code CacheWriter} must not be called inside a transaction. If a second run
     * of the operation might call either of them, this method skips that run and returns an empty optional. The caller
     * must then read the entry again and retry.
     */
    private <R> Optional<Outcome<R>> runAndStore(
            K key,
            Bytes at,
            @Nullable Versioned<Bytes> found,
            @Nullable CacheLoad load,
            Mode mode,
            Function<Draft<K, V>, R> operation,
            long startNanos) {
        Draft<K, V> draft = new Draft<>(key, found, store, backend);
        R result = operation.apply(draft);
        // Encoding comes first, so that the cache writer never receives a value that the codec rejects.
        Change change = changeOf(draft, mode);
        if (load != null && change.intent == Intent.SET && !(mode == Mode.FILLING && load.foundNodeFull())) {
            load.checkRegistered();
        }
        if (change.intent == Intent.ACCESS) {
            touch(at, requireNonNull(found));
        }
        if (change.intent == Intent.ACCESS || change.intent == Intent.NONE) {
            return Optional.of(new Outcome<>(result, Operations::reportNothing));
        }
        if (writeThrough(draft)) {
            return Optional.of(new Outcome<>(result, storeWritten(at, change, startNanos)));
        }
        return store.transact(at, change.written(), change.kind(), load, true, (transaction, current) -> {
            boolean unchanged =
                    found == null ? current == null : current != null && current.version() == found.version();
            if (unchanged && (load == null || change.intent == Intent.REMOVE || load.isValid(transaction))) {
                return Optional.of(new Outcome<>(result, apply(transaction, at, current, change, load, startNanos)));
            }
            if (unchanged && change.intent == Intent.SET && load != null && load.foundNodeFull()) {
                store.discard(transaction, at);
                return Optional.of(new Outcome<>(result, Operations::reportNothing));
            }
            if (current == null && change.intent == Intent.LOAD) {
                // The load was cancelled. Return the loaded value without caching it. Loading again would not help,
                // because the next load could be cancelled too.
                return Optional.of(new Outcome<>(result, Operations::reportNothing));
            }
            return current == null || backend.writesThrough()
                    ? Optional.empty()
                    : Optional.of(runInside(transaction, key, at, current, mode, operation, startNanos));
        });
    }

    /**
     * Stores a change in the cache after the application's {@code CacheWriter} has made the same change in the external
     * system. This method does not check for concurrent writes, because this thread has held the key's cluster-wide
     * lock from the time it read the entry. Meanwhile, the entry can only have expired or been cleared, and neither
     * event leaves a newer value that could be overwritten.
     */
    private Runnable storeWritten(Bytes key, Change change, long startNanos) {
        try {
            return store.transact(
                    key,
                    change.written(),
                    change.kind(),
                    null,
                    false,
                    (transaction, found) -> apply(transaction, key, found, change, null, startNanos));
        } catch (CacheException e) {
            store.discardIfRefused(List.of(key), e);
            throw e;
        }
    }

    /**
     * Stores one of the values that the cache loader returned for a request with several keys. If the key was written
     * or removed during the load, the loaded value may be outdated and is not stored.
     *
     * <p>The parameter {@code load} detects whether the key was written or removed while the {@code CacheLoader} ran.
     * Such tracking is set up in advance, and only for the requested keys. If the loader returns an additional key on
     * its own initiative, {@code load} is null for that key.
     */
    void storeLoaded(Bytes key, V value, boolean replace, @Nullable CacheLoad load) {
        long startNanos = System.nanoTime();
        Change change = new Change(Intent.LOAD, store.encodeValue(value), Mode.BLIND);
        try (var held = locks.lock(List.of(key))) {
            Runnable report = store.transact(
                    key,
                    change.value,
                    load,
                    false,
                    (transaction, found) -> (found == null || replace) && (load == null || load.isValid(transaction))
                            ? apply(transaction, key, found, change, load, startNanos)
                            : Operations::reportNothing);
            report.run();
        }
    }

    private static void reportNothing() {}

    private void reportNoRoom() {
        throw new FailedChanges.NoRoomException(store.noRoom());
    }

    private static <R> R finish(Outcome<R> outcome) {
        outcome.report.run();
        return outcome.result;
    }

    private void countRead(Mode mode, @Nullable Versioned<Bytes> found, long startNanos) {
        if (mode == Mode.READING || mode == Mode.FILLING) {
            statistics.read(found != null, startNanos);
        }
    }

    private Change changeOf(Draft<K, V> draft, Mode mode) {
        Intent intent = draft.intent();
        boolean storesValue = intent == Intent.SET || intent == Intent.LOAD;
        Bytes value = storesValue ? store.encodeValue(requireNonNull(draft.getValue())) : Bytes.empty();
        return new Change(intent, value, mode);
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

    /** Writes a change to the transaction, and returns the action that reports the change after the commit. */
    private Runnable apply(
            Transaction transaction,
            Bytes key,
            @Nullable Versioned<Bytes> found,
            Change change,
            @Nullable CacheLoad load,
            long startNanos) {
        if (change.intent == Intent.SET || change.intent == Intent.LOAD) {
            return put(transaction, key, found, change, load, startNanos);
        }
        if (change.intent == Intent.ACCESS) {
            Optional.ofNullable(ask(policy::getExpiryForAccess)).ifPresent(life -> store.touch(transaction, key, life));
        } else if (change.intent == Intent.REMOVE) {
            store.remove(transaction, key, found != null, EventType.REMOVED);
            if (found != null) {
                return () -> {
                    statistics.removed(startNanos);
                    tell(EventType.REMOVED, key, found.value(), found.value());
                };
            }
        }
        return Operations::reportNothing;
    }

    private Runnable put(
            Transaction transaction,
            Bytes key,
            @Nullable Versioned<Bytes> found,
            Change change,
            @Nullable CacheLoad load,
            long startNanos) {
        boolean fromApplication = change.intent == Intent.SET;
        Duration life = ask(found == null ? policy::getExpiryForCreation : policy::getExpiryForUpdate);
        if (life != null && life.isZero()) {
            if (found != null || fromApplication) {
                store.remove(transaction, key, found != null, EventType.EXPIRED);
            }
            return Operations::reportNothing;
        }
        boolean state = change.kind() == CacheEntryKind.STATE || store.keeps(found);
        if (!store.hasRoom(key)) {
            boolean fillsGap = found == null && (!fromApplication || change.mode == Mode.FILLING);
            boolean refused = state && !fillsGap;
            // A refused write changes nothing, unless the cache writer has already made the old value outdated.
            if (!refused || backend.writesThrough()) {
                store.discard(transaction, key);
            }
            return refused ? this::reportNoRoom : Operations::reportNothing;
        }
        EventType type = found == null ? EventType.CREATED : EventType.UPDATED;
        Bytes stored = store.wrap(type, change.value, state);
        if (load != null) {
            load.end(transaction);
        }
        store.write(transaction, key, stored, life, fromApplication);
        return () -> {
            if (load != null) {
                load.ended();
            }
            if (fromApplication) {
                statistics.put(startNanos);
            }
            tell(type, key, stored, found == null ? null : found.value());
        };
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
}
