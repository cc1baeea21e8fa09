package io.elastickv.api;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Describes a running or ended placement operation, such as a shard split or a replica move. Operations are stored in
 * the catalog, which is the Raft group that holds the cluster's metadata. An operation that has started is therefore
 * completed or rolled back even if nodes fail in the meantime.
 *
 * @param id the ID of the operation; later operations have higher IDs
 * @param kind the kind of operation
 * @param shard the ID of the affected shard, which for a merge is the shard with the lower slots; empty if the
 *     operation affects a whole node or the catalog
 * @param slots the slots of the new shard for a split, or the slot of the key for hot-key relief; empty for other kinds
 * @param what a human-readable description of the change
 * @param reason a human-readable explanation, including the measurements that led to the operation
 * @param by the planner rule that requested the operation, such as {@code SPLIT}, or {@code operator} for an explicit
 *     request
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
     * @param shard the ID of the affected shard, which for a merge is the shard with the lower slots; empty if the
     *     operation affects a whole node or the catalog
     * @param slots the slots of the new shard for a split, or the slot of the key for hot-key relief; empty for other
     *     kinds
     * @param what a human-readable description of the change
     * @param reason a human-readable explanation, including the measurements that led to the operation
     * @param by the planner rule that requested the operation, such as {@code SPLIT}, or {@code operator} for an
     *     explicit request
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
