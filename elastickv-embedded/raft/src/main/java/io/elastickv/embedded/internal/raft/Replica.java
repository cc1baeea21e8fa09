package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.shared.WaitCause;
import org.jspecify.annotations.Nullable;

/**
 * One node's replica of a replicated log. The request router, the lock table and backups access a replica through this
 * interface, and each replication engine implements the interface (ADR 0048).
 *
 * <p>Each replica runs on an event loop. On that loop, the replica applies committed commands to its
 * {@link StateMachine} and calls all callbacks.
 *
 * <p>All methods must be called on the event loop, unless they are documented as thread-safe.
 */
public interface Replica {

    /** Returns the ID of the replica's group. Thread-safe. */
    int groupId();

    /** Returns the event loop that runs the replica. Thread-safe. */
    EventLoop loop();

    /** Returns a consistent view of the replica's status, which may be slightly out of date. Thread-safe. */
    ReplicaStatus status();

    /** Returns whether the replica is running, which means that it has neither failed nor been closed. */
    boolean serves();

    /**
     * Signals that a request is waiting for this replica's group. If the replication engine has suspended the group
     * because the group was idle, the engine resumes the group.
     */
    default void wake() {}

    /** Returns the timestamp that this replica assigns to commands as leader, in milliseconds since the epoch. */
    long clockMillis();

    /** Returns the milliseconds by which {@link #clockMillis()} is ahead of this node's wall clock. Thread-safe. */
    long clockAheadMillis();

    /**
     * Returns how recent the local state is, as a time on the monotonic clock in nanoseconds. The local state is known
     * to contain all writes that were acknowledged before the returned time. Returns {@link Long#MIN_VALUE} if no such
     * time is known.
     */
    long freshAsOfNanos();

    /**
     * Proposes a command for replication. Commands enter the log in the order of these calls. The replica takes
     * ownership of {@code payload}.
     */
    void propose(byte[] payload, ProposalCallback callback);

    /** Runs {@code task} when the proposals that are in progress now have been applied or have failed. */
    void afterPendingProposals(Runnable task);

    /** Starts a linearizable read. The callback learns when the local state contains all acknowledged writes. */
    void read(ReadCallback callback);

    /**
     * Freezes the group, which means that new proposals wait. The freeze lasts until {@link #thaw} is called, but at
     * most {@code maxNanos}. {@code callback} is notified once all entries from before the freeze have been applied.
     * Only a leader can be frozen, and only one freeze can be active at a time.
     */
    void freeze(long maxNanos, FreezeCallback callback);

    /**
     * Ends a freeze and resumes the proposals.
     *
     * @param token the token that was passed to {@link FreezeCallback#frozen}
     * @return whether the freeze (the pause in proposals) lasted without interruption until this call, and the Raft
     *     term did not change during that time
     */
    boolean thaw(long token);

    /** Returns the keeper of the replica's read lease, or null if the replica uses no leases. Thread-safe. */
    default @Nullable LeaseKeeper leases() {
        return null;
    }

    /**
     * Lets the follower on {@code node} commit the pending proposals before the leader does, if possible (ADR 0089).
     */
    default void releaseTo(String node) {}

    /**
     * Returns whether this replica leads, and a follower may have applied more entries than the leader. Thread-safe.
     */
    default boolean mayTrailFollower() {
        return false;
    }

    /** Returns the reason why this leader cannot apply its entries up to {@code index} yet, or null. */
    default @Nullable WaitCause waitCause(long index) {
        ReplicaStatus status = status();
        if (status.commitIndex() >= index) {
            return null;
        }
        return status.committedConfiguration().voters().size() == 1 ? WaitCause.DISK : WaitCause.REPLICAS;
    }
}
