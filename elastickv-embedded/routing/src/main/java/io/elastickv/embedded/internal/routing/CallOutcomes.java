package io.elastickv.embedded.internal.routing;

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
        if (isWrite || (admitted && operation instanceof ShardOperation.Read read && read.maxStalenessNanos == 0)) {
            Responsiveness awaited = isWrite ? shard.writes : shard.reads;
            awaited.begin(operation.startNanos);
            operation.awaited = awaited;
        }
    }
}
