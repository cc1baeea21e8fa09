package io.elastickv.embedded.internal.raft;

/**
 * Keeps entries in a replica's log until they have been shipped. Used only on the group's event loop, unless a method
 * is documented as thread-safe.
 */
final class UnshippedEntries {
    /** How long after the shipper's last notice an urgent compaction waits for unshipped entries. */
    private static final long GRACE_NANOS = 5_000_000_000L;

    private final EventLoop loop;
    private long shippedIndex;
    /** When the shipper last reported its position. */
    private long noticeNanos;
    /** The index up to which an urgent compaction wanted to discard unshipped entries, or 0. */
    private volatile long awaitedIndex;

    private volatile long graceEndNanos;

    UnshippedEntries(EventLoop loop) {
        this.loop = loop;
    }

    /** Records that the entries up to {@code last} are in the meeting place. */
    void shipped(EntryId last) {
        shippedIndex = last.index();
        noticeNanos = loop.nowNanos();
        if (awaitedIndex != 0 && shippedIndex >= awaitedIndex) {
            awaitedIndex = 0;
        }
    }

    /**
     * Returns whether the log may be compacted up to an index. Discarding an unshipped entry costs a new base, so even
     * a log that is too large first waits for a shipper that is at work.
     */
    boolean allowsCompaction(long index, boolean pressing) {
        if (index <= shippedIndex) {
            return true;
        }
        if (pressing && awaitedIndex == 0) {
            graceEndNanos = (shippedIndex == 0 ? loop.nowNanos() : noticeNanos) + GRACE_NANOS;
            awaitedIndex = index;
        }
        return pressing && !delaysCompaction(loop.nowNanos());
    }

    /** Returns whether an urgent compaction is waiting for the shipper. Thread-safe. */
    boolean delaysCompaction(long nowNanos) {
        return awaitedIndex != 0 && nowNanos - graceEndNanos < 0;
    }
}
