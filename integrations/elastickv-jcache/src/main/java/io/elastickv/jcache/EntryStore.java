package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Versioned;
import java.security.SecureRandom;
import javax.cache.CacheException;
import javax.cache.configuration.Configuration;
import javax.cache.event.EventType;
import javax.cache.expiry.Duration;
import org.jspecify.annotations.Nullable;

/** The entries of a cache in its map. Every write is conditional on the version that was read. */
final class EntryStore<K, V> {
    final DistributedMap<Bytes, Bytes> map;
    final long origin = new SecureRandom().nextLong();
    private final ElastickvNode node;
    private final Class<K> keyType;
    private final Class<V> valueType;
    private final Codec<K> keys;
    private final Codec<V> values;

    EntryStore(NodeCacheManager manager, String name, Configuration<K, V> settings) {
        node = manager.node();
        map = manager.mapOf(name);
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
        return keys.encode(keyType.cast(requireNonNull(key, "key")));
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

    /** A null {@code life} keeps the expiry. */
    boolean write(Bytes key, long version, Bytes stored, @Nullable Duration life) {
        return Calls.get(() ->
                map.withExpiry(life == null ? Expiry.keep() : expiry(life)).compareAndSet(key, version, stored));
    }
    /** Writes a note and deletes it in one step. Only watches see it, and tell a removal from a clear by it. */
    boolean remove(Bytes key, long version, EventType why) {
        Bytes at = map.storeKey(key);
        return execute(ifVersion(at, version).put(at, wrap(why, Bytes.empty())).delete(at));
    }
    /** Does nothing if the entry was written meanwhile, as that write has decided on the expiry. */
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
            // Without the cause, as a parser's message may quote the data.
            throw new CacheException(map.name() + ": cannot read a " + codec.typeName() + ": "
                    + e.getClass().getName());
        }
    }
}
