package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.LeaseTimes;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;

/** Derives the Raft settings of tests. */
public final class RaftConfigs {
    private RaftConfigs() {}

    /** Returns a copy with different leader lease durations. */
    public static RaftConfig withLeases(RaftConfig config, LeaseTimes newLeases) {
        return new RaftConfig(
                config.self(),
                config.electionTimeoutNanos(),
                config.heartbeatIntervalNanos(),
                config.maxEntriesPerAppend(),
                config.maxBytesPerAppend(),
                config.maxInFlightAppends(),
                config.maxInFlightBytes(),
                config.maxUncommittedEntries(),
                config.maxUncommittedBytes(),
                config.maxCachedEntryBytes(),
                config.preferredLeader(),
                newLeases,
                config.maxSmallAppendBytes());
    }
}
