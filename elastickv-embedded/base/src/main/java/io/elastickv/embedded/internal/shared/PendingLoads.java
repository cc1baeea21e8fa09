package io.elastickv.embedded.internal.shared;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Prevents a slow cache load from storing a value that has been invalidated in the meantime (ADR 0037). Thread-safe.
 *
 * <p>Before calling the cache loader, a load writes a marker, which is a separate key in the store. The cache stores
 * the loaded value only if the marker is still unchanged. Every other write or removal of the entry deletes the marker
 * and thereby cancels the load. Concurrent loads of a key share one marker, so a new load does not cancel the others.
 *
 * @param <K> the keys of the cache's map
 */
public final class PendingLoads<K> {
    /** A marker expires, so that a crashed node leaves nothing behind. The value of a longer load is not cached. */
    private static final PutOptions EXPIRING = PutOptions.defaults().expireAfter(Duration.ofHours(1));

    /**
     * A marker as one load has seen it.
     *
     * @param key the marker's store key
     * @param token the marker's value
     * @param version the marker's version
     * @param owned whether this load wrote that version
     */
    public record Marker(Bytes key, Bytes token, long version, boolean owned) {
        /** Returns a condition that holds until the marker is deleted or taken over. */
        public Condition unchanged() {
            return Condition.versionIs(version);
        }
    }

    private final KeyValueStore store;
    private final DistributedMap<K, Bytes> entries;
    private final DistributedMap<String, Bytes> markers;

    /** Opens the markers of a cache, which are kept in a map whose name starts with {@code prefix}. */
    public PendingLoads(ElastickvNode node, String prefix, DistributedMap<K, Bytes> entries) {
        this.store = node.store();
        this.entries = entries;
        // The prefix and the full name of the cache's map could exceed the maximum length of a map name.
        UUID digest = UUID.nameUUIDFromBytes(entries.name().getBytes(UTF_8));
        this.markers = node.map(prefix + digest, Codecs.utf8(), Codecs.bytes());
    }

    /** Returns the name of the map that holds the markers. */
    public String mapName() {
        return markers.name();
    }

    /** Returns the store key of an entry's marker. Both are in the same slot, so one atomic batch can change both. */
    public Bytes markerOf(K key) {
        return markers.storeKey(SlotTags.companionOf(entries.storeKey(key)));
    }

    /** Registers a load. Returns the key's existing marker, or else a new marker that holds the given token. */
    public Marker begin(K key, Bytes token) {
        Bytes marker = markerOf(key);
        return begun(marker, store.execute(beginning(marker, token)));
    }

    /** The non-blocking form of {@link #begin}. */
    public CompletableFuture<Marker> beginAsync(K key, Bytes token) {
        Bytes marker = markerOf(key);
        return store.async().execute(beginning(marker, token)).thenApply(result -> begun(marker, result));
    }

    private static Batch beginning(Bytes marker, Bytes token) {
        return Batch.builder()
                .put(marker, token, EXPIRING.when(Condition.absent()))
                .get(marker)
                .build();
    }

    private static Marker begun(Bytes marker, BatchResult result) {
        boolean created = result.results().get(0).applied();
        VersionedValue current = result.results().get(1).previous().orElseThrow();
        return new Marker(marker, current.value(), current.version(), created);
    }

    /** Makes the caller the owner of a marker, which keeps its token. The result is empty if the marker is gone. */
    public Optional<Marker> takeOver(Marker marker) {
        WriteResult taken = store.put(marker.key, marker.token, EXPIRING.when(Condition.valueIs(marker.token)));
        return taken.applied()
                ? Optional.of(new Marker(marker.key, marker.token, taken.version(), true))
                : Optional.empty();
    }

    /** Ends a load that stores no value, by deleting its marker if the marker is unchanged. */
    public void abort(Marker marker) {
        store.delete(marker.key, marker.unchanged());
    }

    /** The non-blocking form of {@link #abort}. A failure only yields false, because the marker expires anyway. */
    public CompletableFuture<Boolean> abortAsync(Marker marker) {
        return store.async().delete(marker.key, marker.unchanged()).handle((deleted, failure) -> failure == null);
    }

    /** Cancels the loads of a key. Reads first, because a marker rarely exists and a read is cheaper than a delete. */
    public void cancel(K key) {
        Bytes marker = markerOf(key);
        if (store.metadata(marker).isPresent()) {
            store.delete(marker);
        }
    }

    /** The non-blocking form of {@link #cancel}. */
    public CompletableFuture<Boolean> cancelAsync(K key) {
        Bytes marker = markerOf(key);
        return store.async()
                .metadata(marker)
                .thenCompose(found -> found.isPresent() ? store.async().delete(marker) : completedFuture(false));
    }

    /** Cancels all loads. A caller that empties the cache must call this method first. */
    public void cancelAll() {
        markers.clear();
    }

    /** The non-blocking form of {@link #cancelAll}. */
    public CompletableFuture<Void> cancelAllAsync() {
        return markers.async().clear();
    }
}
