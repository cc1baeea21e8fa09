package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of a replica's status for other threads.
 *
 * @param role the replica's role
 * @param term the replica's term
 * @param leader the name of the leader's node, or null if no leader is known
 * @param lastIndex the index of the last entry in the log
 * @param commitIndex the highest index that the replica knows to be committed
 * @param appliedIndex the index of the last entry that the state machine has applied
 * @param failed whether the replica has failed and stopped permanently
 * @param committedConfiguration the newest committed configuration, which names members by their {@link MemberId}
 * @param firstIndex the index of the first entry in the log
 * @param checkpoints the retained checkpoints, newest first
 * @param bytesSinceCheckpoint the approximate size of the log entries that were applied after the newest checkpoint
 * @param stateLost whether the replica has lost part of its state: entries were compacted from its log, and no
 *     checkpoint contains those entries. The replica then serves no requests until it has installed a snapshot from the
 *     leader.
 * @param memoryLost whether the replica may have lost its newest log entries because they had not been synced to disk.
 *     Until the lost entries are recovered, the replica does not take part in elections.
 */
public record ReplicaStatus(
        Role role,
        long term,
        @Nullable String leader,
        long lastIndex,
        long commitIndex,
        long appliedIndex,
        boolean failed,
        Configuration committedConfiguration,
        long firstIndex,
        List<Snapshot> checkpoints,
        long bytesSinceCheckpoint,
        boolean stateLost,
        boolean memoryLost) {}
