package io.elastickv.embedded.internal.raft.log;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes several batches of log records durable together (a group commit). The batches are written as one unit, called a
 * frame, and are synced once. Each record is then made visible in the log of its Raft group, and the batches'
 * completion callbacks are called in order.
 *
 * <p>If the heap is full, {@link #run} throws an {@link OutOfMemoryError}. The next call to {@code run} resumes at the
 * step that failed.
 *
 * <p>Unless a method states otherwise, only the thread that currently has the right to write to the log (the
 * {@link WriterRole}) may use this class.
 */
final class GroupCommit {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

    private static final long UNWRITTEN = -1;

    /**
     * The size from which a log write is limited mainly by disk bandwidth. The disk counts as saturated only during
     * writes of at least this size.
     *
     * <p>A disk that is constantly busy with small writes is not saturated. It can still handle more load, because each
     * write would simply carry more batches.
     */
    private static final long BULK_BYTES = 256 << 10;

    private final NodeLog log;
    private final SegmentFiles files;
    private final SegmentWriter segments;
    private final SegmentRelease release;
    private final GroupPublisher groups;
    private final LongSupplier nanos;
    private final SyncPace pace = new SyncPace();
    private final List<LogBatch> frame = new ArrayList<>();
    private long records;
    private long recordsLength;
    private boolean mustSync;
    private boolean mayFree;

    /** The position of the first record, once the frame has been written. */
    private long position = UNWRITTEN;

    /** Whether the outcome of the write is known. If so, {@link #failure} holds the error, or null on success. */
    private boolean ended;

    private @Nullable Throwable failure;

    /** The number of batches whose completions have been called. */
    private int completed;

    private long lastRecords;
    private volatile NodeLogStats stats;
    private final AtomicLong saturatedNanos = new AtomicLong();

    GroupCommit(
            NodeLogOptions options, NodeLog log, SegmentFiles files, SegmentWriter segments, SegmentRelease release) {
        this.log = log;
        this.files = files;
        this.segments = segments;
        this.release = release;
        groups = new GroupPublisher(log);
        nanos = options.nanos();
        stats = new NodeLogStats(segments.fsyncs(), 0, 0, 0, 0, 0);
    }

    /** Returns the log's counters. May be called from any thread. */
    NodeLogStats stats() {
        return stats;
    }

    /**
     * Returns the total time spent on writing frames of at least {@link #BULK_BYTES}. May be called from any thread.
     */
    long saturatedNanos() {
        return saturatedNanos.get();
    }

    /** Resets the counters so that they exclude the frames written so far. */
    void resetStats() {
        stats = new NodeLogStats(segments.fsyncs(), 0, 0, 0, 0, 0);
    }

    void add(LogBatch batch) {
        frame.add(batch);
        records += batch.size();
        recordsLength += batch.recordsLength();
        mustSync |= batch.mustSync();
        mayFree |= batch.mayFree();
    }

    boolean isEmpty() {
        return frame.isEmpty();
    }

    /** Returns whether batches may still be added, which is the case until the frame is written. */
    boolean isOpen() {
        return position == UNWRITTEN && !ended;
    }

    /** Returns the number of records in the added batches. */
    long records() {
        return records;
    }

    /** Returns the number of bytes that the records occupy in the log. */
    long recordsLength() {
        return recordsLength;
    }

    /**
     * Returns whether the added batches are likely to become durable quickly. That requires a disk that has been fast
     * recently. In addition, the write must not involve slow work on segment files, such as creating, preallocating or
     * freeing a segment.
     */
    boolean isQuick(boolean starved) {
        return !mayFree
                && segments.isPrepared(recordsLength, mustSync)
                && (starved ? pace.isTolerable() : pace.isQuick(nanos.getAsLong()));
    }

    /** Returns the time that writing and syncing the previous frame took. */
    long lastNanos() {
        return pace.lastNanos();
    }

    /** Returns the number of records in the previous frame. */
    long lastRecords() {
        return lastRecords;
    }

    /** Writes the added batches and calls their completions. */
    void run() {
        if (!ended) {
            failure = log.failure();
            if (failure == null) {
                failure = write();
            }
            ended = true;
        }
        while (completed < frame.size()) {
            LogBatch batch = frame.get(completed);
            completed++;
            try {
                complete(batch, failure);
            } catch (OutOfMemoryError e) {
                completed--; // The notification was not delivered and must be retried.
                throw e;
            }
        }
        lastRecords = records;
        frame.clear();
        records = 0;
        recordsLength = 0;
        mustSync = false;
        mayFree = false;
        position = UNWRITTEN;
        ended = false;
        failure = null;
        completed = 0;
    }

    /**
     * Writes the batches, and makes each record visible in the log of its Raft group. Returns null on success, and the
     * exception on failure. After a failure, the log rejects all further writes.
     */
    private @Nullable Throwable write() {
        try {
            if (position == UNWRITTEN) {
                groups.accept(frame);
                boolean prepared = segments.isPrepared(recordsLength, mustSync);
                long start = nanos.getAsLong();
                long first = segments.writeFrame(frame);
                long end = nanos.getAsLong();
                position = SparseIndex.position(segments.sequence(), first);
                if (recordsLength >= BULK_BYTES) {
                    saturatedNanos.addAndGet(end - start);
                }
                if (prepared) {
                    pace.took(end - start, end);
                }
            }
            groups.publish(frame, position);
            release.written(frame);
            count();
            return null;
        } catch (Throwable e) {
            if (e instanceof OutOfMemoryError shortage && segments.canRepeat()) {
                throw shortage;
            }
            log.poison(e);
            return e;
        }
    }

    /** Adds the written frame to the counters. */
    private void count() {
        try {
            stats = new NodeLogStats(
                    segments.fsyncs(),
                    stats.frames() + 1,
                    stats.batches() + frame.size(),
                    stats.records() + records,
                    stats.bytes() + LogFormat.FRAME_HEADER_BYTES + recordsLength,
                    files.recycled());
        } catch (OutOfMemoryError e) {
            LOG.trace("out of memory; the log's counters omit this frame", e);
        }
    }

    /**
     * Calls the batch's completion with the outcome of the write.
     *
     * @throws OutOfMemoryError if the completion ran out of memory; the caller must then call this method again
     */
    static void complete(LogBatch batch, @Nullable Throwable failure) {
        try {
            if (failure == null) {
                batch.completion().durable();
            } else {
                batch.completion().failed(failure);
            }
        } catch (OutOfMemoryError e) {
            throw e;
        } catch (Throwable e) {
            report(e);
        }
    }

    private static void report(Throwable thrown) {
        try {
            LOG.error("the completion callback of a log batch threw an exception", thrown);
        } catch (OutOfMemoryError e) {
            // Drop the error message. A propagated OutOfMemoryError would make the caller retry, and so run the batch's
            // completion callback twice.
        }
    }
}
