package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The keys that a connection watches, with the state that each key had at the time of its {@code WATCH}. Keys are added
 * on the connection's event loop when {@code WATCH} arrives. Their state is recorded from any thread before
 * {@code WATCH} replies.
 */
final class Watches {

    /** The observed state of a key. The version is 0 if the key did not exist. */
    private record Seen(long version, Optional<Instant> expiresAt) {

        static final Seen NOTHING = new Seen(0, Optional.empty());
    }

    private final Set<Bytes> keys = new LinkedHashSet<>();
    private final ConcurrentMap<Bytes, Seen> seen = new ConcurrentHashMap<>();

    void add(List<Bytes> more) {
        keys.addAll(more);
    }

    /** Returns all watched keys. */
    Collection<Bytes> keys() {
        return keys;
    }

    /**
     * Reads and records the state of the given keys. A key that is already watched keeps the state that was recorded
     * first.
     */
    CompletableFuture<?> read(AsyncKeyValueStore store, List<Bytes> which) {
        return Snapshot.describe(
                store, which, (key, found) -> seen.putIfAbsent(key, seen(found.map(Snapshot.Known::of))));
    }

    /**
     * Returns whether any key has changed since it was first watched. {@code now} must contain all watched keys. A key
     * whose {@code WATCH} failed has no recorded state and counts as changed.
     */
    boolean changed(Snapshot now) {
        return keys.stream().anyMatch(key -> !seen(now.get(key)).equals(seen.get(key)));
    }

    private static Seen seen(Optional<Snapshot.Known> found) {
        return found.map(known -> new Seen(known.version(), known.expiresAt())).orElse(Seen.NOTHING);
    }
}
