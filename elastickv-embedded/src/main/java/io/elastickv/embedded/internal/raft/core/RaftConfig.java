package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * The settings of one group member.
 *
 * @param self this member's name
 * @param electionTimeoutNanos a follower that hears nothing for one to two times this long asks for an election
 * @param heartbeatIntervalNanos a leader says something to each follower at least this often
 * @param maxEntriesPerAppend entries in one append message, at most
 * @param maxBytesPerAppend bytes of entries in one append message, at most; one entry always goes
 * @param maxInFlightAppends append messages with entries that wait for their acknowledgement, per follower
 * @param maxInFlightBytes bytes of entries that wait for their acknowledgement, per follower; one message always goes
 * @param maxUncommittedEntries entries of its own term a leader holds uncommitted before it refuses more
 * @param maxUncommittedBytes the same in bytes; one batch is always accepted when nothing is uncommitted, and small
 *     ones may have an eighth more. Nor does a leader accept more while so much, beside what it keeps in memory anyway,
 *     waits for its own disk
 * @param maxCachedEntryBytes entries kept in memory; more while they are not yet durable and committed
 * @param preferredLeader the member that campaigns first after a start of the whole group, or null
 * @param leases whether, and for how long, leaders read without asking
 * @param maxSmallAppendBytes the size of the largest append that uses the fast connection instead of the bulk
 *     connection
 */
public record RaftConfig(
        String self,
        long electionTimeoutNanos,
        long heartbeatIntervalNanos,
        int maxEntriesPerAppend,
        int maxBytesPerAppend,
        int maxInFlightAppends,
        long maxInFlightBytes,
        int maxUncommittedEntries,
        long maxUncommittedBytes,
        long maxCachedEntryBytes,
        @Nullable String preferredLeader,
        LeaseTimes leases,
        int maxSmallAppendBytes) {

    /**
     * The default of {@link #maxSmallAppendBytes}. It leaves room for headers below the transport's limit of 32 KiB.
     */
    public static final int MAX_SMALL_APPEND_BYTES = 31 << 10;

    /** Rejects contradictions, naming field and value. */
    public RaftConfig {
        atLeastOne("heartbeatIntervalNanos", heartbeatIntervalNanos);
        if (electionTimeoutNanos / 2 < heartbeatIntervalNanos) {
            throw new IllegalArgumentException("electionTimeoutNanos " + electionTimeoutNanos
                    + " is less than twice heartbeatIntervalNanos " + heartbeatIntervalNanos);
        }
        atLeastOne("maxEntriesPerAppend", maxEntriesPerAppend);
        atLeastOne("maxBytesPerAppend", maxBytesPerAppend);
        atLeastOne("maxInFlightAppends", maxInFlightAppends);
        atLeastOne("maxInFlightBytes", maxInFlightBytes);
        atLeastOne("maxUncommittedEntries", maxUncommittedEntries);
        atLeastOne("maxUncommittedBytes", maxUncommittedBytes);
        atLeastOne("maxCachedEntryBytes", maxCachedEntryBytes);
    }

    /** Without leases. */
    public RaftConfig(
            String self,
            long electionTimeoutNanos,
            long heartbeatIntervalNanos,
            int maxEntriesPerAppend,
            int maxBytesPerAppend,
            int maxInFlightAppends,
            long maxInFlightBytes,
            int maxUncommittedEntries,
            long maxUncommittedBytes,
            long maxCachedEntryBytes,
            @Nullable String preferredLeader) {
        this(
                self,
                electionTimeoutNanos,
                heartbeatIntervalNanos,
                maxEntriesPerAppend,
                maxBytesPerAppend,
                maxInFlightAppends,
                maxInFlightBytes,
                maxUncommittedEntries,
                maxUncommittedBytes,
                maxCachedEntryBytes,
                preferredLeader,
                LeaseTimes.NONE,
                MAX_SMALL_APPEND_BYTES);
    }

    /** The same with {@code newLeases}. */
    public RaftConfig withLeases(LeaseTimes newLeases) {
        return with(newLeases, maxSmallAppendBytes);
    }

    /** Returns a copy with another {@link #maxSmallAppendBytes}. */
    public RaftConfig withMaxSmallAppendBytes(int bytes) {
        return with(leases, bytes);
    }

    private RaftConfig with(LeaseTimes newLeases, int newMaxSmallAppendBytes) {
        return new RaftConfig(
                self,
                electionTimeoutNanos,
                heartbeatIntervalNanos,
                maxEntriesPerAppend,
                maxBytesPerAppend,
                maxInFlightAppends,
                maxInFlightBytes,
                maxUncommittedEntries,
                maxUncommittedBytes,
                maxCachedEntryBytes,
                preferredLeader,
                newLeases,
                newMaxSmallAppendBytes);
    }

    /** Settings for a local network: election timeout 1 s, heartbeats every 100 ms, windows of a few megabytes. */
    public static RaftConfig of(String self) {
        return new RaftConfig(
                self, 1_000_000_000L, 100_000_000L, 4_096, 1 << 20, 64, 8L << 20, 65_536, 64L << 20, 16L << 20, null);
    }

    private static void atLeastOne(String name, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " " + value + " is below 1");
        }
    }
}
