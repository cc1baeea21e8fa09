package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Versioned;
import io.elastickv.jcache.PendingLoads.Load;
import java.security.SecureRandom;
import java.util.Collection;
import javax.cache.CacheException;
import javax.cache.configuration.Configuration;
import javax.cache.event.EventType;
import javax.cache.expiry.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the entries of a cache in the cache's map. A write is applied only if the entry still has the
 * version that the caller read.
 */
final class EntryStore<K, V> {
    final DistributedMap<Bytes, Bytes> map;
    final long origin = new SecureRandom().nextLong();
    final PendingLoads loads;
    private final ElastickvNode node;
    private final Class<K> keyType;
    private final Class<V> valueType;
    private final Codec<K> keys;
    private final Codec<V> values;

    EntryStore(NodeCacheManager manager, String name, Configuration<K, V> settings) {
        node = manager.node();
        map = manager.mapOf(name);
        loads = new PendingLoads(node, map);
        keyType = settings.getKeyType();
        valueType = settings.getValueType();
        if (settings instanceof CodecConfiguration<K, V> coded) {
            keys = coded.keys();
            values = coded.values();
        } else {
            keys = new SerialCodec<>(keyType, manager.getClassLoader());
            values = new SerialCodec<>(valueType, manager.getClassLoader());
        }
    }

    Bytes encodeKey(K key) {
        return keys.encodeKey(keyType.cast(requireNonNull(key, "key")));
    }

    Bytes encodeValue(V value) {
        return values.encode(valueType.cast(requireNonNull(value, "value")));
    }

    K key(Bytes key) {
        return decode(keys, key);
    }

    V value(Bytes stored) {
        return decode(values, Envelope.decode(stored).value());
    }

    @Nullable
    Versioned<Bytes> read(Bytes key) {
        return Calls.get(() -> map.getVersioned(key)).orElse(null);
    }

    boolean contains(K key) {
        return Calls.get(() -> map.containsKey(encodeKey(key)));
    }

    Bytes wrap(EventType type, Bytes value) {
        return new Envelope(type, origin, value).encode();
    }

    /**
     * Writes an entry if it still has the given version, and returns whether the entry was written.
     *
     * @param life the time to live, or null to keep the current expiry
     * @param load the cache load that this write belongs to, or null; if the load has been cancelled, nothing is
     *     written
     * @param cancelsLoads whether to cancel all loads of the key that are in progress; true if the value comes from the
     *     application and not from the cache loader
     */
    boolean write(
            Bytes key, long version, Bytes stored, @Nullable Duration life, @Nullable Load load, boolean cancelsLoads) {
        Bytes at = map.storeKey(key);
        Batch.Builder batch = ifVersion(at, version)
                .put(at, stored, PutOptions.defaults().expiry(life == null ? Expiry.keep() : expiry(life)));
        if (cancelsLoads) {
            batch.delete(loads.markerOf(key));
        }
        return load == null ? execute(batch) : load.commit(batch);
    }

    /**
     * Removes an entry if it still has the given version, and cancels the key's cache loads that are in progress.
     * Version 0 stands for an absent entry.
     *
     * <p>Listeners must receive an event for a removed entry but not for a cleared cache, and a watch reports both as a
     * plain deletion. This method therefore overwrites the entry with a note that gives the reason for the removal, and
     * deletes the entry in the same atomic batch. Only watches see the note.
     */
    boolean remove(Bytes key, long version, EventType reason) {
        Bytes at = map.storeKey(key);
        Batch.Builder batch = ifVersion(at, version).delete(loads.markerOf(key));
        return execute(
                version == 0
                        ? batch
                        : batch.put(at, wrap(reason, Bytes.empty())).delete(at));
    }

    /**
     * Removes outdated entries from the cache if {@code failure} shows that the node was overloaded, for example
     * because its memory is full. The cache writer has already stored the new values, but the cache could not, so the
     * cached values are out of date. Listeners receive no event for these removals.
     */
    void discardIfRefused(Collection<Bytes> stale, CacheException failure) {
        try {
            if (failure.getCause() instanceof OverloadedException) {
                node.store().deleteAll(stale.stream().map(loads::markerOf).toList());
                map.removeAll(stale);
            }
        } catch (ElastickvException e) {
            failure.addSuppressed(e);
        }
    }

    /**
     * Sets the expiry after an access. Does nothing if the entry was written in the meantime, because that write has
     * set the expiry.
     */
    void touch(Bytes key, long version, Duration life) {
        if (life.isZero()) {
            remove(key, version, EventType.EXPIRED);
        } else {
            Bytes at = map.storeKey(key);
            execute(ifVersion(at, version).expire(at, expiry(life)));
        }
    }

    private static Batch.Builder ifVersion(Bytes at, long version) {
        return Batch.builder().require(at, Condition.versionIs(version));
    }

    private boolean execute(Batch.Builder batch) {
        return Calls.get(() -> node.store().execute(batch.build())).applied();
    }

    private static Expiry expiry(Duration life) {
        long millis = life.isEternal() ? Long.MAX_VALUE : life.getTimeUnit().toMillis(life.getDurationAmount());
        return millis == Long.MAX_VALUE ? Expiry.never() : Expiry.after(java.time.Duration.ofMillis(millis));
    }

    private <T> T decode(Codec<T> codec, Bytes bytes) {
        try {
            return codec.decode(bytes);
        } catch (CacheException e) {
            throw e;
        } catch (RuntimeException e) {
            // The cause is left out because a parser's message may quote the stored data.
            throw new CacheException("A key or value in the map " + map.name() + " cannot be read as "
                    + codec.typeName() + ". Check that all nodes use the same codecs. The codec threw "
                    + e.getClass().getName());
        }
    }
}
