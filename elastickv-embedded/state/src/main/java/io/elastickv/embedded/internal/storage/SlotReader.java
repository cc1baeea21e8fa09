package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consistent view of one slot, valid only during {@link ShardStore#read}. The view includes system keys and entries
 * that have expired but have not been removed yet.
 */
public interface SlotReader {

    /** Returns the log time, which is the largest timestamp of the commands whose changes this view includes. */
    long logTimeMillis();

    /**
     * Returns how many times the slot has changed. A result of 0 implies that the slot is empty. To check that a slot
     * has not changed between two reads, compare both this count and {@link #identity}.
     */
    long changeCount();

    /** Returns the object whose changes {@link #changeCount} counts. */
    default Object identity() {
        return this;
    }

    /** Returns false if the slot has changed since this view was opened. Only a store on disk allows such changes. */
    default boolean isCurrent() {
        return true;
    }

    /** Returns the entry of a key, or null if the slot has no such key. */
    @Nullable
    StoredValue get(byte[] key);

    /** Returns an entry's version, expiry time and value length, or null if the slot has no such key. */
    @Nullable
    EntryInfo describe(byte[] key);

    /**
     * Returns the smallest keys of an interval in ascending order, or the largest keys in descending order if
     * {@code reverse} is true. Takes O(log n + limit) time.
     */
    List<byte[]> keys(KeyInterval interval, boolean reverse, int limit);

    /**
     * Returns the number of keys in an interval, including expired keys. Takes O(log n) time in memory. A store on disk
     * also reads up to a few thousand keys, or each key of an interval that spans several maps.
     */
    long count(KeyInterval interval);

    /**
     * Returns the number of keys in an interval that have expired by {@code nowMillis}. Takes time proportional to the
     * number of expired keys in the whole slot.
     */
    long countExpired(KeyInterval interval, long nowMillis);

    /** Returns the number of keys in an interval that have not expired at the given time. */
    default long countLive(KeyInterval interval, long nowMillis) {
        return count(interval) - countExpired(interval, nowMillis);
    }

    /**
     * Returns non-empty intervals that together contain all keys of a space and no other key.
     *
     * @param space a space of hidden keys, or 0 for the keys that applications see
     */
    List<KeyInterval> intervalsOf(byte space);

    /**
     * Returns whether a key of this slot may have expired by {@code nowMillis}. If the result is false, the caller can
     * list keys without checking their expiry times. Takes constant time.
     */
    boolean mayHaveExpired(long nowMillis);
}
