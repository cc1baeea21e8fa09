package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import java.util.Collection;

/**
 * A short wait for more calls between two batches of a queue. Callers often send their next call as soon as they have
 * an answer. If the next batch started at once, those calls would just miss the batch, and each batch would serve only
 * half of the callers.
 *
 * <p>If the previous batch answered n calls, the wait for the next batch ends when n new calls have arrived. The wait
 * never lasts longer than the previous batch took. This object is guarded by the lock of the {@link CallExecutor}.
 */
final class Gathering {

    static final long MAX_NANOS = 5_000_000L;

    final CallQueue queue;

    /**
     * The keys that the calls of the previous batch declared. The same callers are expected to declare these keys
     * again. A new call joins the queue to which its keys are assigned, so these keys stay assigned to {@link #queue}
     * until the wait ends.
     */
    final Collection<Bytes> keys;

    final int answeredCalls;
    int arrivedCalls;
    boolean ended;
    volatile Runnable cancelTimer = () -> {};

    Gathering(CallQueue queue, Collection<Bytes> keys, int answeredCalls) {
        this.queue = queue;
        this.keys = keys;
        this.answeredCalls = answeredCalls;
    }
}
