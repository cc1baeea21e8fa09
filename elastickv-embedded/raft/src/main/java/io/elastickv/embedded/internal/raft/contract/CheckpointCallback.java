package io.elastickv.embedded.internal.raft.contract;

/**
 * Receives the outcome of a checkpoint. The callback is called exactly once, on the group's event loop, unless the
 * event loop has stopped.
 */
public interface CheckpointCallback {

    /** Called when the checkpoint is durable. */
    void saved(GroupSnapshots.Snapshot snapshot);

    /** Called if the checkpoint could not be written. The replica continues to run. */
    void failed(Throwable cause);
}
