package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.common.ReservedKeys;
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

    private static final class OfSlot {
        final ConcurrentSkipListSet<byte[]> keys = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
        int systemKeys;
        long bytes;
    }

    private final int firstSlot;
    private final AtomicReferenceArray<@Nullable OfSlot> slots;
    private final StoredBytes.Account account = StoredBytes.HEAP.open();
    private volatile boolean used;

    KeyIndex(int firstSlot, int lastSlot) {
        this.firstSlot = firstSlot;
        this.slots = new AtomicReferenceArray<>(lastSlot - firstSlot + 1);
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
        long bytes = (long) change * (KEY_OVERHEAD_BYTES + key.length);
        index.systemKeys += system ? change : 0;
        index.bytes += bytes;
        account.add(bytes);
    }

    /** Hands slots over, or with null forgets them. */
    void moveTo(@Nullable KeyIndex to, int first, int last) {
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

    /** Up to {@code limit} keys with this prefix, in the order of their slots. */
    public List<byte[]> keys(int first, int last, byte[] prefix, int limit) {
        List<byte[]> found = new ArrayList<>();
        byte[] start = {};
        for (int slot = first; used && slot <= last; slot++) {
            for (byte[] key = next(slot, prefix, start);
                    key != null && found.size() < limit;
                    key = next(slot, prefix, key)) {
                found.add(key);
            }
        }
        return found;
    }
}
