package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;

/** Converts the store's keys and values to the objects that subscribers receive. */
public interface Decoder<K, V> {
    /** Returns keys and values unchanged. */
    Decoder<Bytes, Bytes> RAW = new Raw(true);

    /**
     * Like {@link #RAW}, but the subscriber does not receive the current entries after a reset. Used by caches, which
     * only remove changed keys.
     */
    Decoder<Bytes, Bytes> INVALIDATIONS = new Raw(false);

    /** A decoder that returns the stored bytes. */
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

    /** Returns whether the subscriber receives all current entries after a reset. */
    boolean wantsState();
}
