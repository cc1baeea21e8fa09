package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import java.util.Collection;

/**
 * A short wait for more calls between two batches of a queue. Callers often send their next call as soon as they have
 * an answer. If the next batch started at once, those calls would just miss the batch, and each batch would serve only
 * half of the callers.
 *
 * <p>The wait ends when as many new calls have arrived as the previous batch answered. The wait lasts at most as long
 * as the previous batch took. Guarded by the lock of the {@link CallExecutor}.
 */
final class Gathering {

    static final long MAX_NANOS = 5_000_000L;

    final CallQueue queue;

    /**
     * The keys that the calls of the previous batch declared. The same callers are expected to call again with these
     * keys. The keys therefore stay assigned to the queue during the wait, so that the new calls join this queue.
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
