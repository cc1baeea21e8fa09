package io.elastickv.jcache;

import javax.cache.Cache;

/** An immutable copy of a cache entry. */
record CacheEntry<K, V>(K key, V value) implements Cache.Entry<K, V> {
    @Override
    public K getKey() {
        return key;
    }

    @Override
    public V getValue() {
        return value;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Calls.unwrap(this, type);
    }
}
