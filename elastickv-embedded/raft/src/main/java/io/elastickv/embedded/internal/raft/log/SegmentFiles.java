package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.log.LogFormat.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the segment files of a log. A file that has a segment's file name always contains that whole segment. Two
 * rules ensure this:
 *
 * <ul>
 *   <li>A new file is renamed to the segment's name only after the segment's header is durable.
 *   <li>When a segment is freed, its file is renamed before the content is overwritten.
 * </ul>
 *
 * <p>The file of a freed segment is kept for reuse, and is then called a <em>spare</em>. A spare's disk blocks are
 * already allocated, so syncing new data in the file needs no metadata update.
 *
 * <p>Any thread may read the volatile fields and call {@link #salt}. All other access is restricted to one thread at a
 * time. At startup, that thread runs the log's recovery. Afterwards, it is the thread with the right to write to the
 * log (the {@link WriterRole}).
 */
final class SegmentFiles {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentFiles.class);
    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(256 << 10).asReadOnlyBuffer();

    /** Syncing a step of this size takes about a millisecond, whereas the largest step takes tens of milliseconds. */
    private static final long SMALL_STEP_BYTES = 256 << 10;

    private static final int FRAMES_PER_STEP = 512;

    private final NodeLogOptions options;
    private final NodeFiles files;
    private final CRC32C crc = new CRC32C();

    /** The spare files that are available for reuse. */
    private final Deque<Path> spares = new ArrayDeque<>();

    /** The file size of each segment, including the segment that is being written. */
    private final NavigableMap<Long, Long> sizes = new TreeMap<>();

    /**
     * The salt of each segment that is still needed. A salt is the random number that distinguishes a segment's data
     * from stale data in a reused file.
     */
    private final ConcurrentMap<Long, Long> salts = new ConcurrentHashMap<>();

    private long fsyncs;
    private long recycled;
    private volatile long start = LogFormat.FIRST_SEGMENT;
    private volatile long bytes;
    private volatile long spareBytes;
    private volatile long segmentBytes;

    /** The files of the segments before this one are deleted when they are freed, instead of becoming spares. */
    private volatile long deleteBefore;

    /** A segment that is open for writing, and whose file is {@code allocated} bytes long. */
    record OpenSegment(SegmentHeader header, Path path, NodeFile file, long allocated) {}

    SegmentFiles(NodeLogOptions options) {
        this.options = options;
        files = options.files();
        segmentBytes = options.segmentBytes();
    }

    /**
     * Returns the oldest segment that is needed. The files of earlier segments may be deleted or reused at any time.
     */
    long start() {
        return start;
    }

    /** Returns the file size at which a new segment is started. */
    long segmentBytes() {
        return segmentBytes;
    }

    /** Implements {@link NodeLog#limitSegments}. May be called from any thread. */
    void limitSegments(long limitBytes) {
        segmentBytes = Math.min(limitBytes, options.segmentBytes());
    }

    /**
     * Returns by how much to extend a segment while frames have the given size. Small frames get small steps, because
     * their callers notice a long sync. Large frames get large steps, because each step costs an update of metadata.
     */
    long stepBytes(long frameLength) {
        return Math.min(options.preallocateBytes(), Math.max(SMALL_STEP_BYTES, FRAMES_PER_STEP * frameLength));
    }

    /** Returns the total size of the segment files. */
    long bytes() {
        return bytes;
    }

    /** Returns an upper bound of the total size of the spare files. */
    long spareBytes() {
        return spareBytes;
    }

    /** Returns the segment that was last passed to {@link #deleteBefore(long)}, or 0. */
    long deleteBefore() {
        return deleteBefore;
    }

    /** Arranges that the files of the segments before {@code sequence} are not kept for reuse when they are freed. */
    void deleteBefore(long sequence) {
        deleteBefore = sequence;
    }

    /** Returns whether segments remain that {@link #deleteBefore(long)} has marked for deletion. */
    boolean isShrinking() {
        return start < deleteBefore;
    }

    long fsyncs() {
        return fsyncs;
    }

    /** Returns the salt of a segment, or 0 if the segment has been freed. */
    long salt(long sequence) {
        return salts.getOrDefault(sequence, 0L);
    }

    /** Registers an existing segment after its header has been read at startup. */
    void found(SegmentHeader header) {
        salts.put(header.sequence(), header.salt());
    }

    /**
     * Returns the number of segments that reused a spare file. Only the holder of the writer role may call this method.
     */
    long recycled() {
        return recycled;
    }

    Path path(long sequence) {
        return options.directory().resolve(LogFormat.fileName(sequence));
    }

    /**
     * Returns the sequence numbers of the segments in the directory in ascending order, and records the segments' sizes
     * and the spare files.
     */
    List<Long> list() throws IOException {
        files.createDirectories(options.directory());
        List<String> names = new ArrayList<>(files.list(options.directory()));
        names.sort(null);
        for (String name : names) {
            long sequence = LogFormat.sequence(name);
            Path path = options.directory().resolve(name);
            if (sequence >= LogFormat.FIRST_SEGMENT) {
                try (NodeFile file = files.openForReading(path)) {
                    sizes.put(sequence, file.size());
                }
            } else if (LogFormat.isSpare(name)) {
                spares.add(path);
            } else if (name.equals(LocationStore.FILE_NAME)) {
                files.delete(path); // A process that was killed has left the file behind.
            } else {
                LOG.warn("ignoring {} because it is not a file of the write-ahead log", path);
            }
        }
        if (sizes.isEmpty() && !spares.isEmpty() && !isFirst(spares)) {
            throw new LogCorruptException(
                    path(LogFormat.FIRST_SEGMENT),
                    0,
                    "all segments are missing, although " + spares.getFirst().getFileName() + " exists");
        }
        updateBytes();
        return new ArrayList<>(sizes.keySet());
    }

    /**
     * Returns whether {@code found} consists only of the temporary file that a crash leaves behind while the log's
     * first segment is being created.
     */
    private boolean isFirst(Deque<Path> found) {
        return found.size() == 1 && found.getFirst().endsWith(LogFormat.spareName(LogFormat.FIRST_SEGMENT));
    }

    /** Durably creates the segment {@code sequence}, reusing a spare file if one is available. */
    OpenSegment create(long sequence, long previousEnd, long previousSalt) {
        Path spare = spares.poll();
        Path temporary = spare != null ? spare : options.directory().resolve(LogFormat.spareName(sequence));
        Path path = path(sequence);
        try {
            NodeFile file = files.openForWriting(temporary);
            try {
                long size = file.size();
                SegmentHeader header = new SegmentHeader(
                        sequence,
                        options.salts().getAsLong(),
                        previousEnd,
                        previousSalt,
                        sequence == LogFormat.FIRST_SEGMENT ? sequence : start,
                        size > LogFormat.SEGMENT_HEADER_BYTES);
                ByteBuffer block = ByteBuffer.allocate(LogFormat.SEGMENT_HEADER_BYTES);
                LogFormat.putSegmentHeader(block, header, crc);
                long allocated = Math.max(size, writeFully(file, block, 0));
                if (!header.recycled()) {
                    long target = Math.min(allocated + stepBytes(0), segmentBytes);
                    writeZeros(file, allocated, target);
                    allocated = Math.max(allocated, target);
                }
                // Sync the header before renaming the file, and sync the rename before any frame is written. A frame in
                // the file then proves that the header and the new name are durable.
                file.force(true);
                files.move(temporary, path);
                files.forceDirectory(options.directory());
                fsyncs += 2;
                recycled += spare != null ? 1 : 0;
                sizes.put(sequence, allocated);
                salts.put(sequence, header.salt());
                updateBytes();
                return new OpenSegment(header, path, file, allocated);
            } catch (Throwable e) {
                closeQuietly(file);
                throw e;
            }
        } catch (IOException e) {
            throw new LogIoException(path, "creating", e);
        }
    }

    /** Records that the file of segment {@code sequence} has grown. */
    void resized(long sequence, long size) {
        sizes.put(sequence, size);
        updateBytes();
    }

    /** Records that the segments before {@code newStart} are not needed, without freeing their files. */
    void needFrom(long newStart) {
        start = newStart;
    }

    /**
     * Frees the segments before {@code newStart}. The log must already record durably that they are not needed.
     *
     * @param closer closes a deleted file. Closing is slow, because the file system then releases the blocks.
     */
    void release(long newStart, Consumer<NodeFile> closer) {
        // This field must be updated before the files change, so that LogReader can detect that a file was reused
        // during a read.
        start = newStart;
        Map<Long, Long> freed = sizes.headMap(newStart);
        if (freed.isEmpty()) {
            return;
        }
        try {
            for (Map.Entry<Long, Long> segment : freed.entrySet()) {
                Path path = path(segment.getKey());
                if (segment.getKey() >= deleteBefore
                        && spares.size() < options.maxSpareSegments()
                        && segment.getValue() <= segmentBytes) {
                    Path spare = options.directory().resolve(LogFormat.spareName(segment.getKey()));
                    files.move(path, spare);
                    spares.add(spare);
                } else if (segment.getValue() > SMALL_STEP_BYTES) {
                    NodeFile open = files.openForReading(path);
                    try {
                        files.delete(path);
                    } finally {
                        // The writer must hold no file while it opens the next one, in case descriptors are scarce.
                        closer.accept(open);
                    }
                } else {
                    files.delete(path);
                }
            }
            // The files of freed segments have been renamed for reuse. The renames must be durable before such a file
            // is overwritten. Otherwise a power failure could restore the old segment name on a file with different
            // content.
            files.forceDirectory(options.directory());
            fsyncs++;
        } catch (IOException e) {
            throw new LogIoException(options.directory(), "freeing segments in", e);
        }
        freed.clear();
        salts.keySet().removeIf(sequence -> sequence < newStart);
        updateBytes();
    }

    /**
     * Deletes the spare files that exceed the configured maximum number. Such files can exist if the maximum was higher
     * in an earlier run.
     */
    void trimSpares() throws IOException {
        while (spares.size() > options.maxSpareSegments()) {
            files.delete(spares.removeLast());
        }
        updateBytes();
    }

    /** Deletes all spare files. */
    void deleteSpares() {
        try {
            while (!spares.isEmpty()) {
                files.delete(spares.removeLast());
            }
        } catch (IOException e) {
            throw new LogIoException(options.directory(), "deleting spare files in", e);
        }
        updateBytes();
    }

    /**
     * Creates a small file that can later become the log segment with the number {@code sequence}.
     *
     * <p>If the file cannot be written, for example on a full disk, this method returns false and the log keeps
     * working. In contrast, a failure in {@link #create} stops the log permanently, so it is safer to call this method
     * first.
     */
    boolean allocateSpare(long sequence) {
        Path spare = options.directory().resolve(LogFormat.spareName(sequence));
        try {
            try (NodeFile file = files.openForWriting(spare)) {
                long size = LogFormat.SEGMENT_HEADER_BYTES + (long) options.preallocateBytes();
                writeZeros(file, 0, Math.min(size, segmentBytes));
            }
            spares.add(spare);
            return true;
        } catch (IOException e) {
            LOG.debug("{} cannot be written, so the log continues in its current segment", spare, e);
        }
        try {
            files.delete(spare);
        } catch (IOException e) {
            LOG.debug("{} could not be deleted; the log reuses the file for its next segment", spare, e);
        }
        return false;
    }

    private void updateBytes() {
        spareBytes = spares.size() * segmentBytes;
        bytes = sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Fills the file with zeros from offset {@code from} up to offset {@code to}. */
    static void writeZeros(NodeFile file, long from, long to) throws IOException {
        ByteBuffer zeros = ZEROS.duplicate();
        long at = from;
        while (at < to) {
            zeros.clear().limit((int) Math.min(zeros.capacity(), to - at));
            at = writeFully(file, zeros, at);
        }
    }

    /** Writes all remaining bytes of {@code source}, and returns the file position after them. */
    public static long writeFully(NodeFile file, ByteBuffer source, long position) throws IOException {
        long at = position;
        while (source.hasRemaining()) {
            int written = file.write(source, at);
            if (written <= 0) {
                throw new IOException("a write of " + source.remaining() + " bytes wrote " + written);
            }
            at += written;
        }
        return at;
    }

    static void closeQuietly(NodeFile file) {
        try {
            file.close();
        } catch (IOException e) {
            LOG.debug("closing a file of the log failed", e);
        }
    }
}
