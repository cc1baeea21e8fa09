package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the removals from a cache that have thrown an exception, each with the version that the local replica had
 * reached. An entry up to that version is older than the removal, so deleting the entry cannot lose a later write. Not
 * thread-safe.
 */
final class FailedEvictions {
    private static final Logger LOG = LoggerFactory.getLogger(FailedEvictions.class);

    private final Store store;
    private final String map;
    private final Map<Integer, Map<Bytes, Long>> keysBySlot = new HashMap<>();
    private final Map<SlotRange, Long> clears = new HashMap<>();
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final HeapAccount keyBytes =
            HeapAccount.open(HeapUse.REQUESTS, Math.min(8 << 20, HeapBudget.HEAP_BYTES / 32));

    FailedEvictions(Store store, String map) {
        this.store = store;
        this.map = map;
    }

    /** Records the failed removal of a key. */
    void add(Bytes key) {
        int slot = KeySlot.of(key);
        long version = knownVersion(slot, slot);
        if (version == 0) {
            return;
        }
        if (keysBySlot.getOrDefault(slot, Map.of()).containsKey(key) || keyBytes.tryAdd(StaleSlots.sizeOf(key))) {
            keysBySlot.computeIfAbsent(slot, any -> new HashMap<>()).merge(key, version, Math::max);
        } else if (warnings.tryAcquire(store.nanoTime())) {
            LOG.warn(
                    "Very many removals from the cache {} have failed. The outdated copies will be removed, but"
                            + " entries that are state may remain. Repeat their removal after the outage.",
                    map);
        }
    }

    /** Records a failed removal of all entries. */
    void addAll() {
        for (SlotRange slots : store.shards().byOwner(0, KeySlot.COUNT - 1)) {
            clears.merge(slots, knownVersion(slots.first(), slots.last()), Math::max);
        }
    }

    private long knownVersion(int firstSlot, int lastSlot) {
        ShardStateMachine replica = store.shards().localReplica(firstSlot);
        return replica == null ? 0 : replica.appliedVersion(firstSlot, lastSlot);
    }

    /** Returns whether an entry with the given version is older than a failed removal of its key. */
    boolean covers(Bytes key, long version) {
        int slot = KeySlot.of(key);
        return version <= keysBySlot.getOrDefault(slot, Map.of()).getOrDefault(key, 0L)
                || clears.entrySet().stream()
                        .anyMatch(clear -> clear.getKey().contains(slot) && version <= clear.getValue());
    }

    /** Forgets the keys of a slot. */
    void forget(int slot) {
        Map<Bytes, Long> keys = keysBySlot.remove(slot);
        if (keys != null) {
            keys.keySet().forEach(key -> keyBytes.add(-StaleSlots.sizeOf(key)));
        }
    }

    void forgetClears() {
        clears.clear();
    }
}
