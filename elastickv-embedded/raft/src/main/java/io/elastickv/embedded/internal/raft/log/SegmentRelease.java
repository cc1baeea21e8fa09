package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;

/**
 * Frees the log's oldest segment files once no Raft group needs the entries in them.
 *
 * <p>An old segment may also hold records that are still needed, such as a group's term and vote. Before the segment is
 * freed, those records are copied to the end of the log. The same write adds a record that names the oldest remaining
 * segment.
 *
 * <p>Only the log's background writer thread may use this class, because freeing segment files is slow. The exception
 * is {@link #written}, which only does bookkeeping. Other threads sometimes write to the log in place of the writer
 * thread (see {@link WriterRole}), and may call that method while they do.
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
            openedSegment = lastSegment; // The frame that was just written contains the newest "opened" record.
        }
    }

    /**
     * Prepares to free the segment files that are no longer needed, and returns whether any can be freed.
     *
     * <p>Some records in the files to be freed are still needed. This method copies those records into {@code frame},
     * which is the next write to the log. If the result is true, the caller must make {@code frame} durable and then
     * call {@link #finish}.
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

    /** Implements {@link NodeLog#shrink}. No frame may be partly written. */
    void shrink() {
        try {
            files.deleteSpares();
            // To shrink the log, switch to a new, small segment file, so that the current file can be deleted along
            // with the older files. Skip the switch if an earlier shrink is still waiting for a Raft group to compact
            // its entries. No file can be deleted in that case, so a new file would only make the log larger.
            if (!files.isShrinking()) {
                if (files.allocateSpare(segments.sequence() + 1)) {
                    segments.startNext();
                }
                files.deleteBefore(segments.sequence());
            }
        } catch (Throwable e) {
            if (!(e instanceof OutOfMemoryError && segments.canRepeat())) {
                log.poison(e);
            }
        }
    }

    /** Frees the segments that {@link #begin} has selected. */
    void finish() {
        try {
            files.release(start, log.reader()::closeLater);
            log.reader().forget(start);
            log.locations().release(start);
        } catch (Throwable e) {
            log.poison(e);
        }
    }
}
