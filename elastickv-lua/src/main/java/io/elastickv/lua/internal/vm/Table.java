package io.elastickv.lua.internal.vm;

import java.util.Arrays;

/**
 * A Lua table, without the effects of its metatable.
 *
 * <p>A table has an array for the values of the keys 1 to n, and a hash part for all other entries. The hash part keeps
 * insertion order. A removed entry keeps its place there until the hash part is full, so a script can remove entries
 * while it iterates over the table.
 *
 * <p>When a table's hash part is full, the size n of its array is chosen again: n becomes the largest power of two for
 * which more than half of the keys 1 to n have a value. Standard Lua uses the same rule. The rule matters because the
 * length of a list with nil holes depends on n, so this length is usually the same as in Redis.
 */
public final class Table extends HeapObject {

    private static final int OWN_BYTES = 112;
    private static final int ITEM_BYTES = 8;
    private static final int ENTRY_BYTES = 24;
    private static final int[] NO_LINKS = {};

    private Object[] items = Values.NONE;
    private Object[] keys = Values.NONE;
    private Object[] values = Values.NONE;

    /** The first half holds each bucket's first entry, and the second half each entry's successor, both plus one. */
    private int[] links = NO_LINKS;

    private int used;
    private Table metatable;
    private boolean readOnly;

    /** Creates an empty table. */
    public Table(Meter meter) {
        this(meter, 0, 0);
    }

    /** Creates a table with room for the given numbers of list items and of other entries. */
    public Table(Meter meter, int itemCount, int entryCount) {
        meter.allocate(OWN_BYTES);
        if (itemCount > 0 || entryCount > 0) {
            resize(meter, itemCount, entryCount);
        }
    }

    /** Returns a cheap read-only copy of this read-only table. Java code may replace the copy's named values. */
    public Table copy(Meter meter) {
        Table copy = new Table(meter);
        copy.items = items;
        copy.keys = keys;
        copy.links = links;
        copy.used = used;
        copy.metatable = metatable;
        copy.readOnly = true;
        copy.values = values.clone();
        return copy;
    }

    /** Makes the table read-only, so that runs can share the table, and returns the table. */
    public Table freeze() {
        readOnly = true;
        return this;
    }

    /** Returns whether scripts are forbidden to modify the table. */
    public boolean isReadOnly() {
        return readOnly;
    }

    /** Returns the metatable, or null. */
    public Table metatable() {
        return metatable;
    }

    /** Sets or, for null, removes the metatable. */
    public void metatable(Table metatable) {
        this.metatable = metatable;
    }

    /** Returns the value of an integer key, or null. */
    public Object item(long index) {
        if (index >= 1 && index <= items.length) {
            return items[(int) index - 1];
        }
        return used == 0 ? null : get((double) index);
    }

    /** Returns the value of a key, or null. */
    public Object get(Object key) {
        int index = listIndex(key);
        if (index > 0 && index <= items.length) {
            return items[index - 1];
        }
        int entry = find(key);
        return entry < 0 ? null : values[entry];
    }

    /** Sets the value of an integer key. */
    public void setItem(Meter meter, long index, Object value) {
        if (index >= 1 && index <= items.length) {
            items[(int) index - 1] = value;
        } else {
            put(meter, (double) index, value);
        }
    }

    /** Sets the value of a key, which must be neither nil nor NaN. A null value removes the entry. */
    public void put(Meter meter, Object key, Object value) {
        int index = listIndex(key);
        if (index > 0 && index <= items.length) {
            items[index - 1] = value;
            return;
        }
        int entry = find(key);
        if (entry >= 0) {
            values[entry] = value;
        } else if (value != null) {
            if (used == keys.length) {
                reorganize(meter, index);
            }
            place(key, value);
        }
    }

    /** Returns the result of Lua's length operator: an index that has a value, while the next index has none. */
    public int length() {
        long present = 0;
        long absent = items.length;
        if (absent == 0 || items[items.length - 1] != null) {
            present = items.length;
            absent = present + 1;
            while (item(absent) != null) {
                present = absent;
                absent *= 2;
                if (absent > Integer.MAX_VALUE) {
                    return firstGap();
                }
            }
        }
        while (absent - present > 1) {
            long middle = (present + absent) / 2;
            if (item(middle) == null) {
                absent = middle;
            } else {
                present = middle;
            }
        }
        return (int) present;
    }

    /** Returns the number of consecutive values that start at index 1. */
    public int firstGap() {
        int count = 0;
        while (item(count + 1L) != null) {
            count++;
        }
        return count;
    }

    /** Returns the first position at or after {@code from} that holds an entry, or -1. Positions start at 0. */
    public int nextPosition(int from) {
        for (int position = from; position < items.length + used; position++) {
            if (valueAt(position) != null) {
                return position;
            }
        }
        return -1;
    }

    /** Returns the position of a key, even if the key was removed during the current traversal, or -1. */
    public int positionOf(Object key) {
        int index = listIndex(key);
        if (index > 0 && index <= items.length) {
            return index - 1;
        }
        int entry = find(key);
        return entry < 0 ? -1 : items.length + entry;
    }

    /** Returns the key at a position. */
    public Object keyAt(int position) {
        return position < items.length ? (Object) (position + 1.0) : keys[position - items.length];
    }

    /** Returns the value at a position. */
    public Object valueAt(int position) {
        return position < items.length ? items[position] : values[position - items.length];
    }

    /** Grows the array so that it covers the keys 1 to {@code count}. */
    void reserveItems(Meter meter, int count) {
        if (count > items.length) {
            resize(meter, count, keys.length);
        }
    }

    /** Returns the key as a positive integer, or 0 if the key is anything else. */
    private static int listIndex(Object key) {
        if (key instanceof Double number) {
            int index = number.intValue();
            return index > 0 && index == number ? index : 0;
        }
        return 0;
    }

    private int bucket(Object key) {
        // Adding zero turns -0.0 into 0.0, because both are the same key.
        int hash = key instanceof Double number ? Double.hashCode(number + 0.0) : key.hashCode();
        hash = (hash ^ hash >>> 16) * 0x9E3779B9;
        return (hash ^ hash >>> 16) & (keys.length - 1);
    }

    private int find(Object key) {
        if (used == 0 || key == null) {
            return -1;
        }
        int entry = links[bucket(key)] - 1;
        while (entry >= 0 && !Values.rawEqual(key, keys[entry])) {
            entry = links[keys.length + entry] - 1;
        }
        return entry;
    }

    /** Stores a key that the table does not contain and has room for. */
    private void place(Object key, Object value) {
        int index = listIndex(key);
        if (index > 0 && index <= items.length) {
            items[index - 1] = value;
            return;
        }
        int bucket = bucket(key);
        keys[used] = key;
        values[used] = value;
        links[keys.length + used] = links[bucket];
        links[bucket] = ++used;
    }

    /** Resizes both parts to fit the present entries and one new key, whose {@link #listIndex} is {@code newIndex}. */
    private void reorganize(Meter meter, int newIndex) {
        int[] indexesByMagnitude = new int[33];
        indexesByMagnitude[magnitude(newIndex)]++;
        int total = 1;
        boolean removals = false;
        for (int position = 0; position < items.length + used; position++) {
            boolean inArray = position < items.length;
            if (valueAt(position) != null) {
                total++;
                indexesByMagnitude[magnitude(inArray ? position + 1 : listIndex(keys[position - items.length]))]++;
            } else if (!inArray) {
                removals = true;
            }
        }
        int arraySize = 0;
        int inArray = 0;
        int covered = 0;
        for (int power = 0; power < 30 && (1 << power) / 2 < total; power++) {
            covered += indexesByMagnitude[power];
            if (covered > (1 << power) / 2) {
                arraySize = 1 << power;
                inArray = covered;
            }
        }
        int others = total - inArray;
        // Without spare room, a table that alternates between removals and insertions would be rebuilt every time.
        resize(meter, arraySize, removals ? others + total / 4 : others);
    }

    /** Returns the exponent of the smallest power of two that is at least {@code index}, or 32 for index 0. */
    private static int magnitude(int index) {
        return 32 - Integer.numberOfLeadingZeros(index - 1);
    }

    private void resize(Meter meter, int itemCount, int entryCount) {
        int capacity = entryCount == 0 ? 0 : 1 << magnitude(entryCount);
        long bytes = (long) ITEM_BYTES * itemCount + (long) ENTRY_BYTES * capacity;
        meter.allocate(bytes);
        meter.scan(bytes);
        Object[] oldItems = items;
        Object[] oldKeys = keys;
        Object[] oldValues = values;
        items = itemCount == oldItems.length ? oldItems : Arrays.copyOf(oldItems, itemCount);
        keys = capacity == 0 ? Values.NONE : new Object[capacity];
        values = capacity == 0 ? Values.NONE : new Object[capacity];
        links = capacity == 0 ? NO_LINKS : new int[2 * capacity];
        used = 0;
        for (int i = itemCount; i < oldItems.length; i++) {
            if (oldItems[i] != null) {
                place(i + 1.0, oldItems[i]);
            }
        }
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldValues[i] != null) {
                place(oldKeys[i], oldValues[i]);
            }
        }
    }

    @Override
    boolean shared() {
        return readOnly;
    }

    @Override
    long measure(Census census) {
        census.addAll(items);
        census.addAll(keys);
        census.addAll(values);
        census.add(metatable);
        return OWN_BYTES + (long) ITEM_BYTES * items.length + (long) ENTRY_BYTES * keys.length;
    }
}
