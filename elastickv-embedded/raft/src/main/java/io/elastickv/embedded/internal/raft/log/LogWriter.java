package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the submitted batches to the log. Only one thread writes at a time; see {@link WriterRole}.
 *
 * <p>Normally the writer thread takes all queued batches, writes them together, and syncs once. New batches accumulate
 * during the sync, so a higher load puts more batches into each write.
 *
 * <p>If a write is expected to be fast, the event loop that submitted the batches writes them itself. This avoids the
 * handoffs to and from the writer thread, which would dominate the latency of an isolated write.
 *
 * <p>No thread ever busy-waits for another. On a machine with few cores, a spinning thread would occupy the core that
 * the other thread needs.
 */
final class LogWriter implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);

    /**
     * The size at which the writer stops adding batches to a frame. A frame is the set of batches that share one write
     * and one sync. The size is large enough to amortize the cost of the sync. It is also small enough that the batches
     * left in the queue do not wait too long.
     */
    private static final long MAX_FRAME_BYTES = 4 << 20;

    /**
     * The maximum number of records that an event loop writes to the log itself instead of leaving them to the writer
     * thread. More records indicate a high load, and under a high load an event loop should not wait for the disk. In
     * measurements with one event loop, writing up to this many records directly was faster than using the writer
     * thread, and used less CPU time.
     */
    private static final int MAX_RECORDS_HERE = 4;

    /**
     * The maximum number of bytes that an event loop writes to the log itself. A larger write takes longer than waking
     * the writer thread.
     */
    private static final long MAX_BYTES_HERE = 64 << 10;

    private static final long CLOSE_MILLIS = 30_000;

    /** This variant of the JCTools queue does not use {@code Unsafe}, which would cause warnings on newer JVMs. */
    private final MpscUnboundedAtomicArrayQueue<LogBatch> queue = new MpscUnboundedAtomicArrayQueue<>(1024);

    private final NodeLog log;
    private final SegmentWriter segments;
    private final SegmentRelease release;
    private final GroupCommit commit;
    private final NodeRecord opened;
    private final CommitDelay delay = new CommitDelay();

    /** The writer thread. This field and {@link #role} are null if the log runs without threads for a simulation. */
    private final @Nullable Thread thread;

    private final @Nullable WriterRole role;
    private final HeapShortage shortage;

    /**
     * Whether a call to {@link #step} is in progress. A simulation calls {@code step} to write batches, because its log
     * has no threads. In the middle of such a write, a batch's completion callback may call this class again. This flag
     * lets the class detect the reentrant call.
     */
    private boolean passing;

    private volatile boolean shrinkRequested;
    private volatile boolean closing;
    private volatile boolean terminated;

    /**
     * Creates the writer.
     *
     * @param opened the record that marks the log as opened, which is written first
     */
    LogWriter(NodeLogOptions options, NodeLog log, SegmentFiles files, SegmentWriter segments, NodeRecord opened) {
        this.log = log;
        this.segments = segments;
        this.opened = opened;
        release = new SegmentRelease(log, files, segments, opened);
        commit = new GroupCommit(options, log, files, segments, release);
        shortage = new HeapShortage(options.nodeName());
        if (options.stepping()) {
            thread = null;
            role = null;
        } else {
            thread = new Thread(this, "elastickv-" + options.nodeName() + "-log-writer");
            thread.setDaemon(true);
            role = new WriterRole(thread);
        }
    }

    /**
     * Writes the log's first records after startup, and then starts the writer thread. One record marks the log as
     * opened. For each group in {@code lost}, another record states that the group may have lost acknowledged entries.
     *
     * @throws LogException if the write fails
     */
    void start(Iterable<GroupLog> lost) {
        LogBatch first = new LogBatch(LogBatch.UNAWAITED).add(opened);
        lost.forEach(group -> first.addMemoryLost(
                group.groupId(), Math.max(1, group.hardState().term())));
        commit.add(first);
        commit();
        free();
        if (log.failure() instanceof RuntimeException failure) {
            closeSegments();
            throw failure;
        }
        commit.resetStats();
        if (thread != null) {
            thread.start();
        }
    }

    /** Returns whether any batches are queued. Used only if the log runs without threads for a simulation. */
    boolean hasWork() {
        return !queue.isEmpty();
    }

    /**
     * Performs one group commit of the queued batches, if the log runs without threads for a simulation. Returns false
     * if nothing was written.
     */
    boolean step() {
        if (passing || terminated || queue.isEmpty()) {
            return false;
        }
        passing = true;
        try {
            pass();
        } finally {
            passing = false;
        }
        if (closing) {
            run(); // A batch's completion callback called close() during the write. Finish closing the log now.
        }
        return true;
    }

    /** Queues a batch and wakes the writer thread. May be called from any thread. */
    void submit(LogBatch batch) {
        queue.add(batch);
        commitSoon();
        if (terminated) {
            failQueued();
        }
    }

    /** Queues a batch without waking the writer thread. The calling thread must call {@link #commitHere} afterwards. */
    void submitQuietly(LogBatch batch) {
        queue.add(batch);
        if (terminated) {
            failQueued();
        }
    }

    /**
     * Implements {@link NodeLog#shrink}. May be called from any thread.
     *
     * @param start the oldest segment that is needed
     */
    void shrink(long start) {
        shrinkRequested = true;
        // The old segment files can be freed only after something has been written to the new segment. Submit a
        // harmless record for that purpose, which also wakes the writer thread.
        submit(new LogBatch(LogBatch.UNAWAITED).add(new NodeRecord(LogFormat.RECORD_START, (byte) 0, start, "")));
    }

    /** Implements {@link NodeLog#commitSoon}. May be called from any thread. */
    void commitSoon() {
        if (role != null) {
            role.wake();
        }
    }

    /** Implements {@link NodeLog#commitHere}. May be called from any thread. */
    boolean commitHere(boolean starved) {
        if (role == null || queue.isEmpty() || !role.borrow()) {
            return false; // If another thread is writing, that thread checks the queue when it has finished.
        }
        boolean done = false;
        try {
            done = commitIfQuick(starved);
        } catch (OutOfMemoryError e) {
            LOG.trace("out of memory; the writer thread will finish the group commit", e);
        } finally {
            if (done) {
                releaseRole(role);
            } else {
                role.handOver();
            }
        }
        return done;
    }

    private boolean commitIfQuick(boolean starved) {
        // Writing on an interrupted thread would close the file channel and make the log fail permanently, so the write
        // is left to the writer thread.
        if (Thread.currentThread().isInterrupted()) {
            return false;
        }
        for (LogBatch batch = queue.relaxedPeek(); batch != null; batch = queue.relaxedPeek()) {
            if ((!starved && commit.records() + batch.size() > MAX_RECORDS_HERE)
                    || commit.recordsLength() + batch.recordsLength() > MAX_BYTES_HERE) {
                return false;
            }
            commit.add(batch);
            queue.poll(); // Dequeue the batch only after commit.add has succeeded, so that a failure cannot lose it.
        }
        // The commit can be empty although the queue was not empty: relaxedPeek() returns null while another thread is
        // still adding its batch.
        if (commit.isEmpty() || !commit.isQuick(starved)) {
            return false;
        }
        commit.run();
        return true;
    }

    private void releaseRole(WriterRole held) {
        held.release();
        if (!queue.isEmpty() || closing) {
            held.wake();
        }
    }

    long saturatedNanos() {
        return commit.saturatedNanos();
    }

    NodeLogStats stats() {
        return commit.stats();
    }

    /** Writes the batches that were already submitted, and then stops the writer. */
    void close() {
        closing = true;
        if (thread == null || role == null) {
            if (!passing) {
                run();
            }
            return;
        }
        role.wake();
        LockSupport.unpark(thread); // The writer thread may be parked while it waits for more batches before a write.
        if (role.isMine()) {
            // This method was called from a batch's completion callback, so waiting for the writer thread would
            // deadlock. The writer thread stops after the callback returns.
            return;
        }
        // The caller waits even if it is interrupted, because the writer thread must have stopped before the log's
        // directory is opened again.
        Uninterruptibly.join(thread, CLOSE_MILLIS);
        if (thread.isAlive()) {
            LOG.warn("thread {} has not stopped because it is still waiting for the disk", thread.getName());
        }
    }

    @Override
    public void run() {
        try {
            while (awaitWork()) {
                delay();
                pass();
            }
            seal();
        } finally {
            terminated = true;
            failQueued();
        }
    }

    /** Waits until there are batches to write. Returns false if the log is closing and no batches remain. */
    private boolean awaitWork() {
        while (commit.isEmpty() && queue.isEmpty()) {
            if (closing || role == null) {
                return false;
            }
            releaseRole(role);
            role.await();
        }
        return true;
    }

    /** Waits for more batches if the log is under load; see {@link CommitDelay}. */
    private void delay() {
        long nanos = closing ? 0 : delay.nanos(commit.lastRecords(), commit.lastNanos());
        if (nanos > 0) {
            int before = queue.size();
            LockSupport.parkNanos(this, nanos);
            delay.ended(queue.size() > before);
        }
    }

    private void pass() {
        take();
        if (shrinkRequested && commit.isOpen() && log.failure() == null) {
            shrinkRequested = false;
            release.shrink();
        }
        commit();
        free();
        log.locations().spill();
    }

    private void free() {
        if (log.failure() == null && release.begin(commit)) {
            commit();
            if (log.failure() == null) {
                release.finish();
            }
        }
    }

    private void take() {
        while (commit.isOpen() && commit.recordsLength() < MAX_FRAME_BYTES) {
            LogBatch batch = queue.peek();
            if (batch == null) {
                return;
            }
            try {
                commit.add(batch);
            } catch (OutOfMemoryError e) {
                if (!commit.isEmpty()) {
                    return;
                }
                shortage.await(e);
                continue;
            }
            queue.poll(); // Dequeue the batch only after commit.add has succeeded, so that a failure cannot lose it.
        }
    }

    private void commit() {
        while (true) {
            try {
                commit.run();
                return;
            } catch (OutOfMemoryError e) {
                shortage.await(e);
            }
        }
    }

    /**
     * Writes a final record that marks the log as closed. At the next startup, the record shows that no write was in
     * progress when the node stopped. Unreadable data before the record therefore cannot be a write that a crash
     * interrupted, and is reported as corruption.
     */
    private void seal() {
        try {
            if (log.failure() == null) {
                NodeRecord closed = new NodeRecord(LogFormat.RECORD_MARK, LogFormat.MARK_CLOSED, 0, "");
                segments.writeFrame(List.of(new LogBatch(LogBatch.UNAWAITED).add(closed)));
            }
        } catch (Throwable e) {
            log.poison(e);
        }
        closeSegments();
    }

    private void closeSegments() {
        log.locations().deleteFile();
        try {
            segments.close();
        } catch (IOException e) {
            LOG.warn("closing the log failed: {}", e.toString());
        }
    }

    /**
     * Fails all queued batches after the writer has stopped. A thread that submits a batch later calls this method
     * itself.
     */
    private synchronized void failQueued() {
        Throwable failure = log.failure();
        Throwable cause = failure != null ? failure : log.closedException();
        LogBatch batch = queue.poll();
        while (batch != null) {
            try {
                GroupCommit.complete(batch, cause);
                batch = queue.poll();
            } catch (OutOfMemoryError e) {
                shortage.await(e);
            }
        }
    }

    /** See {@link NodeLog#isIdle}. */
    boolean isIdle() {
        return role == null || role.isFree();
    }
}
