package io.elastickv.embedded.internal.simulation;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * An operation on one partition, which can also be applied to a model to compute the expected result. The model is a
 * sorted map whose keys are the partition's sort keys. The model shares no code with the store.
 */
sealed interface PartitionRequest {

    /** Applies the operation to the model, and returns the result that a client must receive. */
    Object applyTo(NavigableMap<Integer, String> entries);

    /** Returns whether the operation only reads. */
    default boolean reads() {
        return this instanceof Get || this instanceof Page || this instanceof Count;
    }

    /** Returns whether the operation is a page, a count or a range delete. */
    default boolean isRange() {
        return this instanceof Page || this instanceof Count || this instanceof DeleteRange;
    }

    /** A lower or upper bound of a range. */
    record Bound(int key, boolean inclusive) {}

    /** A range of sort keys. A null bound is the end of the partition. */
    record Range(@Nullable Bound lower, @Nullable Bound upper) {

        static final Range ALL = new Range(null, null);

        boolean contains(int key) {
            return (lower == null || key > lower.key || (lower.inclusive && key == lower.key))
                    && (upper == null || key < upper.key || (upper.inclusive && key == upper.key));
        }

        @Override
        public String toString() {
            return (lower == null ? "(" : (lower.inclusive ? "[" : "(") + lower.key) + ".."
                    + (upper == null ? ")" : upper.key + (upper.inclusive ? "]" : ")"));
        }
    }

    /**
     * Atomically writes one value to the keys from {@code first} to {@code last}, inclusive. The result is always true.
     *
     * @param ttlMillis the time to live, or 0 if the entries do not expire
     */
    record Put(int first, int last, String value, long ttlMillis) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            for (int key = first; key <= last; key++) {
                entries.put(key, value);
            }
            return true;
        }
    }

    /** Deletes one key. The result is whether the key existed. */
    record Delete(int key) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            return entries.remove(key) != null;
        }
    }

    /** Deletes a range. The result is the number of deleted keys. */
    record DeleteRange(Range range) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            long before = entries.size();
            entries.keySet().removeIf(range::contains);
            return before - entries.size();
        }
    }

    /** Reads one key. The result is a list that contains the value, or an empty list. */
    record Get(int key) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            String value = entries.get(key);
            return value == null ? List.of() : List.of(value);
        }
    }

    /** Counts the keys of a range. */
    record Count(Range range) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            return entries.keySet().stream().filter(range::contains).count();
        }
    }

    /**
     * Reads the first entries of a range. The result is the list of the entries. The methods {@code first()} and
     * {@code last()} of the public API read a page with the limit 1.
     */
    record Page(Range range, boolean reverse, int limit) implements PartitionRequest {
        @Override
        public Object applyTo(NavigableMap<Integer, String> entries) {
            NavigableMap<Integer, String> ordered = reverse ? entries.descendingMap() : entries;
            return ordered.entrySet().stream()
                    .filter(entry -> range.contains(entry.getKey()))
                    .limit(limit)
                    .map(entry -> Map.entry(entry.getKey(), entry.getValue()))
                    .toList();
        }

        /** Returns the request for the keys that follow {@code key} in the direction of this page. */
        Page beyond(int key) {
            Bound cursor = new Bound(key, false);
            return new Page(reverse ? new Range(range.lower, cursor) : new Range(cursor, range.upper), reverse, limit);
        }

        /** Returns the request for all keys of the range up to and including {@code key}. */
        Page through(int key) {
            Bound end = new Bound(key, true);
            return new Page(
                    reverse ? new Range(end, range.upper) : new Range(range.lower, end), reverse, Integer.MAX_VALUE);
        }
    }
}
