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
 * The keys that a connection watches, with what they were then. Keys are added on the connection's event loop when
 * {@code WATCH} arrives; what they were is added from any thread before its reply.
 */
final class Watches {

    /** Of a key that did not exist the version is 0. */
    private record Seen(long version, Optional<Instant> expiresAt) {

        static final Seen NOTHING = new Seen(0, Optional.empty());
    }

    private final Set<Bytes> keys = new LinkedHashSet<>();
    private final ConcurrentMap<Bytes, Seen> seen = new ConcurrentHashMap<>();

    void add(List<Bytes> more) {
        keys.addAll(more);
    }

    /** All of them. */
    Collection<Bytes> keys() {
        return keys;
    }

    /** Reads keys; of one that is watched already the first reading counts. */
    CompletableFuture<?> read(AsyncKeyValueStore store, List<Bytes> which) {
        return Snapshot.describe(
                store, which, (key, found) -> seen.putIfAbsent(key, seen(found.map(Snapshot.Known::of))));
    }

    /**
     * Whether a key is not what it was when it was first watched; {@code now} has all of them. Of a key whose
     * {@code WATCH} failed nothing is known: it may have changed.
     */
    boolean changed(Snapshot now) {
        return keys.stream().anyMatch(key -> !seen(now.get(key)).equals(seen.get(key)));
    }

    private static Seen seen(Optional<Snapshot.Known> found) {
        return found.map(known -> new Seen(known.version(), known.expiresAt())).orElse(Seen.NOTHING);
    }
}
