package io.elastickv.lua.internal.vm;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;

/** Limits the memory that all running scripts hold together. Thread-safe. */
public final class MemoryPool {

    private final HeapAccount reserved;

    /** Creates a pool of {@code capacity} bytes. */
    public MemoryPool(long capacity) {
        this.reserved = HeapAccount.open(HeapUse.SCRIPTS, capacity);
    }

    /**
     * Changes the memory that one running script has reserved from {@code held} to {@code wanted} bytes, and returns
     * false if the pool has no room for the increase. If no other script has reserved memory, the reservation may
     * exceed the pool's capacity as far as the heap allows. Otherwise, a script could never use its whole memory limit
     * if that limit is larger than the pool.
     */
    boolean resize(long held, long wanted) {
        long total = reserved.add(wanted - held);
        if (wanted > held && total > (total == wanted ? reserved.utmostBytes() : reserved.limit())) {
            reserved.add(held - wanted);
            return false;
        }
        return true;
    }
}
