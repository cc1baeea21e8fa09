package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.query.Execution;
import java.util.function.LongSupplier;

/** Records how the calls of this node end, for its health and its statistics (ADR 0103). Thread-safe. */
public final class CallOutcomes {

    public final FailureStreak failures = new FailureStreak();
    public final Latencies reads;
    public final Latencies writes;

    CallOutcomes(LongSupplier clock) {
        this.reads = new Latencies(clock);
        this.writes = new Latencies(clock);
    }

    /** Observes an operation until {@link ShardOperation#endObservation}. */
    void observe(ShardRoute shard, ShardOperation operation) {
        boolean isWrite = operation instanceof ShardOperation.Write;
        // The operations that bypass admission include long polls and background work.
        boolean admitted = operation.admittedBytes >= 0;
        if (admitted) {
            operation.latencies = isWrite ? writes : reads;
        }
        if (isWrite || (admitted && operation instanceof ShardOperation.Read read && showsSilence(read))) {
            Responsiveness awaited = isWrite ? shard.writes : shard.reads;
            awaited.begin(operation.startNanos);
            operation.awaited = awaited;
        }
    }

    /** A stale read needs no leader, and a scan or a long poll can take long on a shard that serves. */
    private static boolean showsSilence(ShardOperation.Read read) {
        Execution execution = read.query.execution();
        return read.maxStalenessNanos == 0 && execution != Execution.SLOW && execution != Execution.LONG_POLL;
    }
}
