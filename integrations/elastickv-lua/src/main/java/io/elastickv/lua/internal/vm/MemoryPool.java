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
     * Changes the memory that one running script has reserved from {@code held} to {@code wanted} bytes, and returns
     * false if the pool has no room for the increase. If no other script has reserved memory, the reservation may
     * exceed the pool's capacity. Otherwise, a script could never use its whole memory limit if that limit is larger
     * than the pool.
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
