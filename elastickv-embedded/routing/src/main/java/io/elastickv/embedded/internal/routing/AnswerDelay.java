package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.routing.leader.WaitTerms;

/**
 * Tells a request that waits in a long queue from a request that was lost (ADR 0085). Must be used on the event loop of
 * the shard's client.
 *
 * <p>Repeating a queued request would lengthen the queue, until the shard serves nothing but repetitions.
 */
final class AnswerDelay {
    /** An answer may take {@link WaitTerms#MAX_WAIT_MILLIS} without any overload. */
    private static final long SLOW_NANOS = WaitTerms.MAX_WAIT_MILLIS * 1_200_000L;

    private long slowestNanos;
    private long answeredNanos;

    /** Records that an attempt has delivered a result. */
    void answered(long sentNanos, long nowNanos) {
        long nanos = nowNanos - sentNanos;
        if (nanos >= SLOW_NANOS) {
            // The memory of an outlier fades as the time passes.
            slowestNanos = Math.max(nanos, recentNanos(nowNanos) - (nowNanos - answeredNanos));
            answeredNanos = nowNanos;
        }
    }

    /** Returns whether recent answers have been so slow that the answer to an attempt may still come. */
    boolean explains(long sentNanos, long nowNanos) {
        return nowNanos - sentNanos < 2 * recentNanos(nowNanos);
    }

    private long recentNanos(long nowNanos) {
        return nowNanos - answeredNanos < ShardClient.ATTEMPT_TIMEOUT_NANOS ? slowestNanos : 0;
    }
}
