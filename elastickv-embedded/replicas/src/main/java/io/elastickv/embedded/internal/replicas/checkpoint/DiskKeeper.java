package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.files.ReserveFile;
import io.elastickv.embedded.internal.memory.DiskBudget;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.storage.DiskSpace;
import java.io.File;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Measures a node's disk, and applies the {@link DiskBudget} to the log, to the reserve file and to the node's verdict
 * that it is full (ADR 0106). Only one thread at a time may use this class.
 */
final class DiskKeeper {
    /** With this much free space beyond a multiple of the data, the exact size of the node's files does not matter. */
    private static final long ROOMY_BYTES = 2L << 30;

    private static final int ROOMY_FACTOR = 8;

    /** The share of the log from which counting the entries is not worth the time. */
    private static final long UNLIMITED_BYTES = 1L << 30;

    /** The number of polls for which a refused entry keeps the log short. A sender repeats the entry sooner. */
    private static final int PRESSING_POLLS = 20;

    private final DataDirectory directory;
    private final ReserveFile reserve;
    private final NodeLog log;
    private final MemoryGuard guard;
    private final boolean onDisk;

    /** The estimated size of the entries that were admitted but are not in a file yet. */
    private long unwrittenBytes;

    private long writtenBytes;
    private long segmentBytes = Long.MAX_VALUE;
    private long marginBytes;
    private long ownBytes;
    private int pressingPolls;
    private boolean stuck;
    private boolean full;
    private boolean measuredFull;

    /**
     * Creates a keeper.
     *
     * @param onDisk whether the node uses the disk storage, whose checkpoints are no copies of the data
     */
    DiskKeeper(DataDirectory directory, NodeLog log, MemoryGuard guard, boolean onDisk) {
        this.directory = directory;
        this.reserve = directory.reserve();
        this.log = log;
        this.guard = guard;
        this.onDisk = onDisk;
    }

    /**
     * Measures the disk and applies the budget. Returns null if the file system cannot be measured.
     *
     * @param writing whether a checkpoint is in progress, whose space the reserve file must not take
     */
    @Nullable
    DiskBudget poll(Collection<? extends CheckpointedReplica> replicas, boolean writing) {
        if (!directory.path().getFileSystem().equals(FileSystems.getDefault())) {
            return null;
        }
        DiskSpace space = DiskSpace.of(directory.path());
        long written = log.stats().bytes();
        // The estimate fades, because a replica may drop an entry that it has admitted.
        unwrittenBytes = Math.max(0, unwrittenBytes * 7 / 8 + log.quota().takenBytes() - (written - writtenBytes));
        writtenBytes = written;
        DiskBudget budget = measure(replicas, space.freeBytes());
        marginBytes = budget.marginBytes();
        limitLog(budget);
        long own = budget.logBytes() + budget.checkpointBytes();
        if (reserve.bytes() > 0 && own < ownBytes) {
            reserve.claim(ownBytes - own);
        }
        ownBytes = own;
        long wanted = budget.reserveBytes(reserve.bytes() > 0);
        if (!reserve.release(reserve.bytes(), wanted) && !writing) {
            reserve.grow(wanted, marginBytes);
        }
        // One measurement can be wrong, because files change while they are counted.
        boolean before = measuredFull;
        stuck = writing ? stuck : budget.cannotShortenLog();
        measuredFull = stuck || budget.isFull(full);
        full = measuredFull == before ? measuredFull : full;
        guard.limitWrites(budget.largestWriteBytes());
        guard.diskMeasured(new DiskSpace(space.totalBytes(), budget.freeBytes()), full ? describe(budget) : null);
        return budget;
    }

    private DiskBudget measure(Collection<? extends CheckpointedReplica> replicas, long freeBytes) {
        long data = 0;
        long largest = 0;
        long stored = 0;
        for (CheckpointedReplica replica : replicas) {
            ReplicaStatus status = replica.status();
            if (!replica.snapshots().isOnDisk()) {
                long live = status.failed() ? 0 : replica.snapshots().liveBytes();
                data += Math.max(live, Checkpointer.newestBytes(status));
                largest = Math.max(largest, live);
                stored += Checkpointer.newestBytes(status);
            }
        }
        long logBytes = log.diskBytes();
        long free = freeBytes;
        if (free < ROOMY_BYTES + ROOMY_FACTOR * data) {
            logBytes = Math.max(log.sizeBytes(), sizeOf(directory.wal()));
            stored = onDisk ? stored : Math.max(stored, sizeOf(directory.allCheckpoints()));
            free = Math.max(free, DiskSpace.of(directory.path()).freeBytes());
        }
        free += reserve.bytes() - unwrittenBytes;
        logBytes += unwrittenBytes;
        // The disk storage writes the entries a second time before the log can release them.
        return onDisk
                ? new DiskBudget(free - logBytes, 2 * logBytes, stored, data, largest)
                : new DiskBudget(free, logBytes, stored, data, largest);
    }

    private static long sizeOf(Path directory) {
        return sizeOf(directory.toFile());
    }

    /** A file that is deleted meanwhile counts as empty. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        if (children == null) {
            return file.length();
        }
        long sum = 0;
        for (File child : children) {
            sum += sizeOf(child);
        }
        return sum;
    }

    private void limitLog(DiskBudget budget) {
        long share = budget.logShareBytes();
        log.quota()
                .grant(
                        share >= UNLIMITED_BYTES ? Long.MAX_VALUE : share,
                        budget.logMostBytes(),
                        budget.logLastResortBytes());
        pressingPolls = log.quota().hasRefusedForSize() ? PRESSING_POLLS : Math.max(0, pressingPolls - 1);
        log.limitSegments(budget.segmentBytes());
        if (budget.segmentBytes() >= segmentBytes) {
            segmentBytes = budget.segmentBytes();
        } else if (budget.isLogTooLarge()) {
            segmentBytes = budget.segmentBytes();
            log.shrink(); // The current segment and the spare files date from a time with more room.
        }
    }

    /** Returns whether a large entry is waiting for the log to become shorter. */
    boolean awaitsShorterLog(DiskBudget budget) {
        return pressingPolls > 0 && log.sizeBytes() > 2 * budget.segmentBytes();
    }

    /**
     * Takes the space for a database's next checkpoint out of the reserve file. Other checkpoints take that space while
     * they are written, which leaves another program no time to use it.
     */
    void makeRoomFor(CheckpointedReplica replica) {
        if (reserve.bytes() > 0 && replica.snapshots().isOnDisk()) {
            long bytes = replica.status().bytesSinceCheckpoint();
            reserve.release(bytes + marginBytes / 2 - reserve.freeBytes(), ReserveFile.LEAST_BYTES);
        }
    }

    private String describe(DiskBudget budget) {
        long usable = budget.freeBytes() + budget.logBytes() + budget.checkpointBytes();
        return "The disk of " + directory.path()
                + (budget.isFull(true)
                        ? " leaves " + (usable >> 20) + " MiB to the node, which needs "
                                + (budget.neededBytes(true) >> 20) + " MiB for its checkpoints and its log."
                        : " has no room for the checkpoint that would shorten the log.")
                + " Delete data, free space on that file system, or enlarge it.";
    }
}
