package io.elastickv.embedded.internal.node.checkpoint;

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

    /**
     * The values of the counters since the node started.
     *
     * @param written the number of checkpoints written for local replicas
     * @param writtenBytes the total size of the written checkpoints, including files reused from earlier checkpoints
     * @param failed the number of checkpoints that could not be written
     * @param running the number of checkpoints currently being written
     * @param installed the number of snapshots fetched from other replicas and installed
     * @param installedBytes the total size of the installed snapshots
     * @param served the number of snapshots that other nodes started to fetch from this node
     * @param servedBytes the number of snapshot bytes sent to other nodes
     */
    public record Counts(
            long written,
            long writtenBytes,
            long failed,
            int running,
            long installed,
            long installedBytes,
            long served,
            long servedBytes) {}

    /** Returns the current values of the counters. */
    public Counts counts() {
        return new Counts(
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
