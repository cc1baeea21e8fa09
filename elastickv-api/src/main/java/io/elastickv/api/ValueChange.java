package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * The values of a key before and after a change, as reported by {@link Watch#withPreviousValues()}.
 *
 * @param <V> the type of the values
 * @param previous the value that was replaced, was deleted or expired; null if the key did not exist, and null for the
 *     current values that are sent after a {@link Change.Kind#RESET}
 * @param current the new value for {@link Change.Kind#PUT}; null if the key was deleted or expired
 */
public record ValueChange<V>(@Nullable V previous, @Nullable V current) {}
