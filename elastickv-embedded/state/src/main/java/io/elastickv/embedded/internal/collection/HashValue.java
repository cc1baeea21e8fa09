package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A map from fields to values, stored in a {@link FieldTable}.
 *
 * <p>Redis lists the fields of a small hash in the order of insertion, and applications have come to rely on that. A
 * hash does the same until its size, or the length of a field or value, exceeds the {@link Thresholds}.
 */
public final class HashValue {
    private final FieldTable table;
    private final Thresholds thresholds;

    private HashValue(StoredCollection collection) {
        this.table = collection.table();
        this.thresholds = collection.thresholds();
    }

    /** Returns the hash of a key, or null if the key does not exist. */
    public static @Nullable HashValue find(Keyspace keyspace, Bytes key) {
        StoredCollection collection = keyspace.find(key, ValueType.HASH);
        return collection == null ? null : new HashValue(collection);
    }

    /** Returns the hash of a key, which is empty if the key does not exist. */
    public static HashValue findOrCreate(Keyspace keyspace, Bytes key) {
        return new HashValue(keyspace.findOrCreate(key, ValueType.HASH));
    }

    public long size() {
        return table.size();
    }

    /** Returns the value of a field, or null if the hash does not contain the field. */
    public byte @Nullable [] get(byte[] field) {
        return table.get(field);
    }

    /** Sets the value of a field, and returns whether the field is new. */
    public boolean put(byte[] field, byte[] value) {
        boolean added = table.put(field, value) == null;
        if (table.isOrdered()
                && (table.size() > thresholds.hashFields()
                        || Math.max(field.length, value.length) > thresholds.hashValueBytes())) {
            table.dropOrder();
        }
        return added;
    }

    /** Removes a field, and returns whether the hash contained it. */
    public boolean remove(byte[] field) {
        return table.remove(field) != null;
    }

    /** Reads the pages of several fields with one request. */
    public void prefetch(List<byte[]> fields) {
        table.prefetch(fields);
    }

    /** Returns all fields with their values. The hash must not be changed during the iteration. */
    public Iterator<Entry> iterator() {
        return table.iterator();
    }

    /** Visits some fields and returns the next cursor, as described for {@link FieldTable#scan}. */
    public long scan(long cursor, int count, Consumer<Entry> visitor) {
        return table.scan(cursor, count, visitor);
    }

    /** Returns a random field of a hash that is not empty. */
    public Entry random(RandomGenerator random) {
        return table.random(random);
    }

    /** Returns {@code count} distinct random fields, or all fields if the hash has no more than that. */
    public List<Entry> sample(long count, RandomGenerator random) {
        return table.sample(count, random);
    }
}
