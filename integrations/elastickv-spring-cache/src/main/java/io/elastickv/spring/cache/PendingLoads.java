package io.elastickv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.PutOptions;
import io.elastickv.api.internal.SlotTags;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Prevents a slow cache load from storing a value that has been invalidated in the meantime (ADR 0037). Thread-safe.
 *
 * <p>Before calling the cache loader, this class writes a marker, which is a separate key in the store. The loaded
 * value is stored only if the marker is still unchanged. The cache's {@code put}, {@code evict} and {@code clear}
 * methods first delete the marker, so a value that is still being loaded is not stored. Concurrent loads of a key share
 * one marker.
 */
final class PendingLoads {
    private static final Log LOG = LogFactory.getLog(PendingLoads.class);

    /**
     * The options for writing the marker of a load in progress. A marker expires after one hour, so a node that crashes
     * during a load does not leave the marker behind forever. If a load takes longer than that, its value is not
     * cached.
     */
    private static final PutOptions NEW_MARKER =
            PutOptions.defaults().when(Condition.absent()).expireAfter(Duration.ofHours(1));

    private final KeyValueStore store;
    private final DistributedMap<String, Bytes> entries;
    private final DistributedMap<String, Bytes> markers;
    private final Expiry expiry;
    private final boolean bounded;

    PendingLoads(ElastickvNode node, DistributedMap<String, Bytes> entries, CacheSettings settings) {
        this.store = node.store();
        this.entries = entries;
        this.expiry = settings.expiry();
        this.bounded = settings.isBounded();
        // Each cache has a second map, whose keys mark the entries that are being loaded. That map's name contains a
        // hash of the cache's map name, because a prefix plus the full name could exceed the maximum length of a map
        // name.
        UUID digest = UUID.nameUUIDFromBytes(entries.name().getBytes(UTF_8));
        this.markers = node.map("spring.loads." + digest, Codecs.utf8(), Codecs.bytes());
    }

    /**
     * Cancels the running loads of a key by deleting their marker, a separate key that a load writes before calling the
     * cache loader. The marker rarely exists and a read is cheaper than a delete, so this method first checks whether
     * the marker exists.
     */
    void cancel(String key) {
        Bytes marker = markerOf(key);
        if (store.metadata(marker).isPresent()) {
            store.delete(marker);
        }
    }

    CompletableFuture<Boolean> cancelAsync(String key) {
        Bytes marker = markerOf(key);
        return store.async()
                .metadata(marker)
                .thenCompose(found -> found.isPresent() ? store.async().delete(marker) : completedFuture(false));
    }

    void cancelAll() {
        markers.clear();
    }

    CompletableFuture<Void> cancelAllAsync() {
        return markers.async().clear();
    }

    /**
     * Registers a load by writing a marker key. Returns a condition on the marker that holds until the load is
     * cancelled.
     */
    Condition begin(String key) {
        return unchanged(store.execute(beginning(markerOf(key))));
    }

    CompletableFuture<Condition> beginAsync(String key) {
        return store.async().execute(beginning(markerOf(key))).thenApply(PendingLoads::unchanged);
    }

    /**
     * Ends a load and tries to store the loaded value. If the load was cancelled or the entry has changed in the
     * meantime, the value is not stored.
     *
     * @param version the version of the entry before the load, or 0 if the entry was absent. An existing entry is
     *     loaded again only if its value cannot be decoded.
     * @return whether the value was stored
     */
    boolean commit(String key, Condition unchanged, long version, Bytes value) {
        boolean stored = isStored(store.execute(ending(key, unchanged, version, value)));
        if (bounded) {
            MapTrimming.enforceMaxSize(entries);
        }
        return stored;
    }

    CompletableFuture<Boolean> commitAsync(String key, Condition unchanged, long version, Bytes value) {
        return store.async()
                .execute(ending(key, unchanged, version, value))
                .thenApply(PendingLoads::isStored)
                .thenCompose(stored -> bounded
                        ? MapTrimming.enforceMaxSizeAsync(entries).thenApply(any -> stored)
                        : completedFuture(stored));
    }

    /**
     * Ends a load without storing a value, and deletes the marker key that registered the load. If the deletion fails,
     * the marker does no harm and expires later.
     */
    void abort(String key, Condition unchanged) {
        boolean interrupted = Thread.interrupted();
        try {
            store.delete(markerOf(key), unchanged);
        } catch (ElastickvException e) {
            LOG.debug("A load marker of " + entries.name() + " could not be deleted. The marker will expire.", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    CompletableFuture<Boolean> abortAsync(String key, Condition unchanged) {
        return store.async().delete(markerOf(key), unchanged).handle((deleted, failure) -> failure == null);
    }

    private Bytes markerOf(String key) {
        return markers.storeKey(SlotTags.companionOf(entries.storeKey(key)));
    }

    private static Batch beginning(Bytes marker) {
        return Batch.builder()
                .put(marker, Bytes.empty(), NEW_MARKER)
                .get(marker)
                .build();
    }

    private static Condition unchanged(BatchResult begun) {
        return Condition.versionIs(
                begun.results().get(1).previous().orElseThrow().version());
    }

    private Batch ending(String key, Condition unchanged, long version, Bytes value) {
        Bytes marker = markerOf(key);
        Condition asRead = version == 0 ? Condition.absent() : Condition.versionIs(version);
        return Batch.builder()
                .require(marker, unchanged)
                .put(
                        entries.storeKey(key),
                        value,
                        PutOptions.defaults().when(asRead).expiry(expiry))
                .delete(marker)
                .build();
    }

    private static boolean isStored(BatchResult ended) {
        return ended.applied() && ended.results().get(0).applied();
    }
}
