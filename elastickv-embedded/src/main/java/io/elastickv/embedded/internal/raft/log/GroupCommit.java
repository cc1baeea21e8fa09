package io.elastickv.embedded.internal.raft.log;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The batches that become durable together, on their way: written as one frame, synced once, shown in their groups,
 * completed in order. Where the heap is full this ends in an {@link OutOfMemoryError}; whoever has the
 * {@link WriterRole} then calls it again, and it goes on where it was. Of who has the role.
 */
final class GroupCommit {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

    private static final long UNWRITTEN = -1;

    /**
     * A frame of so many bytes takes its time because of its size. A disk that syncs smaller ones without a pause is
     * not saturated: more load would only make them larger.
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

    /** Where the first record is, once all are written. */
    private long position = UNWRITTEN;

    /** Whether it is known how it ended: {@link #failure} says how. */
    private boolean ended;

    private @Nullable Throwable failure;

    /** So many batches were told. */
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

    /** Any thread. */
    NodeLogStats stats() {
        return stats;
    }

    /** Any thread. */
    long saturatedNanos() {
        return saturatedNanos.get();
    }

    /** What was written so far does not count. */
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

    /** Whether batches may still be added: not once the frame is written. */
    boolean isOpen() {
        return position == UNWRITTEN && !ended;
    }

    /** How many records there are. */
    long records() {
        return records;
    }

    /** The bytes that the records take in the log. */
    long recordsLength() {
        return recordsLength;
    }

    /**
     * Whether what is here will most likely be durable in a moment: the disk is quick, and there is no segment to be
     * prepared before or freed after it.
     */
    boolean isQuick(boolean starved) {
        return !mayFree
                && segments.isPrepared(recordsLength, mustSync)
                && (starved ? pace.isBearable() : pace.isQuick(nanos.getAsLong()));
    }

    /** What the last frame took to be written and synced. */
    long lastNanos() {
        return pace.lastNanos();
    }

    /** How many records the last frame had. */
    long lastRecords() {
        return lastRecords;
    }

    /** Writes what is here and tells those who wait for it. */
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
                tell(batch, failure);
            } catch (OutOfMemoryError e) {
                completed--; // it could not be handed over, and somebody waits for it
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

    /** Null, or why nothing more can be written. */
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

    /** Adds what was written to the figures. */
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
            LOG.trace("figures without this frame", e);
        }
    }

    /**
     * Tells who waits for the batch how it ended.
     *
     * @throws OutOfMemoryError if there was no memory to take the news: then again
     */
    static void tell(LogBatch batch, @Nullable Throwable failure) {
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
            LOG.error("the completion of a batch threw", thrown);
        } catch (OutOfMemoryError e) {
            // The batch was told: it must not look as if it was not.
        }
    }
}
