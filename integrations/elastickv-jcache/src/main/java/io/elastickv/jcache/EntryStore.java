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
     * <p>Cache listeners must receive an event when an entry is removed, but not when the cache is cleared. Their
     * events come from a watch on the cache's map, and the watch reports both cases as a plain deletion. To mark a
     * removal, this method first overwrites the entry with a value that contains {@code reason}, and then deletes the
     * entry in the same atomic batch. Only watches see that value.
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
     * Removes the entries with the keys {@code stale} from the cache, if {@code failure} shows that the node was
     * overloaded, for example because its memory is full. These entries are out of date: the application's
     * {@code CacheWriter} has already stored new values in the external system, but the cache could not store them.
     * Listeners receive no event for these removals.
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
     * Sets the expiry of an entry that was just accessed. Does nothing if the entry no longer has the given version,
     * because the write that changed the version has set the expiry.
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
