package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.lang.ref.ReferenceQueue;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link SlotDigest}s of a node within the heap's budget. Keys hash to slots, so all slots are about equally
 * busy, and no digest is dropped to make room for another. Thread-safe.
 */
public final class SlotDigests {
    private final HeapAccount memory;
    private final Set<SlotDigest> all = ConcurrentHashMap.newKeySet();
    private final ReferenceQueue<DigestRecords> collected = new ReferenceQueue<>();

    SlotDigests(long maxBytes) {
        memory = HeapAccount.open(HeapUse.CACHES, maxBytes);
        memory.whenExceeded(this::shrink);
    }

    /** Returns the most heap that the digests of a node with the given memory for RocksDB may use. */
    static long shareOf(long memoryBytes) {
        return Math.min(memoryBytes / 2, HeapBudget.HEAP_BYTES / 5 * 2);
    }

    /** Returns an empty digest, or null if the remaining room is left for the growth of the existing digests. */
    public @Nullable SlotDigest create() {
        if (!memory.allows(bytes() + bytes() / 16)) {
            return null;
        }
        SlotDigest digest = new SlotDigest(this, collected);
        all.add(digest);
        return digest;
    }

    /**
     * Removes from the account the digests that the garbage collector has cleared. Must be called every few seconds.
     */
    public void dropCollected() {
        while (collected.poll() instanceof SlotDigest digest) {
            digest.drop();
        }
    }

    public long bytes() {
        return memory.bytes();
    }

    private void shrink() {
        for (Iterator<SlotDigest> digests = all.iterator(); digests.hasNext() && isExceeded(); ) {
            digests.next().drop();
        }
    }

    boolean isExceeded() {
        return memory.isExceeded();
    }

    void count(long bytes) {
        memory.add(bytes);
    }

    void dropped(SlotDigest digest, long bytes) {
        all.remove(digest);
        count(-bytes);
    }
}
