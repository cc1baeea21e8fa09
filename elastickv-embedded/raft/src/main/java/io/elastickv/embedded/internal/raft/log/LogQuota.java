package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits how much the log may grow until the free disk space is measured again. Entries can arrive faster than
 * checkpoints release the log, so without the limit, the log would take the space that the next checkpoint needs.
 * Thread-safe.
 */
public final class LogQuota {
    /** The approximate size that an entry has in the log in addition to its payload. */
    public static final int ENTRY_OVERHEAD_BYTES = 48;

    private record Grant(long shareBytes, long mostBytes, long lastResortBytes, AtomicLong takenBytes) {}

    private static final Grant UNLIMITED = new Grant(Long.MAX_VALUE, Long.MAX_VALUE, 0, new AtomicLong());

    private volatile Grant grant = UNLIMITED;

    private final AtomicBoolean refusedForSize = new AtomicBoolean();

    LogQuota() {}

    /**
     * Returns whether entries of the given size may be appended now, and if so, counts them. A follower may take twice
     * the share, because repeating dropped entries is much slower than repeating a refused proposal.
     */
    public boolean take(long bytes, boolean leading) {
        Grant current = grant;
        if (current.shareBytes == Long.MAX_VALUE) {
            return true;
        }
        while (true) {
            long taken = current.takenBytes.get();
            long mostBytes = leading ? current.mostBytes : Math.max(current.mostBytes, current.lastResortBytes);
            if (taken >= (leading ? 1 : 2) * current.shareBytes || taken + bytes > mostBytes) {
                if (bytes > mostBytes) {
                    refusedForSize.set(true);
                }
                return false;
            } else if (current.takenBytes.compareAndSet(taken, taken + bytes)) {
                return true;
            }
        }
    }

    /** Returns whether an entry has been too large for a whole quota since the previous call. */
    public boolean hasRefusedForSize() {
        return refusedForSize.getAndSet(false);
    }

    /** Returns the bytes that were taken since the last call of {@link #grant}. */
    public long takenBytes() {
        return grant.takenBytes.get();
    }

    /**
     * Replaces the quota.
     *
     * @param shareBytes the size from which further entries are refused, or {@link Long#MAX_VALUE} for no limit
     * @param mostBytes the size up to which the last entry may exceed the share, so that large entries do not starve
     * @param lastResortBytes the same size for a follower, which blocks its shard until it takes the leader's entry
     */
    public void grant(long shareBytes, long mostBytes, long lastResortBytes) {
        grant = shareBytes == Long.MAX_VALUE
                ? UNLIMITED
                : new Grant(shareBytes, mostBytes, lastResortBytes, new AtomicLong());
    }
}
