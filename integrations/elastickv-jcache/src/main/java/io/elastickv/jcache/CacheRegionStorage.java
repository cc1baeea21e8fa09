package io.elastickv.jcache;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import io.elastickv.api.Versioned;
import io.elastickv.jcache.internal.hibernate.RegionStorage;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/** Offers the entries of an open cache to Hibernate's regions. */
record CacheRegionStorage<K, V>(ElastickvNode node, EntryStore<K, V> store, Operations<K, V> operations)
        implements RegionStorage {
    @Override
    public DistributedMap<Bytes, Bytes> map() {
        return store.map;
    }

    @Override
    public void alwaysGiveWay() {
        store.alwaysGiveWay();
    }

    @Override
    @SuppressWarnings("unchecked") // The store checks the type.
    public Bytes encodeKey(Object key) {
        return store.encodeKey((K) key);
    }

    @Override
    @SuppressWarnings("unchecked") // The store checks the type.
    public Bytes encodeValue(Object value) {
        return store.encodeValue((V) value);
    }

    @Override
    public Object decodeValue(Bytes value) {
        return store.decodeValue(value);
    }

    @Override
    public @Nullable Bytes read(Bytes key) {
        return valueOf(operations.readStored(key));
    }

    @Override
    public @Nullable Bytes peek(Bytes key) {
        store.failures.prepare(store.map.storeKey(key));
        return valueOf(Calls.get(() -> store.map.getVersioned(key)).orElse(null));
    }

    @Override
    public boolean putIf(Bytes key, Bytes value, PutCondition condition) {
        return operations.putIf(key, value, (transaction, found) -> condition.holds(transaction, valueOf(found)));
    }

    @Override
    public void putPermanently(Transaction transaction, Bytes key, Bytes value) {
        transaction.put(store.map.storeKey(key), store.wrap(EventType.UPDATED, value));
    }

    private static @Nullable Bytes valueOf(@Nullable Versioned<Bytes> found) {
        return found == null ? null : Envelope.decode(found.value()).value();
    }
}
