package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.storage.ShardStore;
import java.util.ArrayList;
import java.util.List;

/** Finds expired keys for {@link ShardStore#collectExpired}. Thread-safe. */
final class ExpirySearch {

    /** Writes to a slot wait while this many of its keys are read. */
    private static final int KEYS_PER_READ = 1024;

    private final ShardStore store;

    /** The slot at which the next search starts, so that every slot gets its turn. */
    private volatile int nextSlot;

    ExpirySearch(ShardStore store) {
        this.store = store;
    }

    List<byte[]> collect(SlotTable table, int first, int last, long nowMillis, int limit) {
        List<byte[]> expired = new ArrayList<>();
        int start = Math.max(first, Math.min(nextSlot, last + 1));
        collectFromSlots(table, start, last, nowMillis, limit, expired);
        collectFromSlots(table, first, start - 1, nowMillis, limit, expired);
        return expired;
    }

    private void collectFromSlots(SlotTable table, int first, int last, long nowMillis, int limit, List<byte[]> into) {
        int slot = table.nextWithExpired(first, last, nowMillis);
        while (slot <= last && into.size() < limit) {
            collectFromSlot(slot, nowMillis, limit - into.size(), into);
            nextSlot = slot + 1;
            slot = table.nextWithExpired(slot + 1, last, nowMillis);
        }
    }

    private void collectFromSlot(int number, long nowMillis, int limit, List<byte[]> into) {
        int examined = 0;
        while (examined < limit) {
            int skip = examined;
            int wanted = Math.min(KEYS_PER_READ, limit - examined);
            int count = store.read(
                    number,
                    reader -> reader instanceof Slot slot ? slot.collectExpired(nowMillis, skip, wanted, into) : 0);
            if (count < wanted) {
                return;
            }
            examined += count;
        }
    }
}
