package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The options for opening a {@link NodeLog}.
 *
 * @param directory the directory of the segment files, which is created if necessary; the caller must lock it
 * @param nodeName the node's name, which appears in the names of the log's threads
 * @param durability the condition under which a batch counts as durable
 * @param segmentBytes the file size at which a new segment is started. A single write (frame) that exceeds this size
 *     gets a segment of its own.
 * @param preallocateBytes the number of bytes that are filled with zeros at a time, ahead of the writes. Preallocating
 *     lets most syncs avoid writing file metadata; see {@link #DEFAULT_PREALLOCATE_BYTES} for measurements.
 * @param maxRecordBytes the maximum payload size of one entry
 * @param files the file system
 * @param salts supplies the salt of each new segment. The salt is a random number that is stored in the header of every
 *     write (frame) in the segment. Clients must not be able to guess a salt. Salts must not repeat, because the salt
 *     distinguishes new data from old data in a reused file.
 * @param maxSpareSegments the number of freed segment files that are kept for reuse; further files are deleted
 * @param stepping whether the log runs without threads and works only in {@link NodeLog#step}, for simulations
 * @param bootId supplies the identifier of the operating system's current boot, or an empty string if it is unknown. A
 *     changed identifier means that unsynced writes may be lost. The supplier is called once, when the log is opened.
 * @param nanos the monotonic clock with which the log measures the disk's latency
 */
public record NodeLogOptions(
        Path directory,
        String nodeName,
        SyncMode durability,
        long segmentBytes,
        int preallocateBytes,
        int maxRecordBytes,
        NodeFiles files,
        LongSupplier salts,
        int maxSpareSegments,
        boolean stepping,
        Supplier<String> bootId,
        LongSupplier nanos) {

    /** The default segment size, 64 MiB. */
    public static final long DEFAULT_SEGMENT_BYTES = 64L << 20;

    /**
     * The default for the largest step by which a segment file is extended ahead of the writes, 4 MiB. With this step,
     * writes are as fast as in a fully preallocated file, so preallocation needs no background thread. On ext4, an 8
     * KiB write and its sync took on average:
     *
     * <ul>
     *   <li>205 us without preallocation
     *   <li>127 us with 1 MiB steps
     *   <li>101 us with 4 MiB steps
     *   <li>103 us with a fully preallocated segment
     * </ul>
     */
    public static final int DEFAULT_PREALLOCATE_BYTES = 4 << 20;

    /**
     * The default maximum payload size, 64 MiB. One command can then hold several values of the maximum size (16 MiB).
     */
    public static final int DEFAULT_MAX_RECORD_BYTES = 64 << 20;

    /**
     * The default number of freed segment files that are kept for reuse. Two spare files give a node enough room to
     * keep writing until more segments have been freed.
     */
    public static final int DEFAULT_MAX_SPARE_SEGMENTS = 2;

    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final SecureRandom RANDOM = new SecureRandom();

    public NodeLogOptions {
        require(segmentBytes >= 2 * LogFormat.SEGMENT_HEADER_BYTES, "segmentBytes", segmentBytes, "at least 8192");
        require(segmentBytes <= LogFormat.MAX_SEGMENT_BYTES, "segmentBytes", segmentBytes, "at most 16 GiB");
        require(preallocateBytes >= 512, "preallocateBytes", preallocateBytes, "at least 512");
        require(preallocateBytes <= 1 << 30, "preallocateBytes", preallocateBytes, "at most 1 GiB");
        require(maxRecordBytes > 0, "maxRecordBytes", maxRecordBytes, "positive");
        require(
                maxRecordBytes <= LogFormat.MAX_RECORD_BYTES,
                "maxRecordBytes",
                maxRecordBytes,
                "at most " + LogFormat.MAX_RECORD_BYTES);
        require(maxSpareSegments >= 0, "maxSpareSegments", maxSpareSegments, "at least 0");
    }

    /** Returns the default options, which use {@link SyncMode#FSYNC}. */
    public static NodeLogOptions of(Path directory, String nodeName) {
        return new Draft().options(directory, nodeName);
    }

    public NodeLogOptions withDurability(SyncMode value) {
        return with(draft -> draft.durability = value);
    }

    public NodeLogOptions withSegmentBytes(long value) {
        return with(draft -> draft.segmentBytes = value);
    }

    public NodeLogOptions withPreallocateBytes(int value) {
        return with(draft -> draft.preallocateBytes = value);
    }

    public NodeLogOptions withMaxRecordBytes(int value) {
        return with(draft -> draft.maxRecordBytes = value);
    }

    public NodeLogOptions withFiles(NodeFiles value) {
        return with(draft -> draft.files = value);
    }

    public NodeLogOptions withSalts(LongSupplier value) {
        return with(draft -> draft.salts = value);
    }

    public NodeLogOptions withMaxSpareSegments(int value) {
        return with(draft -> draft.maxSpareSegments = value);
    }

    public NodeLogOptions withBootId(Supplier<String> value) {
        return with(draft -> draft.bootId = value);
    }

    NodeLogOptions withNanos(LongSupplier value) {
        return with(draft -> draft.nanos = value);
    }

    /**
     * Returns the size of an I/O buffer. Logs with small segments get small buffers, because simulations open many
     * logs.
     */
    int bufferBytes() {
        return (int) Math.max(16 << 10, Math.min(256 << 10, segmentBytes));
    }

    /**
     * Returns a copy of these options for a log that has no threads and works only when a simulation calls
     * {@link NodeLog#step}.
     */
    public NodeLogOptions withStepping() {
        return with(draft -> draft.stepping = true);
    }

    private NodeLogOptions with(Consumer<Draft> change) {
        Draft draft = new Draft(this);
        change.accept(draft);
        return draft.options(directory, nodeName);
    }

    /**
     * Reads the Linux boot ID. On other systems the result is empty, so every start is treated as following a reboot.
     */
    public static String readBootId() {
        try {
            return Files.readString(BOOT_ID).strip();
        } catch (IOException e) {
            return "";
        }
    }

    /** A mutable copy of the options, from which the {@code with} methods build their result. */
    private static final class Draft {
        private SyncMode durability = SyncMode.FSYNC;
        private long segmentBytes = DEFAULT_SEGMENT_BYTES;
        private int preallocateBytes = DEFAULT_PREALLOCATE_BYTES;
        private int maxRecordBytes = DEFAULT_MAX_RECORD_BYTES;
        private NodeFiles files = NodeFiles.system();
        private LongSupplier salts = RANDOM::nextLong;
        private int maxSpareSegments = DEFAULT_MAX_SPARE_SEGMENTS;
        private boolean stepping;
        private Supplier<String> bootId = NodeLogOptions::readBootId;
        private LongSupplier nanos = System::nanoTime;

        /** Creates a draft with the default options. */
        Draft() {}

        Draft(NodeLogOptions from) {
            durability = from.durability;
            segmentBytes = from.segmentBytes;
            preallocateBytes = from.preallocateBytes;
            maxRecordBytes = from.maxRecordBytes;
            files = from.files;
            salts = from.salts;
            maxSpareSegments = from.maxSpareSegments;
            stepping = from.stepping;
            bootId = from.bootId;
            nanos = from.nanos;
        }

        NodeLogOptions options(Path directory, String nodeName) {
            return new NodeLogOptions(
                    directory,
                    nodeName,
                    durability,
                    segmentBytes,
                    preallocateBytes,
                    maxRecordBytes,
                    files,
                    salts,
                    maxSpareSegments,
                    stepping,
                    bootId,
                    nanos);
        }
    }

    private static void require(boolean condition, String field, long value, String expected) {
        if (!condition) {
            throw new IllegalArgumentException(field + " is " + value + ", must be " + expected);
        }
    }
}
