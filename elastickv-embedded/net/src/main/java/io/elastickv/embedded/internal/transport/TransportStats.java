package io.elastickv.embedded.internal.transport;

import java.util.concurrent.atomic.LongAdder;

/** The counters of one channel since it started. Thread-safe. */
public final class TransportStats {
    final LongAdder framesSent = new LongAdder();
    public final LongAdder messagesDropped = new LongAdder();
    public final LongAdder framesMalformed = new LongAdder();
    public final LongAdder framesOfOtherClusters = new LongAdder();
    public final LongAdder callbackFailures = new LongAdder();
}
