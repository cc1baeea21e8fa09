package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log of a node. All Raft groups of the node share one sequence of segment files.
 *
 * <p>The log uses group commit. All batches of records that are queued at the same time are written together, even if
 * they come from different event loops. The batches of one write are called a frame, and a single fdatasync makes the
 * frame durable.
 *
 * <p>Some errors make the log fail permanently, which the code calls <em>poisoning</em>. Examples are a failed write, a
 * failed sync, and corruption found during a read. All queued and later batches then fail with an exception whose
 * message tells the operator what to do.
 *
 * <p>The log cannot continue after a failed sync, because the content of the disk is then unknown (Rebello et al., "Can
 * Applications Recover from fsync Failures?", USENIX ATC 2020). After a failed write or sync, restarting the node
 * recovers all acknowledged data.
 *
 * <p>Each Raft group compacts its own entries. The index up to which a group has compacted its entries is called the
 * group's <em>base</em> (see {@link LogBatch#addBase}). Once all entries in the oldest segment file have been
 * compacted, the writer frees that segment and later reuses the file.
 *
 * <p>Segment files are freed strictly from oldest to newest. A single old entry that one group still needs therefore
 * keeps all later segments too, and so determines the size of the log. See {@link #groupsPinning}.
 *
 * <p>Some records must never be lost: terms, votes, Raft configurations, and the records that mark a group as removed.
 * These records are synced even with {@link SyncMode#MEMORY}.
 *
 * <p>With {@code MEMORY} durability, unsynced records may be lost if the operating system stops while the log is open.
 * After the restart, the affected groups report the possible loss through {@link GroupLog#memoryLost}.
 *
 * <p>This class is thread-safe. The caller must ensure that only one process has the directory open.
 */
public final class NodeLog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeLog.class);

    private final NodeLogOptions options;
    private final ConcurrentMap<Integer, GroupLog> groups = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile Consumer<Throwable> failureListener = cause -> {};
    private final AtomicBoolean closed = new AtomicBoolean();
    private final LogQuota quota = new LogQuota();
    private final SegmentFiles files;
    private final LocationStore locations;
    private final LogReader reader;
    private final LogWriter writer;

    private NodeLog(NodeLogOptions options) {
        this.options = options;
        String bootId = options.bootId().get();
        files = new SegmentFiles(options);
        locations = new LocationStore(options);
        LogRecovery recovery = new LogRecovery(options, bootId, files, locations, this::group);
        SegmentWriter segments = recovery.run();
        boolean fsync = options.durability() == SyncMode.FSYNC;
        byte code = fsync ? LogFormat.MARK_OPENED_FSYNC : LogFormat.MARK_OPENED_MEMORY;
        reader = new LogReader(options, this);
        writer = new LogWriter(
                options, this, files, segments, new NodeRecord(LogFormat.RECORD_MARK, code, 0, fsync ? "" : bootId));
        List<GroupLog> lost = groups.values().stream()
                .filter(group -> recovery.isMemoryLost() && group.isKnown())
                .toList();
        if (!lost.isEmpty()) {
            LOG.warn(
                    "node {}: the log in {} was written without fsync (Durability.MEMORY) and the"
                            + " operating system may have restarted"
                            + " since: {} groups may have lost entries that they had acknowledged",
                    options.nodeName(),
                    options.directory(),
                    lost.size());
        }
        writer.start(lost);
    }

    /**
     * Opens and replays the log, or creates a new log if the directory contains none.
     *
     * @throws LogCorruptException if acknowledged data is corrupt or missing
     * @throws LogFormatException if the log has a format that this release cannot read
     * @throws LogIoException if an I/O error occurs
     */
    public static NodeLog open(NodeLogOptions options) {
        NodeLog log = new NodeLog(options);
        LOG.debug(
                "node {}: log in {} opened, {} groups, durability {}",
                options.nodeName(),
                options.directory(),
                log.groups.size(),
                options.durability());
        return log;
    }

    /** Returns the log of the given group, which is empty if the group has never been written. */
    public GroupLog group(int groupId) {
        GroupLog group = groups.get(groupId);
        return group != null ? group : groups.computeIfAbsent(groupId, id -> new GroupLog(id, this));
    }

    /**
     * Returns the IDs of the groups that have a term, a vote or entries in this log, including groups whose entries
     * have all been compacted.
     */
    public Set<Integer> groups() {
        return groupsThat(GroupLog::isKnown);
    }

    private Set<Integer> groupsThat(Predicate<GroupLog> condition) {
        Set<Integer> result = new TreeSet<>();
        for (GroupLog group : groups.values()) {
            if (condition.test(group)) {
                result.add(group.groupId());
            }
        }
        return result;
    }

    /**
     * Submits a batch for writing and returns immediately. Batches from the same thread become durable in the order in
     * which they were submitted. If the log has failed or is closed, the batch's completion callback receives the
     * failure. The log does not limit the amount of data in flight, so the callers must limit it.
     *
     * @throws IllegalArgumentException if an entry is larger than the options allow; the batch is then not submitted
     */
    public void submit(LogBatch batch) {
        check(batch);
        writer.submit(batch);
    }

    /**
     * Submits a batch like {@link #submit}, but does not wake the writer thread. The calling thread must call
     * {@link #commitHere} soon afterwards, even if an exception occurs. Until then the batch may remain unwritten.
     */
    public void submitQuietly(LogBatch batch) {
        check(batch);
        writer.submitQuietly(batch);
    }

    /**
     * Wakes the writer thread to write the batches that were queued with {@link #submitQuietly}. May be called from any
     * thread.
     */
    public void commitSoon() {
        writer.commitSoon();
    }

    /**
     * Ensures that the queued batches are written, on the calling thread if possible. For an isolated write, using the
     * calling thread is faster and cheaper than a handoff to another thread. The calling thread writes the batches and
     * runs their completion callbacks before this method returns, if all of these conditions hold:
     *
     * <ul>
     *   <li>The batches are small.
     *   <li>The disk has been fast recently.
     *   <li>No other thread is writing.
     * </ul>
     *
     * <p>If the calling thread cannot write the batches itself, the log's writer thread writes them, and this method
     * returns immediately.
     *
     * @param starved whether the calling thread is short of CPU time. If true, the calling thread does the writing even
     *     if there are many records or the disk is slower than usual, instead of leaving it to the log's writer thread.
     *     Blocking on the disk costs such a thread little, because it would otherwise spend the time waiting for a CPU.
     * @return whether the calling thread wrote the batches
     */
    public boolean commitHere(boolean starved) {
        return writer.commitHere(starved);
    }

    private void check(LogBatch batch) {
        if (batch.largestPayload() > options.maxRecordBytes()) {
            throw new IllegalArgumentException("an entry has " + batch.largestPayload() + " bytes, at most "
                    + options.maxRecordBytes() + " are allowed (maxRecordBytes)");
        }
        batch.markSubmitted();
    }

    /** Returns whether the log has failed and rejects all further requests. */
    public boolean isPoisoned() {
        return failure.get() != null;
    }

    /** Returns whether the log makes no progress, because the disk hangs or the process has no free file descriptor. */
    public boolean isStalled() {
        return options.files().isWaitingForDescriptor() || options.files().isHanging();
    }

    /**
     * Sets the listener that is notified once when the log fails permanently, even if no batch is waiting. The listener
     * runs on the thread that detects the failure, or immediately if the log has already failed. The listener must not
     * block or throw.
     */
    public void onFailure(Consumer<Throwable> listener) {
        AtomicBoolean told = new AtomicBoolean();
        failureListener = cause -> {
            if (told.compareAndSet(false, true)) {
                listener.accept(cause);
            }
        };
        Throwable before = failure.get();
        if (before != null) {
            failureListener.accept(before);
        }
    }

    /** Returns the failure that has stopped the log permanently, or null if the log has not failed. */
    public @Nullable Throwable failure() {
        return failure.get();
    }

    /**
     * Performs the pending work of a log that has no threads because it runs in a simulation (see
     * {@link NodeLogOptions#withStepping}). On the calling thread, this method first writes the queued batches in one
     * group commit. It then calls the completion callbacks of the batches, and finally executes the queued reads.
     *
     * <p>Only one thread may use a simulated log. If the simulation abandons the log without closing it, the files are
     * left as a killed process would leave them.
     *
     * @return false if no batches or reads were queued
     */
    public boolean step() {
        checkStepped();
        boolean wrote = writer.step();
        return reader.step() || wrote;
    }

    private void checkStepped() {
        if (!options.stepping()) {
            throw new IllegalStateException(
                    "cannot run the log's reads and writes on the calling thread, because the log has its"
                            + " own threads; open the log with NodeLogOptions.withStepping() to run it without"
                            + " threads");
        }
    }

    /**
     * Writes the queued batches like {@link #step}, but executes no reads. This lets a simulation run writes and reads
     * in any order, as the independent writer and reader threads of a real log do.
     */
    public boolean stepWrites() {
        checkStepped();
        return writer.step();
    }

    /** Performs only the reads of {@link #step}. */
    public boolean stepReads() {
        checkStepped();
        return reader.step();
    }

    /** Returns whether any batches are queued. Used by simulations that drive the log through {@link #step}. */
    public boolean hasWrites() {
        return writer.hasWork();
    }

    /** Returns whether any reads are queued. Used by simulations that drive the log through {@link #step}. */
    public boolean hasReads() {
        return reader.hasWork();
    }

    /** Returns whether the log is in stepped mode, in which it has no threads and works only in {@link #step}. */
    public boolean isStepped() {
        return options.stepping();
    }

    /**
     * Returns whether any group may be missing entries that it has acknowledged; see {@link GroupLog#memoryLost}.
     * Entries may be missing if all of these conditions hold:
     *
     * <ul>
     *   <li>The log was written with {@link SyncMode#MEMORY}.
     *   <li>The log was not closed cleanly.
     *   <li>The operating system has restarted since the log was written.
     * </ul>
     */
    public boolean memoryLost() {
        return groups.values().stream().anyMatch(GroupLog::memoryLost);
    }

    /** Returns the limit on the growth of the log, which the callers of {@link #submit} must observe. */
    public LogQuota quota() {
        return quota;
    }

    /** Makes the segments end at the given size, if that is less than the configured size. */
    public void limitSegments(long bytes) {
        files.limitSegments(bytes);
    }

    /** Returns the size on disk of the segments in use, including preallocated space. */
    public long sizeBytes() {
        return files.bytes();
    }

    /** Returns the approximate size on disk of the segments in use and of the freed files that are kept for reuse. */
    public long diskBytes() {
        return files.bytes() + files.spareBytes();
    }

    /**
     * Returns an upper bound for {@link #diskBytes} after the log has {@linkplain #shrink shrunk}, assuming that the
     * log receives no further writes.
     */
    public long smallestDiskBytes() {
        return 2 * Math.min(options.segmentBytes(), LogFormat.SEGMENT_HEADER_BYTES + options.preallocateBytes());
    }

    /**
     * Starts returning the log's disk space to the file system. This method does not block.
     *
     * <p>To shrink, the log deletes the files that it keeps for reuse, and continues writing in a new, small segment
     * file. Each older segment file is deleted as soon as all entries in that file have been compacted; see
     * {@link #delaysShrinking}.
     */
    public void shrink() {
        writer.shrink(files.start());
    }

    /** Returns whether the group has uncompacted entries in a segment that {@link #shrink} is waiting to delete. */
    public boolean delaysShrinking(int groupId) {
        return files.isShrinking() && group(groupId).firstSegment() < files.deleteBefore();
    }

    /**
     * Returns the groups that have uncompacted entries in the oldest segment. That segment cannot be freed until these
     * groups have compacted those entries.
     */
    public Set<Integer> groupsPinning() {
        long start = files.start();
        return groupsThat(group -> group.firstSegment() == start);
    }

    /** Returns the nanoseconds for which disk bandwidth has been the bottleneck since the log was opened. */
    public long saturatedNanos() {
        return writer.saturatedNanos();
    }

    /** Returns the counters since the log was opened. */
    public NodeLogStats stats() {
        return writer.stats();
    }

    /** Finishes the submitted writes and reads, and then closes the files. Calling this method again has no effect. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            writer.close();
            reader.close();
        }
    }

    /**
     * Returns the number of the oldest segment that contains an entry that a group still needs, or {@code limit} if
     * {@code limit} is smaller.
     */
    long firstSegment(long limit) {
        long first = limit;
        for (GroupLog group : groups.values()) {
            first = Math.min(first, group.firstSegment());
        }
        return first;
    }

    /**
     * Prepares for freeing the segment files with numbers below {@code start}. This method adds to {@code batch} a copy
     * of each record in those files that is still needed, such as the groups' terms and votes. Only the writer thread
     * may call this method.
     */
    void carryOver(LogBatch batch, long start) {
        groups.values().forEach(group -> group.carryOver(batch, start));
    }

    /**
     * Returns the number of the oldest segment that is still needed. The files of earlier segments may be reused at any
     * time.
     */
    long startSegment() {
        return files.start();
    }

    /**
     * Returns a segment's salt, which is the random number that distinguishes its data from stale data in a reused
     * file. Returns 0 if the segment has been freed.
     */
    long salt(long sequence) {
        return files.salt(sequence);
    }

    LocationStore locations() {
        return locations;
    }

    LogReader reader() {
        return reader;
    }

    void poison(Throwable cause) {
        if (failure.compareAndSet(null, cause)) {
            LOG.error(
                    "node {}: the write-ahead log has failed and rejects all further writes: {}",
                    options.nodeName(),
                    cause.getMessage(),
                    cause);
            failureListener.accept(cause);
        }
    }

    LogClosedException closedException() {
        return new LogClosedException("the log of node " + options.nodeName() + " is closed");
    }

    /** Returns whether nothing is being written, so that the next batch reaches the file at once. */
    boolean isIdle() {
        return writer.isIdle();
    }
}
