package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import java.util.concurrent.Executor;

/**
 * A replica whose checkpoints and log compaction are scheduled by the node. All methods must be called on the event
 * loop, unless they are documented as thread-safe.
 */
public interface CheckpointedReplica extends Replica {

    /**
     * Writes a checkpoint of the current state.
     *
     * @param background the executor that writes the checkpoint; its threads must be allowed to block
     */
    void checkpoint(Executor background, CheckpointCallback callback);

    /**
     * Verifies the newest checkpoint and deletes the older checkpoints. The log can then be compacted up to the newest
     * checkpoint.
     *
     * @param background the executor that reads the checkpoint; its threads must be allowed to block
     */
    void keepOnlyNewestCheckpoint(Executor background, CheckpointCallback callback);

    /** Returns whether {@link #keepOnlyNewestCheckpoint} has found the checkpoint to be intact. Thread-safe. */
    boolean isVerified(Snapshot checkpoint);

    /** Returns the component that stores the replica's checkpoints. Thread-safe. */
    GroupSnapshots snapshots();

    /**
     * Compacts the log as far as the checkpoints allow.
     *
     * @param pressing whether the log urgently has to stop growing. If true, the log is compacted even if lagging
     *     followers then need a snapshot to catch up.
     */
    void compact(boolean pressing);
}
