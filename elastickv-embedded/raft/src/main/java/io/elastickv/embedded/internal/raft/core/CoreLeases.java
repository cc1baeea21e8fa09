package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.HeldGrants;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A member's read lease and its grants to other members (ADR 0088). */
public final class CoreLeases {
    private final CoreState s;
    private final Leader leader;
    private final Follower follower;
    private final LogLossRecovery lostMemory;
    private @Nullable NodeLeases nodes;

    CoreLeases(CoreState state, Leader leader, Follower follower, LogLossRecovery lostMemory) {
        this.s = state;
        this.leader = leader;
        this.follower = follower;
        this.lostMemory = lostMemory;
    }

    /** Lets this member hold and grant leases. Must be called before the first event. */
    public void enable(NodeLeases nodeLeases, int group) {
        nodes = nodeLeases;
        s.grants.awaitEndOf(nodeLeases.leftBy(group));
    }

    /** Tries to obtain a valid lease. The caller repeats the call for as long as reads find no such lease. */
    public void acquire() {
        if (nodes != null && (s.election.isLeader() || follower.agrees())) {
            s.holder.acquire(nodes);
        }
    }

    /** Returns whether this member leads with a committed configuration, and may thus grant key leases. */
    public boolean mayLeaseKeys() {
        return s.election.isLeader() && s.isEstablished() && s.members.selfVotes() && leader.transferTarget() == null;
    }

    /**
     * Restricts commits for the sake of key leases (ADR 0097). {@link Long#MAX_VALUE} lifts a restriction.
     *
     * @param earliestTerm this member neither commits nor acknowledges entries in a later term
     * @param lastIndex a leader neither commits nor releases a later entry
     */
    public void awaitKeyHolders(long earliestTerm, long lastIndex) {
        if (s.grants.awaitKeyHolders(earliestTerm, lastIndex)) {
            grantEnded();
        }
    }

    /** Returns whether a grant of an earlier term keeps this member from committing. */
    public boolean awaitsEarlierTerm() {
        return s.grants.blocksTerm();
    }

    /** Returns the lease to its grantors. */
    public void giveUp() {
        s.holder.giveUp();
    }

    /**
     * Returns the lease as of the last {@link RaftCore#takeEffects}, or null. Before sending the messages of those
     * effects, the caller must stop using any other lease, and must make reads wait for the appended entries.
     */
    public @Nullable HeldGrants held() {
        return s.holder.held();
    }

    /** Returns the last index that any member may have committed, provided that the lease is valid. */
    public long visibleIndex() {
        return s.election.isLeader() ? leader.readIndex() : s.log.lastIndex();
    }

    /** Returns the lease and lets the grants run out, because this member has stopped, possibly after a failure. */
    public void stop(int group, BiConsumer<String, RaftMessage> sender) {
        if (nodes != null) {
            nodes.leave(group, s.grants.withdrawAll());
            nodes = null;
            s.holder.giveUp(sender);
        }
    }

    void handle(String from, RaftMessage.LeaseMessage message) {
        if (message instanceof RaftMessage.LeaseRequest m && nodes != null) {
            s.grants.onRequest(from, m, nodes);
        } else if (message instanceof RaftMessage.LeaseGrant m) {
            s.holder.onGrant(from, m);
        } else if (message instanceof RaftMessage.LeaseRevocation m) {
            s.holder.onRevocation(from, m);
        } else if (message instanceof RaftMessage.LeaseReturn m) {
            s.grants.onReturn(from, m);
            grantEnded();
        }
    }

    void review() {
        if (!s.grants.isEmpty() && s.grants.review()) {
            grantEnded();
        }
        s.holder.review();
    }

    private void grantEnded() {
        if (s.election.isLeader()) {
            leader.advanceCommit();
        } else {
            follower.acknowledgeDurable();
            lostMemory.recovered();
        }
    }
}
