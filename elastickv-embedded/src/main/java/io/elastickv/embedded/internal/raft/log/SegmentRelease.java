package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;

/**
 * Frees the oldest segments when no group has an entry there. What else is only there is written once more before, in
 * one frame with the number of the segment that is now the first. That is slow, so only the writer thread does it; of
 * what is written this is told by whoever has the {@link WriterRole}.
 */
final class SegmentRelease {

    private final NodeLog log;
    private final SegmentFiles files;
    private final SegmentWriter segments;
    private final NodeRecord opened;

    /** The segment that says how the log was opened. */
    private long openedSegment;

    private long lastSegment;

    /** Whether segments may have become free since that was looked at. */
    private boolean mayFree = true;

    /** The first segment that stays. */
    private long start = LogFormat.FIRST_SEGMENT;

    /** @param opened says how the log was opened; the first frame has it */
    SegmentRelease(NodeLog log, SegmentFiles files, SegmentWriter segments, NodeRecord opened) {
        this.log = log;
        this.files = files;
        this.segments = segments;
        this.opened = opened;
    }

    /** A frame was written. */
    void written(List<LogBatch> frame) {
        if (segments.sequence() != lastSegment) {
            lastSegment = segments.sequence();
            mayFree = true;
        }
        for (int i = 0; i < frame.size(); i++) {
            mayFree |= frame.get(i).mayFree();
        }
        if (openedSegment < start) {
            openedSegment = lastSegment; // it was in this frame
        }
    }

    /** Whether there is something to free; then {@code frame} is given what must be durable before {@link #finish}. */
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
            mayFree = true; // nothing has happened yet, and there is no hurry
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

    /** Frees them. */
    void finish() {
        try {
            files.release(start);
            log.reader().forget(start);
        } catch (Throwable e) {
            log.poison(e);
        }
    }
}
