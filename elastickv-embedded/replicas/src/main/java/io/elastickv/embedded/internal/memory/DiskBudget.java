package io.elastickv.embedded.internal.memory;

import io.elastickv.embedded.internal.files.ReserveFile;

/**
 * Divides the disk space that a node can use among its checkpoints, its log and a margin (ADR 0106). The total size of
 * the file system plays no part.
 *
 * <p>The node needs one checkpoint of each replica, and room to write the largest replica again. The remaining space is
 * the <em>slack</em>. It holds the log, and a second checkpoint of each replica if those fit into half of it.
 *
 * @param freeBytes the free space, including the node's reserve file
 * @param logBytes the space that the log occupies
 * @param checkpointBytes the space that checkpoints occupy, including old and unfinished checkpoints
 * @param dataBytes the size of one checkpoint of each replica
 * @param largestBytes the size of the largest replica
 */
public record DiskBudget(long freeBytes, long logBytes, long checkpointBytes, long dataBytes, long largestBytes) {
    private static final long MIB = 1 << 20;
    private static final long MIN_SEGMENT_BYTES = MIB / 4;

    /** The size of an entry that deletes many keys. */
    private static final long SMALL_ENTRY_BYTES = 64 << 10;

    /** A node whose slack exceeds its data by less than this amount holds back the space that it needs. */
    private static final long RESERVE_BELOW_BYTES = 512 * MIB;

    /** Returns the space that the node could use. The node's own writes and deletions do not change this amount. */
    private long usableBytes() {
        return freeBytes + logBytes + checkpointBytes;
    }

    /** Returns the space that the log leaves free for small files, small entries and a restart. */
    public long marginBytes() {
        return Math.max(3 * MIB, Math.min(64 * MIB, usableBytes() / 64));
    }

    /** Returns the smallest log with which overwrites and deletes make progress. It has room for a large value. */
    private long leastLogBytes() {
        return Math.max(
                Math.max(3 * MIB, Math.min(16 * MIB, largestBytes / 8)), Math.min(64 * MIB, usableBytes() / 32));
    }

    private long slackBytes() {
        return usableBytes() - marginBytes() - dataBytes - largestBytes;
    }

    /** Returns the space that the node needs in order to accept more data. */
    public long neededBytes(boolean wasFull) {
        return usableBytes() - slackBytes() + 2 * leastLogBytes() + (wasFull ? leastLogBytes() / 4 : 0);
    }

    /** Returns the size of the largest write that fits into the log, which may already fill half of the slack. */
    public long largestWriteBytes() {
        return Math.max(leastLogBytes(), slackBytes() / 2);
    }

    /** Returns whether writes that add data must be refused. */
    public boolean isFull(boolean wasFull) {
        return usableBytes() < neededBytes(wasFull);
    }

    /**
     * Returns whether the log has to shrink, but the checkpoint for that does not fit. Assumes that none is running.
     */
    public boolean cannotShortenLog() {
        // Surplus checkpoints are deleted before the next checkpoint begins.
        long surplusBytes = keepsOneCheckpoint() ? Math.max(0, checkpointBytes - dataBytes) : 0;
        return isLogTooLarge() && freeBytes + surplusBytes - ReserveFile.LEAST_BYTES <= largestBytes;
    }

    /** Returns whether the replicas must delete their older checkpoints. */
    public boolean keepsOneCheckpoint() {
        // The log may have taken the room of the second checkpoints before another program filled the disk.
        return dataBytes > slackBytes() / 2 || dataBytes > slackBytes() - logBytes + marginBytes() / 4;
    }

    private long logLimitBytes() {
        return keepsOneCheckpoint() ? slackBytes() : slackBytes() - dataBytes;
    }

    /** Returns whether checkpoints must shorten the log, even if a lagging follower then needs a snapshot. */
    public boolean isLogTooLarge() {
        return logBytes > Math.max(logLimitBytes() / 2, 4 * MIN_SEGMENT_BYTES);
    }

    /** Returns the largest size of a segment of the log. It is a power of two, so that files can be reused. */
    public long segmentBytes() {
        return Long.highestOneBit(Math.max(MIN_SEGMENT_BYTES, logLimitBytes() / 12));
    }

    private long logRoomBytes() {
        return Math.min(logLimitBytes() - logBytes, freeBytes - marginBytes());
    }

    /**
     * Returns how much the log may grow until the next measurement. This is only a part of the room, because an entry
     * that adds data also makes the checkpoints larger.
     */
    public long logShareBytes() {
        return Math.max(logRoomBytes() / 4, admitsSmallEntries() ? marginBytes() / 128 : 0);
    }

    /** Returns up to which size one large entry may exceed {@link #logShareBytes}. */
    public long logMostBytes() {
        // Waiting would not help while the log is as short as it gets, so one entry may then use a part of the margin.
        long single = Math.max(logShareBytes() + SMALL_ENTRY_BYTES, isLogTooLarge() ? 0 : beyondCheckpointBytes());
        return Math.max(logRoomBytes(), admitsSmallEntries() ? single : 0);
    }

    /**
     * Returns the space that the next checkpoint of the largest replica leaves, which is negative if it does not fit.
     */
    private long beyondCheckpointBytes() {
        return slackBytes() - logBytes + marginBytes() - ReserveFile.LEAST_BYTES;
    }

    /** Returns the size of an entry that a follower takes if waiting for a checkpoint would not make room. */
    public long logLastResortBytes() {
        return isLogTooLarge() || !admitsSmallEntries() || logShareBytes() > logRoomBytes()
                ? 0
                : freeBytes - marginBytes();
    }

    /**
     * Returns whether a few small entries, such as deletes and renewals of locks, may use a part of the margin. They
     * stop while a checkpoint still fits. If no checkpoint fits anyway, only deletes can help, so small entries may
     * then use all but the space for a restart.
     */
    private boolean admitsSmallEntries() {
        boolean onlyDeletesHelp = slackBytes() < marginBytes() || beyondCheckpointBytes() <= 0;
        return freeBytes > marginBytes() / 2
                && (onlyDeletesHelp || logRoomBytes() > (ReserveFile.LEAST_BYTES - marginBytes()) / 2);
    }

    /**
     * Returns the size of the file that keeps other programs from taking the space that the node needs. The size is 0
     * while the disk has plenty of room.
     */
    public long reserveBytes(boolean hasReserve) {
        if (slackBytes() > (hasReserve ? 2 : 1) * (RESERVE_BELOW_BYTES + dataBytes)) {
            return 0;
        }
        // A large log cannot stand in for the room of a checkpoint, because only a checkpoint releases the log.
        // Nor can it stand in for a short log, because another program may take the segments that it releases.
        return marginBytes() + Math.max(0, dataBytes + largestBytes - checkpointBytes) + leastLogBytes();
    }
}
