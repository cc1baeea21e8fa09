package io.elastickv.spring.cache;

import java.util.concurrent.atomic.AtomicLong;

/** The heap that the background writes of all caches of one manager may use together. Thread-safe. */
final class QueueBudget {
    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    QueueBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns a budget of 32 MiB, or of an eighth of the heap if that is less. */
    static QueueBudget forThisHeap() {
        return new QueueBudget(Math.min(32L << 20, Runtime.getRuntime().maxMemory() / 8));
    }

    /** Records that the queues have grown, or that they have shrunk if the number is negative. */
    void add(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /**
     * Returns whether a value of the given length may be queued. Queued values may use only half of the heap budget, so
     * that the other half stays available for queued removals.
     */
    boolean hasRoomForValue(int length) {
        return usedBytes.get() + length <= maxBytes / 2;
    }

    boolean isExceeded() {
        return usedBytes.get() > maxBytes;
    }
}
