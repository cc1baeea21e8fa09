package io.elastickv.jcache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.api.internal.SlotTags;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
 * <p>Concurrent loads of a key share the token, so they do not cancel each other. One of those loads owns the marker
 * and deletes the marker when it finishes.
 */
final class PendingLoads {
    private static final Logger LOG = LoggerFactory.getLogger(PendingLoads.class);

    /**
     * The options for writing the marker of a load in progress. A marker expires after one hour, so a node that crashes
     * during a load does not leave the marker behind forever. If a load takes longer than that, its value is not
     * cached.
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
     * Registers a load of a key by writing the key's marker, or by sharing the marker of a load that is already in
     * progress.
     *
     * <p>If {@code replaces} is true, the load is meant to overwrite an existing entry, and it becomes the owner of a
     * shared marker. Otherwise, an earlier load, which may have read older data, would delete the marker when it ends
     * and thereby cancel this load.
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
            // A node whose memory is full rejects the marker, but reads and entry processors that remove entries must
            // still work. Continue with an empty token, which matches no marker, so the loaded value is not cached.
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

        /** Throws if the store rejected this load's marker because the node was overloaded. */
        void checkRegistered() {
            if (refusal != null) {
                throw new CacheException(refusal);
            }
        }

        boolean isCancelled() {
            return Calls.get(() -> store.get(marker))
                    .filter(found -> found.value().equals(token))
                    .isEmpty();
        }

        /** Executes the batch unless this load was cancelled, and returns whether the batch was applied. */
        boolean commit(Batch.Builder batch) {
            if (refusal != null) {
                return false;
            }
            batch.require(marker, Condition.valueIs(token));
            if (ownedVersion != NOT_OWNER) {
                // Delete the marker only if this load still owns it. A batch has no conditional delete, so use a
                // conditional put with an expiry in the past, which has the same effect.
                batch.put(
                        marker,
                        token,
                        PutOptions.defaults()
                                .when(Condition.versionIs(ownedVersion))
                                .expiry(Expiry.at(Instant.EPOCH)));
            }
            boolean applied = Calls.get(() -> store.execute(batch.build())).applied();
            if (applied) {
                ownedVersion = NOT_OWNER;
            }
            return applied;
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
