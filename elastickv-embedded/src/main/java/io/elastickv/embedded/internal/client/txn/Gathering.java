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
     * The keys that must stay mapped to {@link #queue} while that queue waits for more calls. A new call finds its
     * queue by looking up the keys that it declares. The callers that the queue has just answered will probably call
     * again with the same keys. Keeping their keys mapped ensures that those new calls reach this queue.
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
