package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes pending batches, by one thread at a time: see {@link WriterRole}. Either by its own thread, which takes all
 * batches that wait, writes them as one frame and syncs once; while it syncs, the next ones gather, so groups grow with
 * the load by themselves. Or, where that is quick, by the event loop that has submitted them: a lone write then needs
 * no other thread, and being handed from thread to thread is most of what it would cost. Nobody ever spins (on few
 * cores the threads one would wait for need the core).
 */
final class LogWriter implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);

    /** Enough to be rid of the cost of a sync, little enough to bound the latency of what waits behind. */
    private static final long MAX_FRAME_BYTES = 4 << 20;

    /**
     * More are a sign of load, under which an event loop has better things to do than to wait for the disk. Up to here
     * it is quicker and takes less CPU time without the writer thread, measured with one loop.
     */
    private static final int MAX_RECORDS_HERE = 4;

    /** More takes longer to write than to wake a thread for it. */
    private static final long MAX_BYTES_HERE = 64 << 10;

    private static final long CLOSE_MILLIS = 30_000;

    /** JCTools' variant without Unsafe, whose use newer JVMs warn about. */
    private final MpscUnboundedAtomicArrayQueue<LogBatch> queue = new MpscUnboundedAtomicArrayQueue<>(1024);

    private final NodeLog log;
    private final SegmentWriter segments;
    private final SegmentRelease release;
    private final GroupCommit commit;
    private final NodeRecord opened;
    private final CommitDelay delay = new CommitDelay();
    private final boolean delaying;

    /** Null in stepped mode, like the role. */
    private final @Nullable Thread thread;

    private final @Nullable WriterRole role;
    private final HeapShortage shortage;

    /** Stepped mode: whether a pass is under way, which calls completions. */
    private boolean passing;

    private volatile boolean closing;
    private volatile boolean terminated;

    /** @param opened what to write first */
    LogWriter(NodeLogOptions options, NodeLog log, SegmentFiles files, SegmentWriter segments, NodeRecord opened) {
        this.log = log;
        this.segments = segments;
        this.opened = opened;
        release = new SegmentRelease(log, files, segments, opened);
        commit = new GroupCommit(options, log, files, segments, release);
        delaying = options.commitDelay();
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
     * Writes that the log is open, and which groups lost their memory, then goes to work.
     *
     * @throws LogException if the disk refuses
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

    /** Stepped mode: whether batches wait. */
    boolean hasWork() {
        return !queue.isEmpty();
    }

    /** Stepped mode: one group commit of what waits; false if nothing did. */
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
            run(); // a completion closed the log
        }
        return true;
    }

    /** Any thread. */
    void submit(LogBatch batch) {
        queue.add(batch);
        commitSoon();
        if (terminated) {
            failQueued();
        }
    }

    /** Any thread that calls {@link #commitHere} afterwards. */
    void submitQuietly(LogBatch batch) {
        queue.add(batch);
        if (terminated) {
            failQueued();
        }
    }

    /** Any thread: see {@link NodeLog#commitSoon}. */
    void commitSoon() {
        if (role != null) {
            role.wake();
        }
    }

    /** Any thread: see {@link NodeLog#commitHere}. */
    boolean commitHere(boolean starved) {
        if (role == null || queue.isEmpty() || !role.borrow()) {
            return false; // whoever has the role looks at the queue when giving it up
        }
        boolean done = false;
        try {
            done = commitIfQuick(starved);
        } catch (OutOfMemoryError e) {
            LOG.trace("the writer thread waits for memory and goes on", e);
        } finally {
            if (done) {
                giveUpRole(role);
            } else {
                role.handOver();
            }
        }
        return done;
    }

    private boolean commitIfQuick(boolean starved) {
        // Writing with the flag set would close the file, and so end the log.
        if (Thread.currentThread().isInterrupted()) {
            return false;
        }
        for (LogBatch batch = queue.relaxedPeek(); batch != null; batch = queue.relaxedPeek()) {
            if ((!starved && commit.records() + batch.size() > MAX_RECORDS_HERE)
                    || commit.recordsLength() + batch.recordsLength() > MAX_BYTES_HERE) {
                return false;
            }
            commit.add(batch);
            queue.poll(); // only now: whoever waits for it must be answered
        }
        if (commit.isEmpty() || !commit.isQuick(starved)) { // empty if a batch is still being put into the queue
            return false;
        }
        commit.run();
        return true;
    }

    private void giveUpRole(WriterRole held) {
        held.giveUp();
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

    /** Writes what was submitted before, then ends. */
    void close() {
        closing = true;
        if (thread == null || role == null) {
            if (!passing) {
                run();
            }
            return;
        }
        role.wake();
        LockSupport.unpark(thread); // it may wait for more batches
        if (role.isMine()) {
            return; // a completion closes the log: the writer thread ends after it
        }
        boolean interrupted = false;
        long deadline = System.nanoTime() + CLOSE_MILLIS * 1_000_000L;
        // An interrupted caller waits all the same: whoever opens the directory next must be the only one to write
        // there.
        while (thread.isAlive() && System.nanoTime() - deadline < 0) {
            try {
                thread.join(100);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (thread.isAlive()) {
            LOG.warn("{} still waits for the disk", thread.getName());
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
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

    /** False when the log is closed and nothing waits. */
    private boolean awaitWork() {
        while (commit.isEmpty() && queue.isEmpty()) {
            if (closing || role == null) {
                return false;
            }
            giveUpRole(role);
            role.await();
        }
        return true;
    }

    /** Under load, lets more batches come. */
    private void delay() {
        long nanos = delaying && !closing ? delay.nanos(commit.lastRecords(), commit.lastNanos()) : 0;
        if (nanos > 0) {
            int before = queue.size();
            LockSupport.parkNanos(this, nanos);
            delay.ended(queue.size() > before);
        }
    }

    private void pass() {
        take();
        commit();
        free();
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
            queue.poll(); // only now: whoever waits for it must be answered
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

    /** Lets the next start tell damage from a torn end: what a frame follows was durable. */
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
        try {
            segments.close();
        } catch (IOException e) {
            LOG.warn("closing the log failed: {}", e.toString());
        }
    }

    /** After the end of the thread: whoever submits too late fails its batch itself. */
    private synchronized void failQueued() {
        Throwable failure = log.failure();
        Throwable cause = failure != null ? failure : log.closedException();
        LogBatch batch = queue.poll();
        while (batch != null) {
            try {
                GroupCommit.tell(batch, cause);
                batch = queue.poll();
            } catch (OutOfMemoryError e) {
                shortage.await(e);
            }
        }
    }
}
