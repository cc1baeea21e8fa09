package io.elastickv.lua.internal.vm;

import java.util.concurrent.atomic.AtomicLong;

/** Limits the memory that all running scripts hold together. Thread-safe. */
public final class MemoryPool {

    private final AtomicLong reserved = new AtomicLong();
    private final long capacity;

    /** Creates a pool of {@code capacity} bytes. */
    public MemoryPool(long capacity) {
        this.capacity = capacity;
    }

    /**
     * Changes a run's reservation if the pool has room. A run that is alone in the pool may exceed the capacity, so
     * that a memory limit above the capacity is usable.
     */
    boolean resize(long held, long wanted) {
        while (true) {
            long total = reserved.get();
            long next = total - held + wanted;
            if (wanted > held && next > capacity && total != held) {
                return false;
            }
            if (reserved.compareAndSet(total, next)) {
                return true;
            }
        }
    }
}
