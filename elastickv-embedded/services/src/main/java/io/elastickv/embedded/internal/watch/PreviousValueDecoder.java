package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.ValueChange;
import org.jspecify.annotations.Nullable;

/**
 * The decoder for a watch that reports both the previous and the new value of a key. Applies the decoder of an ordinary
 * watch to each of the two values.
 */
record PreviousValueDecoder<K, V>(Decoder<K, V> decoder) implements Decoder<K, ValueChange<V>> {

    /** Converts an event to the event that a watch without previous values would deliver. */
    static <K, V> Change<K, V> withoutPrevious(Change<K, ValueChange<V>> change) {
        ValueChange<V> values = change.value();
        return new Change<>(
                change.kind(),
                change.key(),
                values == null ? null : values.current(),
                change.version(),
                change.cursor());
    }

    @Override
    public K key(Bytes storeKey) {
        return decoder.key(storeKey);
    }

    @Override
    public ValueChange<V> value(Bytes storeKey, Bytes value) {
        return valueOfChange(storeKey, null, value);
    }

    @Override
    public ValueChange<V> valueOfChange(Bytes storeKey, @Nullable Bytes previous, @Nullable Bytes current) {
        return new ValueChange<>(
                previous == null ? null : decoder.value(storeKey, previous),
                current == null ? null : decoder.value(storeKey, current));
    }

    @Override
    public boolean wantsState() {
        return decoder.wantsState();
    }
}
