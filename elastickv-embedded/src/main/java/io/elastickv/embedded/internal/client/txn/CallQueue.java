package io.elastickv.embedded.internal.client.txn;

import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The waiting calls that are connected through their declared keys, in the order of their arrival. A queue runs one
 * {@link CallBatch} at a time. Guarded by the lock of the {@link CallExecutor}.
 */
final class CallQueue {

    final NavigableMap<Long, QueuedCall<?>> waiting = new TreeMap<>();

    /** The number of batches in progress, which can exceed one just after queues were merged. */
    int runningBatches;

    /** The conflicts since the last successful batch. */
    ConflictHistory history;

    long lastBatchNanos;

    /** The number of calls that must still be committed one at a time because their shared commit was rejected. */
    int singleCalls;

    private @Nullable CallQueue mergedInto;

    CallQueue(ConflictHistory history) {
        this.history = history;
    }

    /** Returns the queue that now holds this queue's calls. */
    CallQueue current() {
        CallQueue queue = this;
        while (queue.mergedInto != null) {
            queue = queue.mergedInto;
        }
        if (queue != this) {
            mergedInto = queue;
        }
        return queue;
    }

    /** Joins two queues, because a call has declared keys of both, and returns the joined queue. */
    CallQueue mergeWith(CallQueue other) {
        if (other == this) {
            return this;
        }
        if (other.waiting.size() > waiting.size()) {
            return other.mergeWith(this);
        }
        waiting.putAll(other.waiting);
        other.waiting.clear();
        runningBatches += other.runningBatches;
        other.mergedInto = this;
        return this;
    }
}
