package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A set of byte strings. The members are the fields of a {@link FieldTable}, and have empty values.
 *
 * <p>Redis lists a small set of integers in numeric order, and applications have come to rely on that, so this class
 * does the same. A set loses the numeric order when it gets a member that is not an integer, or when it grows beyond
 * {@link Thresholds#setIntegers()} members. Removing those members again does not restore the order.
 */
public final class SetValue {
    private final FieldTable table;
    private final long maxSortedIntegers;

    private SetValue(StoredCollection collection) {
        this.table = collection.table();
        this.maxSortedIntegers = collection.thresholds().setIntegers();
    }

    /** Returns the set of a key, or null if the key does not exist. */
    public static @Nullable SetValue find(Keyspace keyspace, Bytes key) {
        StoredCollection collection = keyspace.find(key, ValueType.SET);
        return collection == null ? null : new SetValue(collection);
    }

    /** Returns the set of a key, which is empty if the key does not exist. */
    public static SetValue findOrCreate(Keyspace keyspace, Bytes key) {
        return new SetValue(keyspace.findOrCreate(key, ValueType.SET));
    }

    public long size() {
        return table.size();
    }

    public boolean contains(byte[] member) {
        return table.get(member) != null;
    }

    /** Adds a member, and returns whether the member is new. */
    public boolean add(byte[] member) {
        boolean added = table.putIfAbsent(member, Node.NO_BYTES) == null;
        if (added && table.isOrdered() && (table.size() > maxSortedIntegers || !isInteger(member))) {
            table.dropOrder();
        }
        return added;
    }

    /** Removes a member, and returns whether the set contained it. */
    public boolean remove(byte[] member) {
        return table.remove(member) != null;
    }

    /** Reads the pages of several members with one request. */
    public void prefetch(List<byte[]> members) {
        table.prefetch(members);
    }

    /** Returns all members. The set must not be changed during the iteration. */
    public Iterator<byte[]> iterator() {
        Iterator<Entry> entries = table.iterator();
        if (table.isOrdered()) {
            List<byte[]> members = new ArrayList<>();
            entries.forEachRemaining(entry -> members.add(entry.key()));
            members.sort(Comparator.comparingLong(SetValue::parseInteger));
            return members.iterator();
        }
        return new MappedIterator<>(entries, Entry::key);
    }

    /** Visits some members and returns the next cursor, as described for {@link FieldTable#scan}. */
    public long scan(long cursor, int count, Consumer<byte[]> visitor) {
        if (table.isOrdered()) {
            iterator().forEachRemaining(visitor);
            return 0;
        }
        return table.scan(cursor, count, entry -> visitor.accept(entry.key()));
    }

    /** Returns a random member of a set that is not empty. */
    public byte[] random(RandomGenerator random) {
        return table.random(random).key();
    }

    /** Returns {@code count} distinct random members, or all members if the set has no more than that. */
    public List<byte[]> sample(long count, RandomGenerator random) {
        return count >= size()
                ? Sampling.fromAll(iterator(), count, random)
                : table.sample(count, random).stream().map(Entry::key).toList();
    }

    /** Removes and returns up to {@code count} random members. */
    public List<byte[]> pop(long count, RandomGenerator random) {
        List<byte[]> members = sample(count, random);
        members.forEach(table::remove);
        return members;
    }

    /** Returns the name of the encoding that Redis would use for this set. */
    public String encoding() {
        return table.isOrdered() ? "intset" : "hashtable";
    }

    /** Returns whether a member is the shortest decimal form of a {@code long}. */
    private static boolean isInteger(byte[] member) {
        if (member.length == 0 || member.length > 20 || member[0] > '9' || member[0] < '-') {
            return false;
        }
        String text = new String(member, ISO_8859_1);
        try {
            return Long.toString(Long.parseLong(text)).equals(text);
        } catch (NumberFormatException e) {
            return false;
        }
    }

    private static long parseInteger(byte[] member) {
        try {
            return Long.parseLong(new String(member, ISO_8859_1));
        } catch (NumberFormatException e) {
            throw Input.damaged("a set of integers contains another member");
        }
    }
}
