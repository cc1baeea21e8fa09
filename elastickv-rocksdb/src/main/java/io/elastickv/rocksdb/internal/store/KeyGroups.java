package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys of each key group in each slot. A key group is one map or one kind of system key. A group needs eight
 * bytes for each slot in which it has keys. Not thread-safe.
 */
final class KeyGroups {
    private static final int GROUP_OVERHEAD_BYTES = 128;
    private static final int COUNT_BITS = 48;
    private static final long MAX_COUNT = (1L << COUNT_BITS) - 1;

    private static final class Group {
        /** Each cell has a slot in its upper bits and a positive count in its lower bits. The cells are sorted. */
        long[] cells = new long[1];

        int size;
        long total;

        /** Returns the position of the first cell at or after a slot. */
        int position(int slot) {
            return -Arrays.binarySearch(cells, 0, size, (long) slot << COUNT_BITS) - 1;
        }

        int slotAt(int position) {
            return position < size ? (int) (cells[position] >>> COUNT_BITS) : Integer.MAX_VALUE;
        }

        void add(int slot, long change) {
            int at = position(slot);
            if (slotAt(at) != slot) {
                cells = size == cells.length ? Arrays.copyOf(cells, size + size / 4 + 1) : cells;
                System.arraycopy(cells, at, cells, at + 1, size++ - at);
                cells[at] = (long) slot << COUNT_BITS;
            }
            cells[at] += change;
            total += change;
            if ((cells[at] & MAX_COUNT) == 0) {
                System.arraycopy(cells, at + 1, cells, at, --size - at);
                cells = size < cells.length / 4 ? Arrays.copyOf(cells, 2 * size) : cells;
            }
        }
    }

    private final Map<ByteKey, Group> groups = new HashMap<>();
    private final StoredBytes.Account heap = StoredBytes.HEAP.open();

    /** Returns the group of a key or a prefix, or null if there is none. */
    static @Nullable ByteKey of(byte[] key) {
        int length = ReservedKeys.groupLength(key);
        return length == 0 ? null : new ByteKey(Arrays.copyOf(key, length));
    }

    /** Returns whether the keys of an interval all belong to the same group, or all to none. */
    static boolean haveSameGroup(KeyInterval keys) {
        ByteKey group = of(keys.from());
        return group != null
                ? RangeTally.isWithin(keys, group.bytes)
                : ReservedKeys.prefixes().stream().map(KeyInterval::withPrefix).noneMatch(keys::overlaps);
    }

    void add(ByteKey name, int slot, long change) {
        Group group = groups.computeIfAbsent(name, absent -> new Group());
        long before = heapBytes(name, group);
        group.add(slot, change);
        heap.add(heapBytes(name, group) - before);
        if (group.size == 0) {
            groups.remove(name);
        }
    }

    private static long heapBytes(ByteKey name, Group group) {
        return group.size == 0 ? 0 : GROUP_OVERHEAD_BYTES + name.bytes.length + (long) Long.BYTES * group.cells.length;
    }

    long count(ByteKey name, int slot) {
        Group group = groups.get(name);
        int at = group == null ? 0 : group.position(slot);
        return group != null && group.slotAt(at) == slot ? group.cells[at] & MAX_COUNT : 0;
    }

    /** Returns the number of a group's keys in all slots. */
    long total(ByteKey name) {
        Group group = groups.get(name);
        return group == null ? 0 : group.total;
    }

    /** Counts a group's keys in the included slots of a range. Visits only the slots in which the group has keys. */
    long sum(ByteKey name, int first, int last, IntPredicate included) {
        Group group = groups.get(name);
        if (group == null) {
            return 0;
        }
        long sum = 0;
        for (int at = group.position(first); group.slotAt(at) <= last; at++) {
            if (included.test(group.slotAt(at))) {
                sum += group.cells[at] & MAX_COUNT;
            }
        }
        return sum;
    }

    /** Returns the first slot from {@code slot} on in which a group has keys, or {@link Integer#MAX_VALUE}. */
    int nextSlot(ByteKey name, int slot) {
        Group group = groups.get(name);
        return group == null ? Integer.MAX_VALUE : group.slotAt(group.position(slot));
    }

    List<ByteKey> names() {
        return List.copyOf(groups.keySet());
    }

    /** Removes the counts from slot {@code first} on, and adds them to {@code target} unless that is null. */
    void moveFrom(int first, @Nullable KeyGroups target) {
        Map.copyOf(groups).forEach((name, group) -> {
            int start = group.position(first);
            for (int at = start; target != null && at < group.size; at++) {
                target.add(name, group.slotAt(at), group.cells[at] & MAX_COUNT);
            }
            while (group.size > start) {
                add(name, group.slotAt(group.size - 1), -(group.cells[group.size - 1] & MAX_COUNT));
            }
        });
    }

    void writeTo(ByteWriter out) {
        out.putVarint(groups.size());
        groups.forEach((name, group) -> {
            out.putBytes(name.bytes).putVarint(group.size);
            for (int at = 0; at < group.size; at++) {
                out.putVarint(group.slotAt(at)).putVarint(group.cells[at] & MAX_COUNT);
            }
        });
    }

    void read(CheckpointInput in) throws IOException {
        for (long left = in.getNumber(Integer.MAX_VALUE); left > 0; left--) {
            ByteKey name = new ByteKey(in.getBytes(in.getLength(CommandLimits.MAX_KEY_BYTES)));
            for (long slots = in.getNumber(KeySlot.COUNT); slots > 0; slots--) {
                add(name, (int) in.getNumber(KeySlot.COUNT - 1), in.getNumber(MAX_COUNT));
            }
        }
    }
}
