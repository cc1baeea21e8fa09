package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.raft.log.NodeLogStats;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** Counts the checkpoints and snapshot transfers of a node. Thread-safe. */
public final class CheckpointMetrics {

    private final LongAdder written = new LongAdder();
    private final LongAdder writtenBytes = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final AtomicInteger running = new AtomicInteger();
    private final LongAdder installed = new LongAdder();
    private final LongAdder installedBytes = new LongAdder();
    private final LongAdder served = new LongAdder();
    private final LongAdder servedBytes = new LongAdder();

    /** Returns the current values of these counters, together with the counters of the node's log. */
    public NodeMetrics with(NodeLogStats log) {
        return new NodeMetrics(
                log.fsyncs(),
                log.frames(),
                log.records(),
                log.bytes(),
                written.sum(),
                writtenBytes.sum(),
                failed.sum(),
                running.get(),
                installed.sum(),
                installedBytes.sum(),
                served.sum(),
                servedBytes.sum());
    }

    void begun() {
        running.incrementAndGet();
    }

    void ended() {
        running.decrementAndGet();
    }

    void wrote(long bytes) {
        written.increment();
        writtenBytes.add(bytes);
    }

    void notWritten() {
        failed.increment();
    }

    void installed(long bytes) {
        installed.increment();
        installedBytes.add(bytes);
    }

    void serving() {
        served.increment();
    }

    void servedBytes(long bytes) {
        servedBytes.add(bytes);
    }
}
