package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.OwnershipCommand;

/**
 * Creates the replica of the new shard (the child) when a shard splits. docs/adr/0013-splits-in-the-parents-log.md
 * describes the required steps in order, and how to recover from a crash between two steps.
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
     * <p>The new shard (the child) continues the log indexes of the shard that is split (the parent). For example, if
     * the split entry has index 100 in the parent's log, the child's {@link ShardStateMachine#appliedIndex} is 100. The
     * child's own log starts at index 101, with the term {@link #FIRST_TERM}.
     *
     * <p>Key versions and session IDs are derived from log indexes. In the child, they therefore continue to grow from
     * the parent's values.
     *
     * <p>The implementation owns {@code child}, the new shard's state machine, and must close it. After this method
     * returns, another thread may apply entries to {@code child}, provided that {@code child} is safely published to
     * that thread.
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
     * Reports a change of the shard's slots or of the shard's epoch (the version of the slot assignment). Splits are
     * not reported through this method. Called on the apply thread, including during a replay of the log. Must not
     * block or throw.
     */
    default void ownerChanged(ShardStateMachine shard) {}

    /**
     * The first Raft term of a shard that was created by a split. The log position just before the shard's first entry
     * also counts as having this term.
     */
    long FIRST_TERM = 1;
}
