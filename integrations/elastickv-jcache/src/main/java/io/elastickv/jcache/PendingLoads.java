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
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a slow load from storing a value that another node has invalidated in the meantime (ADR 0037).
 *
 * <p>A load writes a marker with a random token before it calls the loader, and stores the loaded value only if the
 * token is still there. Every other write or removal of the entry deletes the marker. Concurrent loads of a key share
 * the token, so they do not cancel each other. One of those loads owns the marker and deletes it at the end.
 */
final class PendingLoads {
    private static final Logger LOG = LoggerFactory.getLogger(PendingLoads.class);

    /** The expiry removes the markers of crashed nodes. A load that takes longer is not cached. */
    private static final PutOptions MARKER = PutOptions.defaults().expireAfter(Duration.ofHours(1));

    private static final long NOT_OWNER = 0;

    private final KeyValueStore store;
    private final DistributedMap<Bytes, Bytes> entries;
    private final DistributedMap<String, Bytes> markers;

    PendingLoads(ElastickvNode node, DistributedMap<Bytes, Bytes> entries) {
        this.store = node.store();
        this.entries = entries;
        // The name of the cache's map may already have the maximum length.
        UUID digest = UUID.nameUUIDFromBytes(entries.name().getBytes(UTF_8));
        this.markers = node.map("jcache.loads|" + digest, Codecs.utf8(), Codecs.bytes());
    }

    /** Returns the store key of an entry's marker. The marker is in the same slot as the entry. */
    Bytes markerOf(Bytes key) {
        return markers.storeKey(SlotTags.companionOf(entries.storeKey(key)));
    }

    /** Cancels all loads in progress. A caller that empties the cache must call this method first. */
    void cancelAll() {
        Calls.run(markers::clear);
    }

    /**
     * Registers a load. A load that {@code replaces} an entry takes over the marker, so that an earlier load, which may
     * have read older data, does not delete the marker when it ends.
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
            // A full node must still serve reads and entry processors that remove. An empty token matches no marker.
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

        /** Throws if the store refused to write the marker. */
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
                // A batch has no conditional delete, but a put that has already expired has the same effect.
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
