package io.elastickv.jgroupsraft.internal.log;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.shared.InterruptFlag;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs a write-ahead log without threads of its own. jgroups-raft waits for every write anyway, so a writer thread
 * would only add two handoffs. The caller must ensure that one thread at a time calls the methods that do I/O.
 */
final class BlockingLog {

    private final NodeLog log;
    private volatile boolean closed;

    BlockingLog(NodeLogOptions options) {
        log = withoutInterrupt(() -> NodeLog.open(options.withStepping()));
    }

    /**
     * Returns the underlying write-ahead log, so that the caller can read the log's counters and the state of its Raft
     * groups.
     */
    NodeLog nodeLog() {
        return log;
    }

    /** Writes and syncs the batch, or throws the failure that has stopped the log. */
    void write(LogBatch batch) {
        checkUsable();
        log.submit(batch);
        writeQueued();
        checkUsable();
    }

    /**
     * Writes the batches that are queued in the write-ahead log, including any batch that {@link NodeLog#shrink} has
     * queued. This method does not throw I/O errors.
     */
    void writeQueued() {
        while (withoutInterrupt(log::stepWrites)) {
            // One step writes one frame.
        }
    }

    List<LogEntry> read(GroupLog group, long from, long to, int maxEntries, long maxBytes) {
        checkUsable();
        return withoutInterrupt(() -> group.readNow(from, to, maxEntries, maxBytes));
    }

    boolean isUsable() {
        return !closed && !log.isPoisoned();
    }

    /** Throws if the log has failed or is closed. May be called from any thread. */
    void checkUsable() {
        Throwable failure = log.failure();
        if (failure instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        if (failure != null) {
            throw new IllegalStateException("the Raft log has failed: " + failure + "; restart the node", failure);
        }
        if (closed) {
            throw new IllegalStateException("the Raft log is closed");
        }
    }

    void close() {
        closed = true;
        withoutInterrupt(() -> {
            log.close();
            return log;
        });
    }

    /**
     * Runs the action with the thread's interrupt flag temporarily cleared, because I/O on an interrupted thread closes
     * the file.
     */
    private static <T> T withoutInterrupt(Supplier<T> action) {
        try (InterruptFlag _ = InterruptFlag.aside()) {
            return action.get();
        }
    }
}
