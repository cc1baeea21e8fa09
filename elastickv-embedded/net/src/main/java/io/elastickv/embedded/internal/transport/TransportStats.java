package io.elastickv.embedded.internal.transport;

import java.util.concurrent.atomic.LongAdder;

/** The counters of one channel since it started. Thread-safe. */
public final class TransportStats {
    final LongAdder framesSent = new LongAdder();
    public final LongAdder framesReceived = new LongAdder();
    final LongAdder bytesSent = new LongAdder();
    public final LongAdder bytesReceived = new LongAdder();
    public final LongAdder messagesDropped = new LongAdder();
    public final LongAdder framesMalformed = new LongAdder();
    public final LongAdder framesOfOtherClusters = new LongAdder();
    public final LongAdder framesStale = new LongAdder();
    public final LongAdder callbackFailures = new LongAdder();

    /** A copy of the counters' current values. */
    public record Snapshot(
            long framesSent,
            long framesReceived,
            long bytesSent,
            long bytesReceived,
            long messagesDropped,
            long framesMalformed,
            long framesOfOtherClusters,
            long framesStale,
            long callbackFailures) {}

    Snapshot snapshot() {
        return new Snapshot(
                framesSent.sum(),
                framesReceived.sum(),
                bytesSent.sum(),
                bytesReceived.sum(),
                messagesDropped.sum(),
                framesMalformed.sum(),
                framesOfOtherClusters.sum(),
                framesStale.sum(),
                callbackFailures.sum());
    }
}
