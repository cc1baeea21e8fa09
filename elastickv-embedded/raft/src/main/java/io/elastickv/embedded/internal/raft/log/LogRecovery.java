package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.log.LogFormat.SegmentHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the log at startup, and distinguishes a write that a crash has interrupted from actual corruption.
 *
 * <p>The log is written in frames. A frame is a batch of records that are synced together. The log's single writer
 * starts a frame only after all earlier frames are durable. A valid frame header therefore proves that all earlier data
 * was durable and may have been acknowledged.
 *
 * <p>Recovery distinguishes three kinds of data that it cannot use:
 *
 * <ul>
 *   <li>If unreadable data is followed by a valid frame (a later write), the log is corrupt. The node must not start,
 *       because entries or votes that were durable are now lost.
 *   <li>If no valid frame (no later write) follows the unreadable data, the data is the incomplete last write of a
 *       crashed process. That write was never acknowledged and is discarded.
 *   <li>Stale data from an earlier use of the file is ignored. Such data is recognized by its salt, which is a random
 *       number that differs for each use of a file.
 * </ul>
 *
 * <p>With {@link SyncMode#MEMORY}, most frames (batches of records) are not synced. A valid frame then does not prove
 * that the earlier frames were durable. The writer therefore marks a frame as a <em>barrier</em> if all earlier frames
 * are durable when the frame is written.
 *
 * <p>A crash of the process alone loses no writes, even with {@link SyncMode#MEMORY}, because the operating system
 * still has the unsynced data. Recovery then treats every write as synced.
 *
 * <p>If the operating system crashed while the log used {@link SyncMode#MEMORY}, any unsynced write may be missing.
 * Recovery then records for every Raft group that acknowledged entries may have been lost.
 *
 * <p>After an operating system crash in {@code MEMORY} mode, unreadable data may just be a write that was never synced.
 * To find out, recovery looks for a later write that is marked "all earlier data is durable" (a barrier). If there is a
 * barrier, the log is corrupt. If there is none, recovery truncates the log at the unreadable data.
 */
final class LogRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    private final NodeLogOptions options;
    private final String bootId;
    private final SegmentFiles files;
    private final LocationStore locations;
    private final IntFunction<GroupLog> groups;
    private final FrameScanner scanner;
    private final CRC32C crc = new CRC32C();
    private boolean memoryLost;

    private record Segment(Path path, SegmentHeader header) {}

    /**
     * Creates the recovery of one log.
     *
     * @param bootId the identifier of the operating system's current boot, or an empty string if it is unknown
     * @param groups returns the initially empty log of the group with the given ID
     */
    LogRecovery(
            NodeLogOptions options,
            String bootId,
            SegmentFiles files,
            LocationStore locations,
            IntFunction<GroupLog> groups) {
        this.options = options;
        this.bootId = bootId;
        this.files = files;
        this.locations = locations;
        this.groups = groups;
        scanner = new FrameScanner(options.bufferBytes());
    }

    /**
     * Returns whether this startup found a new possible loss of unsynced writes. A loss that an earlier startup found
     * does not count, because that loss is already recorded in the affected groups' logs.
     */
    boolean isMemoryLost() {
        return memoryLost;
    }

    /** Replays the log into the groups, and returns a writer that is positioned after the last frame. */
    SegmentWriter run() {
        try {
            List<Long> sequences = files.list();
            if (sequences.isEmpty()) {
                return SegmentWriter.create(options, files);
            }
            List<Segment> segments = headers(sequences);
            Segment last = segments.get(segments.size() - 1);
            Replay replay = new Replay(groups, segments.get(0).header.sequence() > LogFormat.FIRST_SEGMENT);
            for (int i = 0; i + 1 < segments.size(); i++) {
                readSealed(segments.get(i), segments.get(i + 1).header.previousEnd(), replay);
            }
            SegmentWriter writer = readLast(segments.get(0), last, replay);
            // Apply the limit on spare files (segment files kept for reuse), which may have changed since the last run.
            // Also free the obsolete segments, in case a crash interrupted that work.
            files.trimSpares();
            files.release(files.start(), SegmentFiles::closeQuietly);
            return writer;
        } catch (IOException e) {
            locations.deleteFile();
            throw new LogIoException(options.directory(), "opening", e);
        } catch (RuntimeException | Error e) {
            locations.deleteFile();
            throw e;
        }
    }

    /**
     * Returns the segments to replay. These are all segments that are needed, and possibly some that were about to be
     * freed.
     */
    private List<Segment> headers(List<Long> sequences) {
        int first = sequences.size() - 1;
        SegmentHeader last = readHeader(sequences.get(first));
        while (first > 0
                && sequences.get(first - 1) == sequences.get(first) - 1
                && sequences.get(first - 1) >= last.start()) {
            first--;
        }
        List<Segment> segments = new ArrayList<>();
        for (long sequence : sequences.subList(first, sequences.size())) {
            SegmentHeader header = readHeader(sequence);
            Path path = files.path(sequence);
            if (!segments.isEmpty() && segments.get(segments.size() - 1).header.salt() != header.previousSalt()) {
                throw new LogCorruptException(path, 0, "the segment does not follow the one before it");
            }
            files.found(header);
            segments.add(new Segment(path, header));
        }
        return segments;
    }

    private SegmentHeader readHeader(long sequence) {
        Path path = files.path(sequence);
        SegmentHeader header;
        try (NodeFile file = options.files().openForReading(path)) {
            FileWindow window = scanner.window();
            window.open(file);
            window.readAheadTo(LogFormat.SEGMENT_HEADER_USED);
            int index = window.find(0, LogFormat.SEGMENT_HEADER_USED);
            header = index < 0
                    ? null
                    : LogFormat.segmentHeader(window.buffer().slice(index, LogFormat.SEGMENT_HEADER_USED), path, crc);
        } catch (IOException e) {
            throw new LogIoException(path, "reading", e);
        }
        if (header == null) {
            throw new LogCorruptException(path, 0, "the segment's header is damaged");
        }
        if (header.sequence() != sequence) {
            throw new LogCorruptException(
                    path, 0, "the file is segment " + header.sequence() + " and has been renamed");
        }
        if (header.previousEnd() < (sequence == LogFormat.FIRST_SEGMENT ? 0 : LogFormat.SEGMENT_HEADER_BYTES)) {
            throw new LogCorruptException(path, 0, "the segment does not follow another");
        }
        return header;
    }

    private void readSealed(Segment segment, long end, Replay replay) {
        try (NodeFile file = options.files().openForReading(segment.path)) {
            scanner.open(file, segment.header);
            long at = LogFormat.SEGMENT_HEADER_BYTES;
            while (at < end) {
                if (!scanner.check(at) || scanner.frameEnd() > end) {
                    throw new LogCorruptException(
                            segment.path,
                            scanner.problemOffset(),
                            scanner.problem() + "; the segment's frames end at " + end);
                }
                replay.apply(scanner, segment.path, segment.header.sequence(), at);
                locations.spill();
                at = scanner.frameEnd();
            }
        } catch (IOException e) {
            throw new LogIoException(segment.path, "reading", e);
        }
    }

    private SegmentWriter readLast(Segment first, Segment segment, Replay replay) {
        NodeFile file;
        try {
            file = options.files().openForWriting(segment.path);
        } catch (IOException e) {
            throw new LogIoException(segment.path, "opening", e);
        }
        boolean opened = false;
        try {
            scanner.open(file, segment.header);
            long at = LogFormat.SEGMENT_HEADER_BYTES;
            long lastBarrier = at;
            while (scanner.check(at)) {
                replay.apply(scanner, segment.path, segment.header.sequence(), at);
                locations.spill();
                lastBarrier = scanner.isBarrier() ? at : lastBarrier;
                at = scanner.frameEnd();
            }
            memoryLost = replay.isMemoryLost(bootId);
            boolean tail = checkTail(segment, memoryLost);
            checkComplete(first, segment, replay);
            // After a crash, start a new segment if the last segment is in a reused file. The crash may have left an
            // incomplete write, which recovery cannot tell from the file's old contents and therefore does not erase.
            // The next write to this file would go to the same offset. If a second crash interrupted that write, a
            // mixture of records from both writes could pass for one complete write.
            boolean abandon = tail || (segment.header.recycled() && !replay.isClosed());
            if (!abandon && !segment.header.recycled()) {
                cutOff(segment, file, at);
            }
            // Write the recovered data again and then sync it, because the data may exist only in the page cache. A
            // sync alone is not enough. After an earlier failed sync, the operating system may treat the cached pages
            // as already written, and a new sync would skip those pages.
            rewrite(file, 0, LogFormat.SEGMENT_HEADER_BYTES);
            rewrite(file, lastBarrier, at);
            file.force(true);
            options.files().forceDirectory(options.directory());
            var last = new SegmentFiles.OpenSegment(segment.header, segment.path, file, Math.max(at, scanner.size()));
            SegmentWriter writer = new SegmentWriter(options, files, last, at);
            opened = true;
            if (abandon) {
                writer.abandonTail();
            }
            return writer;
        } catch (IOException e) {
            throw new LogIoException(segment.path, "recovering", e);
        } finally {
            if (!opened) {
                SegmentFiles.closeQuietly(file);
            }
        }
    }

    /**
     * Checks that all needed segments exist, and that each group has all of its entries that have not been compacted.
     */
    private void checkComplete(Segment first, Segment last, Replay replay) {
        long needed = Math.max(last.header.start(), replay.start());
        if (replay.isContinued()) {
            Path missing = files.path(last.header.sequence() + 1);
            throw new LogCorruptException(
                    missing, 0, "the segment is missing, although " + last.path.getFileName() + " refers to it");
        }
        if (first.header.sequence() > needed) {
            Path missing = files.path(first.header.sequence() - 1);
            throw new LogCorruptException(
                    missing, 0, "the segment is missing, although " + first.path.getFileName() + " exists");
        }
        files.needFrom(needed);
        for (GroupLog group : replay.groups()) {
            String problem = group.recovered();
            if (problem != null) {
                throw new LogCorruptException(first.path, 0, GroupName.of(group.groupId()) + ": " + problem);
            }
        }
    }

    /**
     * Examines the data after the first invalid frame, and throws if that data shows that the log is corrupt.
     *
     * @param lost whether unsynced writes may have been lost
     * @return whether the invalid frame is followed by frames that must be discarded
     */
    private boolean checkTail(Segment segment, boolean lost) throws IOException {
        String problem = scanner.problem();
        long problemOffset = scanner.problemOffset();
        long behind = scanner.frameEnd();
        long later = scanner.findFrame(behind, lost);
        if (later >= 0) {
            throw new LogCorruptException(
                    segment.path,
                    problemOffset,
                    problem + ", but the frame at " + later + " shows that all earlier data was durable");
        }
        boolean tail = lost && scanner.findFrame(behind, false) >= 0;
        if (tail) {
            LOG.warn(
                    "{}: the unsynced writes from offset {} onward were lost when the operating system stopped",
                    segment.path,
                    problemOffset);
        }
        return tail;
    }

    /**
     * Erases the remains of a write that a crash interrupted. The file was filled with zeros before its first use. Any
     * non-zero bytes after the last complete write (frame) therefore belong to the interrupted write.
     */
    private void cutOff(Segment segment, NodeFile file, long at) throws IOException {
        String problem = scanner.problem();
        long dirtyEnd = scanner.findDirtyEnd(at);
        if (dirtyEnd > at) {
            LOG.warn(
                    "{}: the write at offset {} was torn by a crash ({}); the write was never"
                            + " acknowledged, so its {} bytes are cut off",
                    segment.path,
                    at,
                    problem,
                    dirtyEnd - at);
            SegmentFiles.writeZeros(file, at, dirtyEnd);
        }
    }

    /** Writes a range of the file back to the same position. */
    private void rewrite(NodeFile file, long from, long to) throws IOException {
        FileWindow window = scanner.window();
        long at = from;
        while (at < to) {
            int length = (int) Math.min(window.available(at), to - at);
            if (length == 0) {
                return; // The file ends within the unused part of the header's block.
            }
            int index = window.find(at, length);
            at = SegmentFiles.writeFully(
                    file, window.buffer().duplicate().limit(index + length).position(index), at);
        }
    }
}
