package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Bytes;
import java.util.Collection;

/**
 * A short wait between two batches of a queue. Callers often send their next call as soon as they have an answer. If
 * the next batch started at once, those calls would just miss it, and each batch would serve only half of the callers.
 * The wait ends when as many calls have arrived as were answered, or after the duration of the previous batch. Guarded
 * by the lock of the {@link CallExecutor}.
 */
final class Gathering {

    static final long MAX_NANOS = 5_000_000L;

    final CallQueue queue;

    /** The keys of the answered calls. They stay assigned to the queue, so that the callers' next calls find it. */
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
