package io.elastickv.redis.internal.command.leader;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a connection watches, with the state that each key had at the time of its {@code WATCH}. When a
 * {@code WATCH} command arrives, the connection's event loop adds the keys. The state of those keys is recorded
 * afterwards, on any thread, but always before {@code WATCH} replies.
 */
public final class Watches {

    /** The maximum number of concurrent reads of one {@code WATCH}. */
    private static final int FAN_OUT = 64;

    /**
     * The version and the expiry of a key at one moment, used to detect a change.
     *
     * <p>The comparison of versions also detects a write that is not committed yet. The store can commit several
     * transactions together, and an earlier one of them may have written a watched key. {@code EXEC} then reads the
     * version 0 for that key. {@code WATCH} never records the version 0, so the two versions differ, and the key
     * correctly counts as changed.
     */
    public record Seen(long version, long expiresAtMillis) {

        private static final Seen ABSENT = new Seen(-1, -1);

        public static Seen of(Optional<KeyInfo> found) {
            return found.map(info -> new Seen(
                            info.version(),
                            info.expiresAt().map(Instant::toEpochMilli).orElse(-1L)))
                    .orElse(ABSENT);
        }
    }

    private final Set<Bytes> keys = new LinkedHashSet<>();
    private final ConcurrentMap<Bytes, Seen> seen = new ConcurrentHashMap<>();

    public void add(List<Bytes> more) {
        keys.addAll(more);
    }

    /** Returns all watched keys. */
    public Collection<Bytes> keys() {
        return keys;
    }

    /**
     * Reads and records the state of the given keys. A key that is already watched keeps the state that was recorded
     * first.
     */
    public CompletableFuture<?> read(AsyncKeyValueStore store, List<Bytes> which) {
        if (which.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        int count = Math.min(FAN_OUT, which.size());
        CompletableFuture<?>[] reads = which.subList(0, count).stream()
                .map(key -> store.metadata(key).thenAccept(found -> seen.putIfAbsent(key, Seen.of(found))))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(reads).thenCompose(done -> read(store, which.subList(count, which.size())));
    }

    /**
     * Returns the recorded state of each watched key. Returns null if a {@code WATCH} has failed, because the keys of
     * that command have no recorded state and must count as changed.
     */
    @Nullable
    public Map<Bytes, Seen> seen() {
        return seen.size() == keys.size() ? seen : null;
    }
}
