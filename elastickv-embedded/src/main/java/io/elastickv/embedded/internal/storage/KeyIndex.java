package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ReservedKeys} of each slot, sorted, on the heap. One thread at a time changes a slot, and any number read.
 */
public final class KeyIndex {
    /** A node of the skip list, its part of the upper levels, and the header of the array. */
    private static final int KEY_OVERHEAD_BYTES = 56;

    private static final byte[] START = {};

    private static final class OfSlot {
        final ConcurrentSkipListSet<byte[]> keys = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
        int systemKeys;
        long bytes;
    }

    private final int firstSlot;
    private final AtomicReferenceArray<@Nullable OfSlot> slots;
    private final StoredBytes.Account account = StoredBytes.HEAP.open();
    private final GroupSlots groups;
    private volatile boolean used;

    KeyIndex(int firstSlot, int lastSlot) {
        this.firstSlot = firstSlot;
        this.slots = new AtomicReferenceArray<>(lastSlot - firstSlot + 1);
        this.groups = new GroupSlots(firstSlot, lastSlot, account);
    }

    /** A key has come ({@code change} is 1) or gone (-1). */
    void changed(int slot, byte[] key, int change) {
        boolean system = ReservedKeys.isSystem(key);
        if (!system && !ReservedKeys.isOfMap(key)) {
            return;
        }
        OfSlot index = slots.get(slot - firstSlot);
        if (index == null) {
            index = new OfSlot();
            slots.set(slot - firstSlot, index);
            used = true;
        }
        if (change > 0) {
            index.keys.add(key);
        } else {
            index.keys.remove(key);
        }
        ByteKey group = groupOf(key);
        if (group != null && change > 0) {
            groups.add(group, slot);
        } else if (group != null && next(slot, group.bytes, START) == null) {
            groups.remove(group, slot);
        }
        long bytes = (long) change * (KEY_OVERHEAD_BYTES + key.length);
        index.systemKeys += system ? change : 0;
        index.bytes += bytes;
        account.add(bytes);
    }

    /** See {@link ReservedKeys#groupLength}; null for none. */
    private static @Nullable ByteKey groupOf(byte[] key) {
        int length = ReservedKeys.groupLength(key);
        return length == 0 ? null : new ByteKey(Arrays.copyOf(key, length));
    }

    /** Returns the approximate heap usage of this index in bytes. */
    long heapBytes() {
        return account.bytes();
    }

    /** Hands slots over, or with null forgets them. */
    void moveTo(@Nullable KeyIndex to, int first, int last) {
        groups.moveTo(to == null ? null : to.groups, first, last);
        for (int slot = first; used && slot <= last; slot++) {
            OfSlot index = slots.getAndSet(slot - firstSlot, null);
            if (index != null) {
                account.add(-index.bytes);
                if (to != null) {
                    to.slots.set(slot - to.firstSlot, index);
                    to.account.add(index.bytes);
                    to.used = true;
                }
            }
        }
    }

    /** For the apply thread. */
    public int systemKeys(int first, int last) {
        int sum = 0;
        for (int slot = first; used && slot <= last; slot++) {
            OfSlot index = slots.get(slot - firstSlot);
            sum += index == null ? 0 : index.systemKeys;
        }
        return sum;
    }

    /**
     * The first key of a slot with this prefix behind {@code after}, which is empty or has the prefix; null if there is
     * none.
     */
    public byte @Nullable [] next(int slot, byte[] prefix, byte[] after) {
        OfSlot index = slots.get(slot - firstSlot);
        byte[] key = index == null ? null : after.length == 0 ? index.keys.ceiling(prefix) : index.keys.higher(after);
        return key != null && ReservedKeys.startsWith(key, prefix) ? key : null;
    }

    /** The first slot from {@code slot} on that may have keys with this prefix; it may be beyond the last one. */
    public int nextSlot(int slot, byte[] prefix) {
        ByteKey group = groupOf(prefix);
        return group == null ? slot : groups.next(group, slot);
    }

    /** Up to {@code limit} keys with this prefix, in the order of their slots. */
    public List<byte[]> keys(int first, int last, byte[] prefix, int limit) {
        List<byte[]> found = new ArrayList<>();
        for (int slot = nextSlot(first, prefix); used && slot <= last; slot = nextSlot(slot + 1, prefix)) {
            for (byte[] key = next(slot, prefix, START);
                    key != null && found.size() < limit;
                    key = next(slot, prefix, key)) {
                found.add(key);
            }
        }
        return found;
    }
}
