package io.elastickv.spring.cache;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;

/** The heap that the background writes of all caches of one manager may use together. Thread-safe. */
final class QueueBudget {
    private final HeapAccount account;

    QueueBudget(long maxBytes) {
        this.account = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
    }

    /** Returns a budget of 32 MiB, or of an eighth of the heap if that is less. */
    static QueueBudget forThisHeap() {
        return new QueueBudget(Math.min(32L << 20, HeapBudget.HEAP_BYTES / 8));
    }

    /** Records that the queues have grown, or that they have shrunk if the number is negative. */
    void add(long bytes) {
        account.add(bytes);
    }

    /**
     * Returns whether a value of the given length may be queued. Queued values may use only half of the heap budget, so
     * that the other half stays available for queued removals.
     */
    boolean hasRoomForValue(int length) {
        return account.bytes() + length <= account.limit() / 2;
    }

    boolean isExceeded() {
        return account.isExceeded();
    }
}
