package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.log.LogFormat.SegmentHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Appends frames to the last segment and starts new segments. A frame holds the records that are written to disk
 * together.
 *
 * <p>Recovery relies on the order in which frames (batches of records) are written and synced:
 *
 * <ul>
 *   <li>With {@link SyncMode#FSYNC}, each frame is synced before the next frame is written.
 *   <li>With {@link SyncMode#MEMORY}, only some frames are synced, but each frame records whether all earlier frames
 *       were durable.
 *   <li>In both modes, a segment file is synced before the next segment file is started.
 * </ul>
 *
 * <p>This class is not thread-safe. An instance must not be used after it has thrown an exception, unless
 * {@link #canRepeat} allows a retry.
 */
final class SegmentWriter {

    /** The size of a segment's last frame, which records that another segment follows. */
    private static final int CONTINUED_BYTES = LogFormat.FRAME_HEADER_BYTES + LogFormat.RECORD_HEADER_BYTES;

    private final SegmentFiles files;
    private final boolean fsync;
    private final FrameEncoder encoder;

    private Path path;
    private @Nullable NodeFile file;
    private SegmentHeader header;

    /** The offset at which the next frame begins. */
    private long position;

    /** The current size of the file, including preallocated space. */
    private long allocated;

    /** Whether a frame of this segment may exist only in the page cache. */
    private boolean unsynced;

    /**
     * Whether a sync or a segment switch is in progress. If that operation fails, the content of the disk is unknown.
     */
    private boolean undecided;

    private long fsyncs;

    /**
     * Creates a writer that appends to {@code segment} at offset {@code end}. All earlier frames must be durable. The
     * writer takes ownership of the file and eventually closes it.
     */
    SegmentWriter(NodeLogOptions options, SegmentFiles files, SegmentFiles.OpenSegment segment, long end) {
        this.files = files;
        path = segment.path();
        file = segment.file();
        header = segment.header();
        fsync = options.durability() == SyncMode.FSYNC;
        encoder = new FrameEncoder(options.bufferBytes());
        position = end;
        allocated = segment.allocated();
    }

    /** Creates the first segment of a log. */
    static SegmentWriter create(NodeLogOptions options, SegmentFiles files) {
        SegmentFiles.OpenSegment first = files.create(LogFormat.FIRST_SEGMENT, 0, 0);
        return new SegmentWriter(options, files, first, LogFormat.SEGMENT_HEADER_BYTES);
    }

    long sequence() {
        return header.sequence();
    }

    long fsyncs() {
        return fsyncs + files.fsyncs();
    }

    /**
     * Writes the batches as one frame, and syncs the frame if the durability mode or one of the batches requires it.
     *
     * @return the offset of the frame's first record in the segment {@link #sequence()}
     */
    long writeFrame(List<LogBatch> batches) {
        long recordsLength = 0;
        int records = 0;
        boolean sync = fsync;
        for (LogBatch batch : batches) {
            recordsLength += batch.recordsLength();
            records += batch.size();
            sync |= batch.mustSync();
        }
        long frameLength = LogFormat.FRAME_HEADER_BYTES + recordsLength;
        if (isTooLong(frameLength) && position > LogFormat.SEGMENT_HEADER_BYTES) {
            roll(true);
        }
        if (sync && unsynced) {
            // Sync the earlier frames first, so that this frame can carry the flag FRAME_BARRIER. The flag tells
            // recovery that all earlier frames were durable.
            force();
        }
        long start = position;
        try {
            preallocate(start + frameLength, frameLength);
        } catch (IOException e) {
            throw new LogIoException(path, "writing", e);
        }
        write(batches, records, recordsLength);
        if (sync) {
            force();
        }
        return start + LogFormat.FRAME_HEADER_BYTES;
    }

    /**
     * Returns whether {@link #writeFrame} would only write and sync the frame. The result is false if the call would
     * also have to start a new segment, preallocate space, or sync earlier frames.
     *
     * @param recordsLength the total size of the frame's records
     * @param mustSync whether one of the records must be synced in every durability mode
     */
    boolean isPrepared(long recordsLength, boolean mustSync) {
        long frameLength = LogFormat.FRAME_HEADER_BYTES + recordsLength;
        return !isTooLong(frameLength) && position + frameLength < allocated && !(unsynced && mustSync);
    }

    private boolean isTooLong(long frameLength) {
        return position + frameLength + CONTINUED_BYTES > files.segmentBytes();
    }

    /**
     * Returns whether {@link #writeFrame} may be called again with the same batches after an {@link OutOfMemoryError}.
     * The retry overwrites the partially written data.
     *
     * <p>A write must not be repeated if the {@code OutOfMemoryError} was thrown during a sync or during the switch to
     * a new segment file. The disk operation itself may have failed, with the memory running out before that failure
     * could be reported. The content of the disk is then unknown.
     */
    boolean canRepeat() {
        return !undecided;
    }

    /** Starts a new segment although the current segment is not full. */
    void startNext() {
        roll(true);
    }

    /** Starts a new segment, so that any data after the current segment's last frame is never read again. */
    void abandonTail() {
        roll(false);
    }

    void close() throws IOException {
        NodeFile closing = file;
        file = null;
        if (closing != null) {
            closing.close();
        }
    }

    private void write(List<LogBatch> batches, int records, long recordsLength) {
        int count = unsynced ? records : records | LogFormat.FRAME_BARRIER;
        unsynced = true;
        try {
            position = encoder.write(file(), position, header, batches, count, recordsLength);
        } catch (IOException e) {
            throw new LogIoException(path, "writing", e);
        }
    }

    private void roll(boolean mark) {
        if (unsynced) {
            force();
        }
        HeapShortage.requireSome();
        undecided = true;
        if (header.sequence() >= SparseIndex.MAX_SEQUENCE) {
            throw new IllegalStateException("no segment number is left after " + header.sequence());
        }
        SegmentFiles.OpenSegment next = files.create(header.sequence() + 1, position, header.salt());
        boolean left = false;
        try {
            if (mark) {
                // End this segment with a "continued" record, so that recovery can detect the loss of the next
                // segment's file. Normally, recovery stops reading just before this record, at the offset that is
                // stored in the next file's header. Recovery therefore reaches the record only if the next file is
                // missing.
                LogBatch continued = new LogBatch(LogBatch.UNAWAITED)
                        .add(new LogBatch.NodeRecord(LogFormat.RECORD_MARK, LogFormat.MARK_CONTINUED, 0, ""));
                write(List.of(continued), 1, continued.recordsLength());
                force();
            }
            close();
            left = true;
        } catch (IOException e) {
            throw new LogIoException(path, "closing", e);
        } finally {
            if (!left) {
                SegmentFiles.closeQuietly(next.file());
            }
        }
        path = next.path();
        file = next.file();
        header = next.header();
        position = LogFormat.SEGMENT_HEADER_BYTES;
        allocated = next.allocated();
        unsynced = false;
        undecided = false;
    }

    private void force() {
        boolean before = undecided;
        undecided = true;
        try {
            file().force(false);
        } catch (IOException e) {
            throw new LogIoException(path, "syncing", e);
        }
        undecided = before;
        fsyncs++;
        unsynced = false;
    }

    /**
     * Extends the file with zeros after {@code end} if {@code end} reaches the current file size. The next sync makes
     * the extension durable.
     */
    private void preallocate(long end, long frameLength) throws IOException {
        if (end < allocated) {
            return;
        }
        long target = Math.max(end, Math.min(end + files.stepBytes(frameLength), files.segmentBytes()));
        SegmentFiles.writeZeros(file(), Math.max(end, allocated), target);
        allocated = target;
        files.resized(header.sequence(), allocated);
    }

    private NodeFile file() {
        NodeFile open = file;
        if (open == null) {
            throw new IllegalStateException("the segment is closed");
        }
        return open;
    }
}
