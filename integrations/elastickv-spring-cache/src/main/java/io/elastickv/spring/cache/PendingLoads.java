package io.elastickv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.internal.SlotTags;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Prevents a slow cache load from storing a value that has been invalidated in the meantime (ADR 0037). Thread-safe.
 *
 * <p>Before a load calls the loader, the load writes a marker, which is a separate key in the store. The load stores
 * the loaded value only if the marker is unchanged. The cache's {@code put}, {@code evict} and {@code clear} methods
 * first delete the marker and thereby cancel the load. Concurrent loads of a key share one marker.
 */
final class PendingLoads {
    /**
     * The options for writing the marker of a load in progress. A marker expires after one hour, so a node that crashes
     * during a load does not leave the marker behind forever. If a load takes longer than that, its value is not
     * cached.
     */
    private static final PutOptions NEW_MARKER =
            PutOptions.defaults().when(Condition.absent()).expireAfter(Duration.ofHours(1));

    /** A version that no entry has, so a compare-and-set that expects this version never changes anything. */
    private static final long UNUSED_VERSION = Long.MAX_VALUE;

    /** The value that a loader returned, and whether the value was cached. */
    private record Loaded(Optional<Object> value, boolean cached) {}

    private final KeyValueStore store;
    private final DistributedMap<String, Optional<Object>> entries;
    private final DistributedMap<String, Bytes> markers;
    private final CacheSettings settings;

    PendingLoads(ElastickvNode node, DistributedMap<String, Optional<Object>> entries, CacheSettings settings) {
        this.store = node.store();
        this.entries = entries;
        this.settings = settings;
        // Name the map of markers after a digest of the cache's map name. Adding a prefix to the name itself could
        // exceed the maximum length of a map name.
        UUID digest = UUID.nameUUIDFromBytes(entries.name().getBytes(UTF_8));
        this.markers = node.map("spring.loads." + digest, Codecs.utf8(), Codecs.bytes());
    }

    /**
     * Cancels the loads of a key that are in progress, by deleting their marker. The marker rarely exists and a read is
     * cheaper than a delete, so this method first checks whether the marker exists.
     */
    void cancel(String key) {
        Bytes marker = markerOf(key);
        if (store.metadata(marker).isPresent()) {
            store.delete(marker);
        }
    }

    void cancelAll() {
        markers.clear();
    }

    /** Calls the loader, and caches its value unless the load is cancelled or the key has a value by then. */
    Optional<Object> load(String key, Supplier<Optional<Object>> loader) {
        Bytes marker = markerOf(key);
        Condition unchanged = unchanged(store.execute(begin(marker)));
        Loaded loaded;
        try {
            Optional<Object> value = loader.get();
            loaded = result(value, store.execute(commit(key, value, marker, unchanged)));
        } catch (RuntimeException e) {
            try {
                store.delete(marker, unchanged);
            } catch (ElastickvException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
        if (settings.isBounded()) {
            // The cache's entries are in a size-limited map, which evicts entries only after a write through the map's
            // own methods. The loaded value bypassed those methods and was written directly to the key-value store.
            // This compare-and-set never succeeds, and serves only to make the map evict entries if it is too large.
            entries.compareAndSet(key, UNUSED_VERSION, Optional.empty());
        }
        return loaded.cached ? loaded.value : entries.get(key).orElse(loaded.value);
    }

    /** The non-blocking form of {@link #load}. */
    CompletableFuture<Optional<Object>> loadAsync(String key, Supplier<CompletableFuture<Optional<Object>>> loader) {
        Bytes marker = markerOf(key);
        return store.async()
                .execute(begin(marker))
                .thenApply(PendingLoads::unchanged)
                .thenCompose(unchanged -> CompletableFuture.completedFuture(key)
                        .thenCompose(any -> loader.get())
                        .thenCompose(value -> store.async()
                                .execute(commit(key, value, marker, unchanged))
                                .thenApply(done -> result(value, done)))
                        .exceptionallyCompose(failure -> store.async()
                                .delete(marker, unchanged)
                                .handle((deleted, cleanup) -> failure)
                                .thenCompose(CompletableFuture::failedFuture))
                        .thenCompose(loaded -> finishAsync(key, loaded)));
    }

    private CompletableFuture<Optional<Object>> finishAsync(String key, Loaded loaded) {
        CompletableFuture<Boolean> counted = settings.isBounded()
                ? entries.async().compareAndSet(key, UNUSED_VERSION, Optional.empty())
                : CompletableFuture.completedFuture(false);
        return counted.thenCompose(any -> loaded.cached
                ? CompletableFuture.completedFuture(loaded.value)
                : entries.async().get(key).thenApply(found -> found.orElse(loaded.value)));
    }

    private Bytes markerOf(String key) {
        return markers.storeKey(SlotTags.companionOf(entries.storeKey(key)));
    }

    private static Batch begin(Bytes marker) {
        return Batch.builder()
                .put(marker, Bytes.empty(), NEW_MARKER)
                .get(marker)
                .build();
    }

    private static Condition unchanged(BatchResult begun) {
        return Condition.versionIs(
                begun.results().get(1).previous().orElseThrow().version());
    }

    private Batch commit(String key, Optional<Object> value, Bytes marker, Condition unchanged) {
        PutOptions ifAbsent = PutOptions.defaults().when(Condition.absent()).expiry(settings.expiry());
        return Batch.builder()
                .require(marker, unchanged)
                .put(entries.storeKey(key), settings.valueCodec().encode(value), ifAbsent)
                .delete(marker)
                .build();
    }

    private static Loaded result(Optional<Object> value, BatchResult committed) {
        return new Loaded(
                value, committed.applied() && committed.results().get(0).applied());
    }
}
