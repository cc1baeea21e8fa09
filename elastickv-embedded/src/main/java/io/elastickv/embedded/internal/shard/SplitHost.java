package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.OwnershipCommand;

/**
 * Creates the child replica when a shard splits. The required steps, their order and the recovery from a crash between
 * them are described in docs/adr/0013-splits-in-the-parents-log.md.
 */
@FunctionalInterface
public interface SplitHost {

    /** An implementation that does not support splits. Applying a split with this implementation fails the replica. */
    SplitHost NONE = (parent, split, child) -> {
        child.close();
        throw new IllegalStateException(
                "shard " + split.newShard() + " was split off, but no SplitHost is set to create its replica");
    };

    /**
     * Takes over the state of a child shard. Called on the parent's apply thread while the split entry is applied,
     * including during a replay of the log. Must not block. An exception fails the parent's replica.
     *
     * <p>The new shard (the child) continues the log indexes of the shard that is split (the parent). The child's
     * {@link ShardStateMachine#appliedIndex} is the index of the split entry in the parent's log. The child's own log
     * starts after that index, with the term {@link #FIRST_TERM}. Key versions and session IDs are derived from log
     * indexes, so they continue to grow from the parent's values.
     *
     * <p>The implementation owns the child and must close it. After this method returns, another thread may apply
     * entries to the child, provided that the child is safely published to that thread.
     *
     * <p>The implementation must call {@link ShardStateMachine#childIsSafe} on {@code parent} once this node no longer
     * needs the parent's log to recover the new shard. That is the case when the new shard's first checkpoint is
     * durable, or when this node has no replica of the new shard.
     *
     * @param parent the parent, which keeps the slots below the split point
     * @param split the split command, with the child's ID, epoch and members
     * @param child the child, which owns the slots from the split point on
     */
    void split(ShardStateMachine parent, OwnershipCommand.SplitShard split, ShardStateMachine child);

    /**
     * Reports that the shard's slots or its ownership epoch (the version of its slot assignment) have changed other
     * than by a split. Called on the apply thread, including during a replay. Must not block or throw.
     */
    default void ownerChanged(ShardStateMachine shard) {}

    /**
     * The Raft term in which the log of a split-off shard starts. It counts as the term of the index just before that
     * log's first entry.
     */
    long FIRST_TERM = 1;
}
