package io.elastickv.embedded.internal.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The state that a {@link ConsensusProtocol} replicates. A running protocol calls all methods on its own thread, one at
 * a time. The methods must not block. If a method throws an exception, the protocol stops.
 */
public interface ReplicatedState {

    /**
     * Returns the position of the durable checkpoint from which the state was restored, or {@link SnapshotPoint#NONE}.
     * Called once, by the thread that starts the protocol. Delivery begins with the entry after this position.
     */
    SnapshotPoint startingPoint();

    /** Describes the checkpoints that could not be read at the start, for error messages. */
    default String recoveryProblems() {
        return "there is no checkpoint";
    }

    /**
     * Receives the next committed entries, in order and without gaps. The state reports its progress with
     * {@link ConsensusProtocol#applied}. Delivery pauses while several megabytes have been delivered but not applied.
     */
    void committed(List<CommittedEntry> entries);

    /** Returns whether a follower's disk has room for entries of the given size now, and if so, counts them. */
    default boolean takeRoom(long bytes) {
        return true;
    }

    /** Reports the index at which a proposal entered the leader's log, before any outcome of the proposal. */
    default void appended(Object proposal, long index) {}

    /**
     * Reports that a proposal did not enter the log. The proposal has had no effect and will never have one. If the
     * Raft protocol has already stopped, this method runs on the thread that made the proposal.
     */
    void notProposed(Object proposal);

    /**
     * Reports that the outcome of a proposal is unknown. The proposal entered the log, but this node lost its
     * leadership before the entry was committed.
     */
    void outcomeUnknown(Object proposal);

    /** Returns the time that this node, as the leader, reports in a {@link ReadIndex}. */
    default long leaderClockMillis() {
        return 0;
    }

    /** Reports a change of the term, the leader or the members. */
    void statusChanged(RaftStatus status);

    /**
     * Writes, in the background, a checkpoint that covers all entries delivered so far. The protocol calls this method
     * when an operator asks the protocol for a snapshot, and when the log exceeds the protocol's size limit.
     *
     * <p>An implementation may also write checkpoints on its own initiative. It then calls
     * {@link ConsensusProtocol#compact} when the log entries that a checkpoint covers may be removed.
     *
     * @return a future with the index of the checkpoint, completed when the checkpoint is durable
     */
    CompletableFuture<Long> checkpoint();

    /**
     * Fetches the newest checkpoint of another node, makes the checkpoint durable, and replaces the state with it. Only
     * one installation runs at a time. If the other node dies, the returned future must fail, unless the old state is
     * gone. In that case, the implementation must keep trying until it has installed a checkpoint.
     *
     * <p>The protocol delivers no entries while a snapshot is being installed. If the installation succeeds, delivery
     * continues with the entry after the returned position. If it fails, the old state must still be intact, and
     * delivery continues where it paused.
     *
     * @param source the raft ID of the node that has the checkpoint
     * @param minIndex the lowest acceptable index, which is higher than that of every delivered entry
     */
    CompletableFuture<SnapshotPoint> installSnapshot(String source, long minIndex);

    /** Reports that the protocol has stopped for good because of an error, such as a failed write to the log. */
    void failed(Throwable cause);
}
