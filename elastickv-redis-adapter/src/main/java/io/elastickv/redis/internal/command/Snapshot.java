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
 * What an {@code EXEC} has read of the store: of keys whose value no command needs only what {@code describe} tells, so
 * that large values can be watched, deleted and overwritten. Thread-safe.
 */
final class Snapshot {

    private static final int FAN_OUT = 64;

    /** A key that exists; without its value if that was not read. */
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

    /** What commands have to know. Not thread-safe. */
    static final class Wants {

        private final Set<Bytes> values = new LinkedHashSet<>();
        private final Set<Bytes> infos = new LinkedHashSet<>();
        private boolean time;

        /** Whether the key exists, its version and its expiry. */
        void info(Bytes key) {
            if (!values.contains(key)) {
                infos.add(key);
            }
        }

        /** All of the key. */
        void value(Bytes key) {
            infos.remove(key);
            values.add(key);
        }

        /** The time of the store. */
        void time() {
            time = true;
        }

        void add(Wants more) {
            more.values.forEach(this::value);
            more.infos.forEach(this::info);
        }

        boolean wantsValues() {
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

    /** Whether the key was read. */
    synchronized boolean has(Bytes key) {
        return keys.containsKey(key);
    }

    /** The key as it was read; empty if it did not exist. */
    synchronized Optional<Known> get(Bytes key) {
        return keys.getOrDefault(key, Optional.empty());
    }

    /** The time of the store when it was read, if a key with an expiry has told it. */
    synchronized OptionalLong nowMillis() {
        return nowMillis;
    }

    /** Whether the time can be read: only a key with an expiry tells it. */
    synchronized boolean canTellTime() {
        return expiring != null;
    }

    /** Whether a time is later than the store's for sure: a key that expires no later than that existed. */
    synchronized boolean isToCome(long millis) {
        return millis >= firstExpiryMillis;
    }

    /** Whether all is of one moment. */
    synchronized boolean isOfOneMoment() {
        return reads <= 1;
    }

    /**
     * Reads more.
     *
     * @param atOnce whether keys are to be read at one moment, though that brings the values of all
     * @return whether it has succeeded; false if a key has gone that was to tell the time
     */
    CompletableFuture<Boolean> read(AsyncKeyValueStore store, Wants wants, boolean atOnce) {
        Set<Bytes> whole = new LinkedHashSet<>(wants.values);
        List<Bytes> described = new ArrayList<>(wants.infos);
        if (atOnce && whole.size() + described.size() > 1) {
            whole.addAll(described);
            described.clear();
        }
        CompletableFuture<?> values = whole.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : store.getAll(whole).thenAccept(found -> addValues(whole, found.values()));
        CompletableFuture<?> all = values.thenCombine(describe(store, described, this::addInfo), (one, other) -> true);
        return wants.time ? all.thenCompose(done -> readTime(store)) : all.thenApply(done -> true);
    }

    /** Describes keys, not too many at the same time; {@code each} is called from any thread. */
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
                : store.metadata(key).thenApply(found -> found.isPresent() && tellsTime(found.get()));
    }

    private synchronized void addValues(Collection<Bytes> asked, Map<Bytes, VersionedValue> found) {
        reads++;
        asked.forEach(key -> put(key, Optional.ofNullable(found.get(key)).map(Known::of)));
    }

    private synchronized void addInfo(Bytes key, Optional<KeyInfo> found) {
        reads++;
        put(key, found.map(Known::of));
        found.ifPresent(this::tellsTime);
    }

    private void put(Bytes key, Optional<Known> found) {
        keys.put(key, found);
        if (found.isPresent() && found.get().expiresAt().isPresent()) {
            expiring = key;
            firstExpiryMillis =
                    Math.min(firstExpiryMillis, found.get().expiresAt().get().toEpochMilli());
        }
    }

    private synchronized boolean tellsTime(KeyInfo info) {
        Optional<Duration> left = info.timeToLive();
        if (info.expiresAt().isEmpty() || left.isEmpty()) {
            return false;
        }
        nowMillis = OptionalLong.of(info.expiresAt().get().minus(left.get()).toEpochMilli());
        return true;
    }
}
