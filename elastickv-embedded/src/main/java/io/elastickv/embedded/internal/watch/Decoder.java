package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;

/** Makes objects of the store's keys and values. */
public interface Decoder<K, V> {
    /** Leaves them as they are. */
    Decoder<Bytes, Bytes> RAW = new Raw(true);

    /** For who only drops what has changed. */
    Decoder<Bytes, Bytes> INVALIDATIONS = new Raw(false);

    /** Decodes nothing. */
    record Raw(boolean wantsState) implements Decoder<Bytes, Bytes> {
        @Override
        public Bytes key(Bytes storeKey) {
            return storeKey;
        }

        @Override
        public Bytes value(Bytes storeKey, Bytes value) {
            return value;
        }
    }

    K key(Bytes storeKey);

    V value(Bytes storeKey, Bytes value);

    /** Whether the present state is to follow a reset. */
    boolean wantsState();
}
