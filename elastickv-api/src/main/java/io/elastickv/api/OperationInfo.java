package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Describes a running or ended placement operation, such as a shard split or a replica move. Each operation is recorded
 * in the cluster's replicated metadata (the catalog). Even if nodes fail, the cluster therefore remembers a started
 * operation and either completes it or rolls it back.
 *
 * @param id the ID of the operation; later operations have higher IDs
 * @param kind the kind of operation
 * @param shard the ID of the affected shard. For a merge, this is the shard with the lower slots. The ID is empty if
 *     the operation affects a whole node or the catalog (the Raft group that stores the cluster's metadata).
 * @param slots the affected slots. For a split, these are the slots of the new shard. For an operation on a hot (very
 *     busy) key, this is the key's slot. For all other operations, the value is empty.
 * @param what a human-readable description of the change
 * @param reason a human-readable explanation, including the measurements that led to the operation
 * @param by the origin of the operation. For an automatic operation, this is the name of the rule that requested it,
 *     such as {@code SPLIT}. For an administrator's request, the value is {@code operator}.
 * @param note the operation's progress or the reason for its failure; may be empty
 * @param started the start time, according to the clock of the node that started the operation
 * @param ended the end time, or empty if the operation is still running
 * @param outcome how the operation ended, or {@link Outcome#RUNNING}
 * @see ClusterView#operations()
 */
public record OperationInfo(
        long id,
        Kind kind,
        OptionalInt shard,
        Optional<SlotRange> slots,
        String what,
        String reason,
        String by,
        String note,
        Instant started,
        Optional<Instant> ended,
        Outcome outcome) {

    /** The kinds of placement operations. */
    public enum Kind {
        /** Adds a replica, which copies the shard's data and then becomes a voter. */
        ADD_REPLICA,
        /** Removes a replica. */
        REMOVE_REPLICA,
        /** Moves a replica from one node to another. */
        MOVE_REPLICA,
        /** Replaces the replica of a node that is not expected to return with a new replica on another node. */
        REPLACE_REPLICA,
        /** Transfers the leadership of a shard to another replica. */
        TRANSFER_LEADER,
        /** Creates a new shard from some of the slots of an existing shard. */
        SPLIT_SHARD,
        /** Combines two shards with adjacent slots into one shard. */
        MERGE_SHARDS,
        /** Starts hot-key relief, which spreads a key's reads across the replicas and limits the rate of its writes. */
        RELIEVE_KEY,
        /** Ends hot-key relief for a key. */
        END_RELIEF,
        /** Releases a drained node, so that the node can leave the cluster. */
        RELEASE_NODE
    }

    /** The possible outcomes of a placement operation. */
    public enum Outcome {
        /** The operation is still in progress. */
        RUNNING,
        /** The operation completed successfully. */
        DONE,
        /** The operation was aborted, and its changes were rolled back. */
        UNDONE,
        /**
         * The operation was aborted without a rollback. The cluster cleans up any partial changes later.
         * {@link OperationInfo#note} contains the reason.
         */
        FAILED
    }

    /**
     * Creates an instance.
     *
     * @param id the ID of the operation; later operations have higher IDs
     * @param kind the kind of operation
     * @param shard the ID of the affected shard. For a merge, this is the shard with the lower slots. The ID is empty
     *     if the operation affects a whole node or the catalog (the Raft group that stores the cluster's metadata).
     * @param slots the affected slots. For a split, these are the slots of the new shard. For an operation on a hot
     *     (very busy) key, this is the key's slot. For all other operations, the value is empty.
     * @param what a human-readable description of the change
     * @param reason a human-readable explanation, including the measurements that led to the operation
     * @param by the origin of the operation. For an automatic operation, this is the name of the rule that requested
     *     it, such as {@code SPLIT}. For an administrator's request, the value is {@code operator}.
     * @param note the operation's progress or the reason for its failure; may be empty
     * @param started the start time, according to the clock of the node that started the operation
     * @param ended the end time, or empty if the operation is still running
     * @param outcome how the operation ended, or {@link Outcome#RUNNING}
     * @throws IllegalArgumentException if a running operation has an end time, or an ended operation has no end time
     */
    public OperationInfo {
        Objects.requireNonNull(kind);
        Objects.requireNonNull(slots);
        if (ended.isEmpty() != (outcome == Outcome.RUNNING)) {
            throw new IllegalArgumentException("operation " + id + " is " + outcome + ", ended = " + ended
                    + ": the end time must be empty if and only if the operation is running");
        }
    }

    /**
     * Returns whether the operation is still in progress.
     *
     * @return {@code true} if the outcome is {@link Outcome#RUNNING}
     */
    public boolean isRunning() {
        return outcome == Outcome.RUNNING;
    }

    /**
     * Returns the duration of the operation.
     *
     * @param now the current time, which is used only if the operation is still running
     * @return the time from the start to the end, or to {@code now} for a running operation
     */
    public Duration duration(Instant now) {
        return Duration.between(started, ended.orElse(now));
    }
}
