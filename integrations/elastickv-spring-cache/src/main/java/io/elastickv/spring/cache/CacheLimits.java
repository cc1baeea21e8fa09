package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.internal.CallSpans;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.OpenCache;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Subjects the writes of one cache to the nodes' room and to the cache's size limits. Thread-safe. */
final class CacheLimits {
    private final CacheRoom room;
    private final String map;
    private final CallSpans spans;
    private volatile CacheSettings settings;
    private final RareWarning skipping = new RareWarning("Values are not cached, because a node is short of memory or"
            + " overloaded. Delete data, or add nodes or memory to the cluster.");

    /** Null until {@link #announce} is called. */
    private volatile @Nullable OpenCache eviction;

    /** Completes when eviction has caught up with the earlier writes. */
    private volatile CompletableFuture<Boolean> trimmed = CompletableFuture.completedFuture(true);

    CacheLimits(ElastickvNode node, String map, CacheSettings settings, CallSpans spans) {
        this.spans = spans;
        this.room = CacheRoom.of(node);
        this.map = map;
        this.settings = settings;
    }

    CacheRoom room() {
        return room;
    }

    /** Applies the setting {@code evictable} to the entries in the cluster, unless that has already happened. */
    OpenCache announce() {
        OpenCache open = eviction;
        return open != null ? open : announceOnce();
    }

    private synchronized OpenCache announceOnce() {
        OpenCache open = eviction;
        if (open == null) {
            open = room.open(map, settings.evictable());
            eviction = open;
        }
        return open;
    }

    synchronized void change(CacheSettings changed) {
        settings = changed;
        if (eviction != null) {
            eviction.close();
            eviction = room.open(map, changed.evictable());
        }
    }

    void close() {
        Optional.ofNullable(eviction).ifPresent(OpenCache::close);
    }

    /** Returns whether eviction spares a stored value. For null, returns whether eviction spares all values. */
    boolean keeps(@Nullable Bytes value) {
        return !announce().rule().evicts(value == null ? CacheEntryKind.COPY : CacheEntryKind.of(map, value));
    }

    /**
     * Runs a write of an entry if there is room. Returns the result of the write, or empty if it was skipped. An entry
     * that will not give way has more room than a copy, and its write throws instead of being skipped.
     *
     * @param old the value that the write replaces, if known
     */
    <T> Optional<T> writeIfRoom(String key, Bytes value, @Nullable Bytes old, Supplier<T> write) {
        int bytes = key.length() + value.length();
        trimmed.join();
        if (bytes > settings.maxBytes()) {
            return Optional.empty();
        }
        if (keeps(value)) {
            return ended(bytes, Optional.of(room.writeState(map, bytes, () -> lengthOf(key, old), write)));
        }
        Optional<T> result = room.writeIfRoom(bytes, write);
        return ended(bytes, result.isEmpty() && needsNoRoom(key, value, old) ? Optional.of(write.get()) : result);
    }

    /** The non-blocking form of {@link #writeIfRoom}. */
    <T> CompletableFuture<Optional<T>> writeIfRoomAsync(
            String key, Bytes value, @Nullable Bytes old, Supplier<CompletableFuture<T>> write) {
        int bytes = key.length() + value.length();
        CompletableFuture<Optional<T>> skipped = CompletableFuture.completedFuture(Optional.empty());
        if (bytes > settings.maxBytes()) {
            return skipped;
        }
        if (keeps(value)) {
            return spans.continueAfter(trimmed)
                    .thenCompose(
                            any -> room.writeStateAsync(map, bytes, lengthOf(key, old), spans.inCurrentTrace(write)))
                    .thenApply(result -> ended(bytes, Optional.of(result)));
        }
        return spans.continueAfter(trimmed)
                .thenCompose(any -> room.writeIfRoomAsync(bytes, spans.inCurrentTrace(write)))
                .thenCompose(result -> result.isEmpty() && needsNoRoom(key, value, old)
                        ? write.get().thenApply(Optional::of)
                        : CompletableFuture.completedFuture(result))
                .thenApply(result -> ended(bytes, result));
    }

    private boolean needsNoRoom(String key, Bytes value, @Nullable Bytes old) {
        return room.fitsReserve(map, lengthOf(key, value), lengthOf(key, old));
    }

    private static long lengthOf(String key, @Nullable Bytes value) {
        return value == null ? 0 : (long) key.length() + value.length();
    }

    private <T> Optional<T> ended(int bytes, Optional<T> result) {
        if (result.isEmpty()) {
            skipping.log(null);
        } else if (settings.maxBytes() != CacheSettings.UNBOUNDED) {
            delayWrites(room.limitBytes(map, settings.maxBytes(), bytes));
        }
        return result;
    }

    /** Reports an entry that a batch has written, which the bounded map does not notice. */
    void writtenByBatch() {
        if (settings.isBounded()) {
            delayWrites(room.limitEntries(map, settings.maxSize(), 1));
        }
    }

    private void delayWrites(CompletableFuture<Boolean> until) {
        if (!until.isDone()) {
            trimmed = until;
        }
    }

    /** Reports that the cluster has rejected a write. */
    void refused(OverloadedException cause) {
        skipping.log(cause);
    }
}
