package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;

/**
 * Frees the oldest segments once no group needs their entries. Any other records that exist only in those segments are
 * first copied to a new frame, together with the number of the new first segment. Freeing is slow, so only the writer
 * thread does it. Any holder of the {@link WriterRole} may call {@link #written}.
 */
final class SegmentRelease {

    private final NodeLog log;
    private final SegmentFiles files;
    private final SegmentWriter segments;
    private final NodeRecord opened;

    /** The segment that contains the newest copy of the {@link #opened} record. */
    private long openedSegment;

    private long lastSegment;

    /** Whether segments may have become unneeded since the last check. */
    private boolean mayFree = true;

    /** The oldest segment that is kept. */
    private long start = LogFormat.FIRST_SEGMENT;

    /**
     * Creates the component for one log.
     *
     * @param opened the record that describes how the log was opened, which the first frame contains
     */
    SegmentRelease(NodeLog log, SegmentFiles files, SegmentWriter segments, NodeRecord opened) {
        this.log = log;
        this.files = files;
        this.segments = segments;
        this.opened = opened;
    }

    /** Records that a frame has been written. */
    void written(List<LogBatch> frame) {
        if (segments.sequence() != lastSegment) {
            lastSegment = segments.sequence();
            mayFree = true;
        }
        for (int i = 0; i < frame.size(); i++) {
            mayFree |= frame.get(i).mayFree();
        }
        if (openedSegment < start) {
            openedSegment = lastSegment; // This frame contained the record.
        }
    }

    /**
     * Returns whether any segments can be freed. If so, adds the records to {@code frame} that must be durable before
     * {@link #finish} is called.
     */
    boolean begin(GroupCommit frame) {
        if (!mayFree) {
            return false;
        }
        mayFree = false;
        try {
            long first = log.firstSegment(segments.sequence());
            if (first <= files.start()) {
                return false;
            }
            HeapShortage.requireSome();
            frame.add(carriedOver(first));
            start = first;
            return true;
        } catch (OutOfMemoryError e) {
            mayFree = true; // Nothing has changed yet, so try again later.
            return false;
        }
    }

    private LogBatch carriedOver(long first) {
        LogBatch carried = new LogBatch(LogBatch.UNAWAITED);
        log.carryOver(carried, first);
        if (openedSegment < first) {
            carried.add(opened);
        }
        return carried.add(new NodeRecord(LogFormat.RECORD_START, (byte) 0, first, ""));
    }

    /** Frees the segments that {@link #begin} has selected. */
    void finish() {
        try {
            files.release(start);
            log.reader().forget(start);
        } catch (Throwable e) {
            log.poison(e);
        }
    }
}
