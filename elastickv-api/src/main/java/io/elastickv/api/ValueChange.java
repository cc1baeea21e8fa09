package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * The values of a key before and after a change, as reported by {@link Watch#withPreviousValues()}.
 *
 * @param <V> the type of the values
 * @param previous the value that the key had before the change, or null if the key did not exist. After a
 *     {@link Change.Kind#RESET}, the watch sends the current values of the watched keys; in those events,
 *     {@code previous} is also null.
 * @param current the new value for {@link Change.Kind#PUT}; null if the key was deleted or expired
 */
public record ValueChange<V>(@Nullable V previous, @Nullable V current) {}
