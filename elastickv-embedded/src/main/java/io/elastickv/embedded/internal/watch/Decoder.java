package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;

/** Makes objects of the store's keys and values. */
public interface Decoder<K, V> {
    /** Leaves them as they are. */
    Decoder<Bytes, Bytes> RAW = new Decoder<>() {
        @Override
        public Bytes key(Bytes storeKey) {
            return storeKey;
        }

        @Override
        public Bytes value(Bytes storeKey, Bytes value) {
            return value;
        }
    };

    K key(Bytes storeKey);

    V value(Bytes storeKey, Bytes value);
}
