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
    private final OpenCache eviction;
    private final String map;
    private final CallSpans spans;
    private final CacheSettings settings;
    private final RareWarning skipping = new RareWarning("Values are not cached, because a node is short of memory or"
            + " overloaded. Delete data, or add nodes or memory to the cluster.");

    /** Completes when eviction has caught up with the earlier writes. */
    private volatile CompletableFuture<Boolean> trimmed = CompletableFuture.completedFuture(true);

    CacheLimits(ElastickvNode node, String map, CacheSettings settings, CallSpans spans) {
        this.spans = spans;
        this.room = CacheRoom.of(node);
        this.eviction = room.open(map, settings.evictable());
        this.map = map;
        this.settings = settings;
    }

    CacheRoom room() {
        return room;
    }

    void close() {
        eviction.close();
    }

    /** Returns whether eviction spares a stored value. For null, returns whether eviction spares all values. */
    boolean keeps(@Nullable Bytes value) {
        return !eviction.rule().evicts(value == null ? CacheEntryKind.COPY : CacheEntryKind.of(map, value));
    }

    /**
     * Runs a write of an entry if there is room. Returns the result of the write, or empty if it was skipped. An entry
     * that will not give way may use the nodes' memory like any other data.
     *
     * @param old the value that the write replaces, if known
     */
    <T> Optional<T> writeIfRoom(String key, Bytes value, @Nullable Bytes old, Supplier<T> write) {
        int bytes = key.length() + value.length();
        trimmed.join();
        if (bytes > settings.maxBytes()) {
            return Optional.empty();
        }
        Optional<T> result = keeps(value) ? Optional.empty() : room.writeIfRoom(bytes, write);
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
        return spans.continueAfter(trimmed)
                .thenCompose(any -> keeps(value) ? skipped : room.writeIfRoomAsync(bytes, spans.inCurrentTrace(write)))
                .thenCompose(result -> result.isEmpty() && needsNoRoom(key, value, old)
                        ? write.get().thenApply(Optional::of)
                        : CompletableFuture.completedFuture(result))
                .thenApply(result -> ended(bytes, result));
    }

    private boolean needsNoRoom(String key, Bytes value, @Nullable Bytes old) {
        long keyBytes = key.length();
        return keeps(value)
                || room.fitsReserve(map, keyBytes + value.length(), old == null ? 0 : keyBytes + old.length());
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
