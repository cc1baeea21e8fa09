package io.elastickv.rocksdb.internal.store;

import io.elastickv.api.KeySlot;
import java.util.ArrayList;
import java.util.List;

/** Finds expired keys, and advances each slot's earliest expiry time past the deleted keys. Thread-safe. */
final class ExpiredKeys {
    private static final long MAX_KEY_BYTES = 4 << 20;

    private final Contents contents;

    /** The slot at which the next search starts, so that every slot gets its turn. */
    private int nextSlot;

    private long keyBytes;

    ExpiredKeys(Contents contents) {
        this.contents = contents;
    }

    /** Implements {@link ShardStore#collectExpired}. */
    synchronized List<byte[]> collect(long nowMillis, int limit) {
        List<byte[]> found = new ArrayList<>();
        keyBytes = 0;
        int start = nextSlot;
        for (int[] range : new int[][] {{start, KeySlot.COUNT}, {0, start}}) {
            for (int slot = due(range[0], nowMillis);
                    slot < range[1] && hasRoom(found, limit);
                    slot = due(slot + 1, nowMillis)) {
                search(slot, nowMillis, limit, found);
                nextSlot = slot + 1;
            }
        }
        return found;
    }

    /** Only advances the times. A follower needs this method, because only the leader collects expired keys. */
    synchronized void advance() {
        long nowMillis = contents.logTimeMillis;
        for (int slot = due(0, nowMillis); slot < KeySlot.COUNT; slot = due(slot + 1, nowMillis)) {
            search(slot, nowMillis, 0, new ArrayList<>());
        }
    }

    private int due(int from, long nowMillis) {
        return contents.find(from, slot -> slot.mayHaveExpired(nowMillis));
    }

    private boolean hasRoom(List<byte[]> found, int limit) {
        return found.size() < limit && keyBytes < MAX_KEY_BYTES;
    }

    private void search(int number, long nowMillis, int limit, List<byte[]> found) {
        contents.update(() -> contents.slot(number).earliestNewExpiry = SlotState.NEVER);
        long[] earliest = {SlotState.NEVER};
        contents.read(number, view -> {
            view.forEachExpiring((millis, key) -> {
                earliest[0] = Math.min(earliest[0], millis);
                if (millis > nowMillis || !hasRoom(found, limit)) {
                    return false;
                }
                keyBytes += key.length;
                return found.add(key);
            });
            return true;
        });
        contents.update(() -> {
            SlotState slot = contents.slot(number);
            slot.earliestExpiry = Math.min(earliest[0], slot.earliestNewExpiry);
        });
    }
}
