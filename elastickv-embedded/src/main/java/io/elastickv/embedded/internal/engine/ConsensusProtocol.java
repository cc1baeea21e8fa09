package io.elastickv.embedded.internal.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The replicated log of one Raft group. The protocol reports its decisions to a {@link ReplicatedState}. All methods
 * are thread-safe and must not block.
 */
public interface ConsensusProtocol {

    /** Returns the current term, leader and members. */
    RaftStatus status();

    /** Returns the highest index that this node knows to be committed. */
    long commitIndex();

    /** Returns the index of the last entry in this node's log. */
    long lastAppended();

    /** Returns the progress of the other nodes, or an empty list if this node is not the leader. */
    List<FollowerProgress> followers();

    /**
     * Appends a command if this node is the leader of {@code term}. Commands enter the log in the order of the calls.
     * The caller must not modify {@code command} afterwards, and must limit the bytes that are in flight.
     *
     * <p>The object {@code proposal} identifies the command when its outcome is reported. The {@link ReplicatedState}
     * receives the object exactly once, in one of three ways:
     *
     * <ul>
     *   <li>in a {@link CommittedEntry}
     *   <li>through {@link ReplicatedState#notProposed}
     *   <li>through {@link ReplicatedState#outcomeUnknown}
     * </ul>
     */
    void propose(long term, byte[] command, Object proposal);

    /**
     * Starts a linearizable read on any node. The caller may read once its state has applied the returned index. The
     * future fails if no leader confirms the read.
     */
    CompletableFuture<ReadIndex> readIndex();

    /** Reports that the state has applied all entries up to {@code index}. */
    void applied(long index);

    /**
     * Hands the leadership to the member {@code target}, or to the most up-to-date member if {@code target} is null.
     * The future completes when this node knows the new leader.
     *
     * <p>The future fails if this node is not the leader, or if the chosen member does not take over.
     */
    CompletableFuture<Void> transferLeadership(@Nullable String target);

    /** Stops the protocol for good, for example because the state could not apply an entry. */
    void fail(Throwable cause);

    /**
     * Allows the protocol to remove the entries that a durable checkpoint covers.
     *
     * @param ignoreFollowers whether to remove even the entries that a follower still needs
     */
    void compact(long checkpointIndex, boolean ignoreFollowers);

    /**
     * Starts to add a member. Cancelling the future withdraws an addition that has not entered the log. The method
     * throws an unchecked exception if member changes are switched off.
     */
    CompletableFuture<?> addServer(String name);

    /** Starts to remove a member. The method throws an unchecked exception if member changes are switched off. */
    CompletableFuture<?> removeServer(String name);

    /** Returns whether a member change failed only for lack of a stable leader, so that the change may be repeated. */
    boolean isLeaderChange(Throwable failure);
}
