package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import org.jspecify.annotations.Nullable;

/** Converts the store's keys and values to the objects that subscribers receive. */
public interface Decoder<K, V> {
    /** Returns keys and values unchanged. */
    Decoder<Bytes, Bytes> RAW = raw(true);

    /**
     * The decoder for caches, which only evict the keys that changed and need no values. Like {@link #RAW}, this
     * decoder returns keys and values unchanged.
     *
     * <p>A subscriber that uses {@code INVALIDATIONS} is not sent the current entries after a RESET event, which tells
     * it to discard its copy of the data. A subscriber that uses {@code RAW} is sent all current entries, so that it
     * can rebuild its copy.
     */
    Decoder<Bytes, Bytes> INVALIDATIONS = raw(false);

    private static Decoder<Bytes, Bytes> raw(boolean wantsState) {
        return new Decoder<>() {
            @Override
            public Bytes key(Bytes storeKey) {
                return storeKey;
            }

            @Override
            public Bytes value(Bytes storeKey, Bytes value) {
                return value;
            }

            @Override
            public boolean wantsState() {
                return wantsState;
            }
        };
    }

    K key(Bytes storeKey);

    V value(Bytes storeKey, Bytes value);

    /**
     * Returns the value of the event for a change.
     *
     * @param previous the value before the change, or null if there was none or the watch does not report it
     * @param current the value after the change, or null if the key was removed
     */
    default @Nullable V valueOfChange(Bytes storeKey, @Nullable Bytes previous, @Nullable Bytes current) {
        return current == null ? null : value(storeKey, current);
    }

    /** Returns whether the subscriber receives all current entries after a reset. */
    boolean wantsState();
}
