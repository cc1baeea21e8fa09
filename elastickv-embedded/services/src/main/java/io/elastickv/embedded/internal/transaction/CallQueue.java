package io.elastickv.embedded.internal.transaction;

import io.elastickv.embedded.internal.common.BatchTrigger;
import io.elastickv.embedded.internal.transaction.draft.ConflictHistory;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A queue of waiting calls, in arrival order. Two calls are in the same queue if they have declared a common key, or
 * are linked by a chain of such calls. A queue runs one {@link CallBatch} at a time. Guarded by the lock of the
 * {@link CallExecutor}.
 */
final class CallQueue {

    private static final int MAX_BATCHES_WITHOUT_GATHERING = 32;

    final NavigableMap<Long, QueuedCall<?>> waiting = new TreeMap<>();

    /** The number of batches in progress, which can exceed one just after queues were merged. */
    int runningBatches;

    /** The conflicts since the last successful batch. */
    ConflictHistory history;

    long lastBatchNanos;

    /**
     * The number of calls that must still be committed one at a time. These calls were in a batch whose common commit
     * was rejected.
     */
    int singleCalls;

    /** The trigger of the next batch if that batch is waiting for more calls, and otherwise null. */
    @Nullable
    BatchTrigger gathering;

    /**
     * The number of upcoming batches that start without waiting for more calls. The count is set when such a wait was
     * futile, because fewer than half of the expected calls arrived.
     */
    private int batchesWithoutGathering;

    /**
     * How many batches will skip waiting for more calls if the next such wait fails. A queue may wait briefly before it
     * starts a batch, so that more calls can join. The wait fails if too few calls arrive. This number roughly doubles
     * with each failure in a row (0, 1, 3, 7 and so on).
     */
    private int nextPause;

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
        gathering = gathering != null ? gathering : other.gathering;
        other.mergedInto = this;
        return this;
    }

    /** Decides whether the next batch waits briefly for the callers of a finished batch to send their next calls. */
    boolean decideToGather(int answeredCalls) {
        if (batchesWithoutGathering > 0) {
            batchesWithoutGathering--;
            return false;
        }
        int callers = answeredCalls + waiting.size();
        return answeredCalls > 0 && callers >= 2 && callers <= CallBatch.MAX_CALLS && runningBatches <= 1;
    }

    void gatheringEnded(BatchTrigger ended, int expectedCalls) {
        gathering = gathering == ended ? null : gathering;
        boolean futile = 2 * ended.missing() > expectedCalls;
        batchesWithoutGathering = futile ? nextPause : 0;
        nextPause = futile ? Math.min(2 * nextPause + 1, MAX_BATCHES_WITHOUT_GATHERING) : 0;
    }
}
