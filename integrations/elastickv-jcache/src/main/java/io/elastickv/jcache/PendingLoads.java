package io.elastickv.jcache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.api.internal.SlotTags;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a slow call to the cache loader from storing a value that another node has invalidated in the meantime (ADR
 * 0037).
 *
 * <p>Before a load calls the cache loader, the load writes a marker, which is a separate key that holds a random token.
 * The load stores the loaded value only if the marker still holds that token. Every other write or removal of the cache
 * entry deletes the marker and thereby cancels the load.
 *
 * <p>Concurrent loads of the same cache key share one marker (the extra key that records a running load). They also
 * share the token in the marker, so starting a load does not cancel the others. One of the loads owns the marker, and
 * only the owner deletes it on finishing.
 */
final class PendingLoads {
    private static final Logger LOG = LoggerFactory.getLogger(PendingLoads.class);

    /**
     * The options for writing a marker, which is a key that records that a cache entry is being loaded. A marker
     * expires after one hour, so a node that crashes during a load does not leave the marker behind forever. If a load
     * takes longer than that, its value is not cached.
     */
    private static final PutOptions MARKER = PutOptions.defaults().expireAfter(Duration.ofHours(1));

    private static final long NOT_OWNER = 0;

    private final KeyValueStore store;
    private final DistributedMap<Bytes, Bytes> entries;
    private final DistributedMap<String, Bytes> markers;

    PendingLoads(ElastickvNode node, DistributedMap<Bytes, Bytes> entries) {
        this.store = node.store();
        this.entries = entries;
        // Name the map of markers after a digest of the cache's map name. Adding a prefix to the name itself could
        // exceed the maximum length of a map name.
        UUID digest = UUID.nameUUIDFromBytes(entries.name().getBytes(UTF_8));
        this.markers = node.map("jcache.loads|" + digest, Codecs.utf8(), Codecs.bytes());
    }

    /**
     * Returns the store key of the marker that exists while the given cache entry is being loaded. The marker is in the
     * same slot as the entry, so one atomic batch can change both.
     */
    Bytes markerOf(Bytes key) {
        return markers.storeKey(SlotTags.companionOf(entries.storeKey(key)));
    }

    /** Cancels all loads in progress. A caller that empties the cache must call this method first. */
    void cancelAll() {
        Calls.run(markers::clear);
    }

    /**
     * Registers that a key is being loaded, by writing a marker (a separate key in the store). If another load of the
     * key has already written the marker, the two loads share it.
     *
     * <p>When several loads (calls of the cache loader) run for one key, the first load writes the marker key and
     * becomes its owner. The owner deletes the marker when it finishes. A load may cache its value only while the
     * marker exists, so any load that finishes after the owner caches nothing.
     *
     * <p>Pass true for {@code replaces} if the loaded value must overwrite the cached entry. The new load then takes
     * over the ownership of an existing marker key, so the earlier load can no longer delete the marker. Without the
     * takeover, the earlier load could finish first, cache its older data and delete the marker. Deleting the marker
     * would cancel the new load.
     */
    Load begin(Bytes key, boolean replaces) {
        Bytes marker = markerOf(key);
        try {
            while (true) {
                Bytes token = Bytes.utf8(UUID.randomUUID().toString());
                List<WriteResult> results = store.execute(Batch.builder()
                                .put(marker, token, MARKER.when(Condition.absent()))
                                .get(marker)
                                .build())
                        .results();
                boolean created = results.get(0).applied();
                VersionedValue current = results.get(1).previous().orElseThrow();
                if (created || !replaces) {
                    return new Load(marker, current.value(), created ? current.version() : NOT_OWNER, null);
                }
                WriteResult taken = store.put(marker, current.value(), MARKER.when(Condition.valueIs(current.value())));
                if (taken.applied()) {
                    return new Load(marker, current.value(), taken.version(), null);
                }
            }
        } catch (OverloadedException e) {
            // The node's memory is full, so the marker key that records this load could not be written. Do not fail:
            // reads, and entry processors that remove an entry, must work on a full node too. Instead, return a Load
            // that counts as cancelled, because its empty token matches no stored marker. The cache loader then runs,
            // but its result is not cached.
            return new Load(marker, Bytes.empty(), NOT_OWNER, e);
        } catch (ElastickvException e) {
            throw new CacheException(e);
        }
    }

    /** One load in progress. Not thread-safe. */
    final class Load implements AutoCloseable {
        private final Bytes marker;
        private final Bytes token;
        private final @Nullable OverloadedException refusal;
        private long ownedVersion;

        private Load(Bytes marker, Bytes token, long ownedVersion, @Nullable OverloadedException refusal) {
            this.marker = marker;
            this.token = token;
            this.ownedVersion = ownedVersion;
            this.refusal = refusal;
        }

        /**
         * Throws an exception if this load is not registered. A load is unregistered if an overloaded node refused to
         * store the load's marker key.
         */
        void checkRegistered() {
            if (refusal != null) {
                throw new CacheException(refusal);
            }
        }

        /** Returns whether the loaded value may be stored. The result is false if the load has been cancelled. */
        boolean isValid(Transaction transaction) {
            return refusal == null && transaction.get(marker).equals(Optional.of(token));
        }

        /** Deletes the marker in the transaction that stores the loaded value, if this load still owns the marker. */
        void end(Transaction transaction) {
            if (ownedVersion != NOT_OWNER
                    && transaction
                            .getVersioned(marker)
                            .filter(found -> found.version() == ownedVersion)
                            .isPresent()) {
                transaction.delete(marker);
            }
        }

        /**
         * Records that the transaction passed to {@link #end} has committed. {@link #close} then does not try to delete
         * the marker again.
         */
        void ended() {
            ownedVersion = NOT_OWNER;
        }

        @Override
        public void close() {
            try {
                if (ownedVersion != NOT_OWNER) {
                    store.delete(marker, Condition.versionIs(ownedVersion));
                }
            } catch (ElastickvException e) {
                LOG.debug("Cannot delete a load marker of {}. The marker will expire.", entries.name(), e);
            }
        }
    }
}
