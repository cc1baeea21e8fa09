package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.VersionedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The data that an {@code EXEC} has read from the store. If no command needs the value of a key, only the key's
 * metadata is read. Large values can therefore be watched, deleted and overwritten without being transferred.
 * Thread-safe.
 */
final class Snapshot {

    private static final int FAN_OUT = 64;

    /** A key that exists. {@code value} is null if only the metadata was read. */
    record Known(
            long version,
            int length,
            Optional<Instant> expiresAt,
            @Nullable Bytes value) {

        static Known of(KeyInfo info) {
            return new Known(info.version(), info.valueLength(), info.expiresAt(), null);
        }

        static Known of(VersionedValue found) {
            return new Known(found.version(), found.value().length(), found.expiresAt(), found.value());
        }
    }

    /** The data that the commands of a transaction need from the store. Not thread-safe. */
    static final class NeededReads {

        private final Set<Bytes> values = new LinkedHashSet<>();
        private final Set<Bytes> infos = new LinkedHashSet<>();
        private boolean time;

        /** Requests a key's metadata: its existence, version and expiry. */
        void info(Bytes key) {
            if (!values.contains(key)) {
                infos.add(key);
            }
        }

        /** Requests a key's value and metadata. */
        void value(Bytes key) {
            infos.remove(key);
            values.add(key);
        }

        /** Requests the store's current time. */
        void time() {
            time = true;
        }

        void add(NeededReads more) {
            more.values.forEach(this::value);
            more.infos.forEach(this::info);
        }

        boolean needsValues() {
            return !values.isEmpty();
        }

        boolean isEmpty() {
            return values.isEmpty() && infos.isEmpty() && !time;
        }
    }

    private final Map<Bytes, Optional<Known>> keys = new HashMap<>();
    private @Nullable Bytes expiring;
    private OptionalLong nowMillis = OptionalLong.empty();
    private long firstExpiryMillis = Long.MAX_VALUE;
    private int reads;

    /** Returns whether the key has been read. */
    synchronized boolean has(Bytes key) {
        return keys.containsKey(key);
    }

    /** Returns the key's state as it was read, or an empty result if the key did not exist. */
    synchronized Optional<Known> get(Bytes key) {
        return keys.getOrDefault(key, Optional.empty());
    }

    /**
     * Returns the time of the store's clock when the data was read, or an empty result if that time is unknown. The
     * time is computed from a key that has an expiry, as the expiry time minus the remaining time to live.
     */
    synchronized OptionalLong nowMillis() {
        return nowMillis;
    }

    /**
     * Returns whether the store's current time can be computed. This requires that a key with an expiry has been read,
     * because the time is that key's expiry time minus its remaining time to live.
     */
    synchronized boolean canDeriveTime() {
        return expiring != null;
    }

    /**
     * Returns whether {@code millis} is known to have been in the future when the data was read. That is known if
     * {@code millis} is at or after the expiry time of a key that was found, because that key had not expired yet.
     */
    synchronized boolean isInFuture(long millis) {
        return millis >= firstExpiryMillis;
    }

    /** Returns whether all data came from at most one read and is therefore a consistent snapshot. */
    synchronized boolean isConsistent() {
        return reads <= 1;
    }

    /**
     * Reads the requested data from the store and adds it to this object.
     *
     * @param atOnce whether to read all keys in one consistent read, even though that fetches all their values
     * @return a future that normally completes with true. The result is false if the store's time was requested but
     *     could not be determined, because the key whose expiry would reveal that time was deleted or lost its expiry.
     */
    CompletableFuture<Boolean> read(AsyncKeyValueStore store, NeededReads neededReads, boolean atOnce) {
        Set<Bytes> whole = new LinkedHashSet<>(neededReads.values);
        List<Bytes> described = new ArrayList<>(neededReads.infos);
        if (atOnce && whole.size() + described.size() > 1) {
            whole.addAll(described);
            described.clear();
        }
        CompletableFuture<?> values = whole.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : store.getAll(whole).thenAccept(found -> addValues(whole, found.values()));
        CompletableFuture<?> all = values.thenCombine(describe(store, described, this::addInfo), (one, other) -> true);
        return neededReads.time ? all.thenCompose(done -> readTime(store)) : all.thenApply(done -> true);
    }

    /**
     * Reads the metadata of keys with a bounded number of concurrent requests. {@code each} may be called from any
     * thread.
     */
    static CompletableFuture<?> describe(
            AsyncKeyValueStore store, List<Bytes> keys, BiConsumer<Bytes, Optional<KeyInfo>> each) {
        if (keys.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        int count = Math.min(FAN_OUT, keys.size());
        CompletableFuture<?>[] parts = keys.subList(0, count).stream()
                .map(key -> store.metadata(key).thenAccept(found -> each.accept(key, found)))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(parts)
                .thenCompose(done -> describe(store, keys.subList(count, keys.size()), each));
    }

    private CompletableFuture<Boolean> readTime(AsyncKeyValueStore store) {
        Bytes key;
        synchronized (this) {
            key = expiring;
        }
        return key == null
                ? CompletableFuture.completedFuture(false)
                : store.metadata(key).thenApply(found -> found.isPresent() && deriveTime(found.get()));
    }

    private synchronized void addValues(Collection<Bytes> asked, Map<Bytes, VersionedValue> found) {
        reads++;
        asked.forEach(key -> put(key, Optional.ofNullable(found.get(key)).map(Known::of)));
    }

    private synchronized void addInfo(Bytes key, Optional<KeyInfo> found) {
        reads++;
        put(key, found.map(Known::of));
        found.ifPresent(this::deriveTime);
    }

    private void put(Bytes key, Optional<Known> found) {
        keys.put(key, found);
        if (found.isPresent() && found.get().expiresAt().isPresent()) {
            expiring = key;
            firstExpiryMillis =
                    Math.min(firstExpiryMillis, found.get().expiresAt().get().toEpochMilli());
        }
    }

    private synchronized boolean deriveTime(KeyInfo info) {
        Optional<Duration> left = info.timeToLive();
        if (info.expiresAt().isEmpty() || left.isEmpty()) {
            return false;
        }
        nowMillis = OptionalLong.of(info.expiresAt().get().minus(left.get()).toEpochMilli());
        return true;
    }
}
