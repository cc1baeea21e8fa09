package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.Slowdown;
import java.time.Duration;

/**
 * Limits the retries while a shard serves nothing (ADR 0085). Must be used on the event loop of the shard's client.
 *
 * <p>A thousand operations that search for a leader would send ten thousand requests per second. Replicas with little
 * processor time would then be too busy with their refusals to elect that leader.
 */
final class RetryBudget {
    /** With at most this many operations, the delays between retries suffice. */
    private static final int FEW_OPERATIONS = 32;
    /** A split or a transfer of the leadership ends within this time. */
    private static final long OUTAGE_NANOS = 250_000_000L;

    private final OncePerInterval probes = new OncePerInterval(Duration.ofMillis(50));
    private final Slowdown slowdown;
    private long servedNanos;

    RetryBudget(long nowNanos, Slowdown slowdown) {
        this.slowdown = slowdown;
        this.servedNanos = nowNanos;
    }

    /** Records that the shard has served an attempt, or has elected a leader. */
    void served(long nowNanos) {
        servedNanos = nowNanos;
    }

    /** Returns whether an operation may be sent now, while the shard's client has the given number of operations. */
    boolean allows(ShardOperation operation, int operations, long nowNanos) {
        return operation.attemptsHere == 0
                || !operation.isNewWork()
                || (operation instanceof ShardOperation.Read read && read.query.execution() == Execution.LOCK_TABLE)
                || operations <= FEW_OPERATIONS
                // A slow event loop sees the answers of a healthy shard only at long intervals.
                || nowNanos - servedNanos < slowdown.stretch(OUTAGE_NANOS)
                || nowNanos - operation.startNanos < OUTAGE_NANOS
                || probes.tryAcquire(nowNanos);
    }
}
