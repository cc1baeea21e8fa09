package io.elastickv.jgroupsraft.internal.protocol;

import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.BaseElection;

/**
 * A replacement for jgroups-raft's ELECTION protocol that makes all decisions on the thread of {@link SafeRaft}. That
 * thread also appends entries, so a vote can never race with an append. {@link Voting} implements the election rules.
 * This protocol must be below {@code SafeRaft} in the stack.
 */
@MBean(description = "Leader election of jgroups-raft, with Elastickv's safety fixes")
public final class SafeElection extends ELECTION {

    /** Creates the protocol, which has the ID and the name of ELECTION. */
    public SafeElection() {
        id = ELECTION_ID;
    }

    @Override
    public String getName() {
        return "ELECTION";
    }

    @Override
    protected void handleView(View newView) {
        view = newView;
        safeRaft().handleView(newView);
    }

    @Override
    protected void handleMessage(Message message, RaftHeader header) {
        safeRaft().handleUpRequest(message, header);
    }

    /** Makes this node coordinate an election at once, even if a leader exists. No thread is started. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // The protocol's thread does the work.
    public BaseElection startVotingThread() {
        safeRaft().startElection();
        return this;
    }

    /** Returns whether this node is collecting votes. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // The value is volatile.
    public boolean isVotingThreadRunning() {
        return raft instanceof SafeRaft safe && safe.isCoordinating();
    }

    /**
     * Starts an election if this node is the coordinator of the JGroups view. Returns true if this node is that
     * coordinator.
     */
    @Override
    public boolean runVotingThread() {
        boolean coordinator = view != null && isViewCoordinator();
        if (coordinator) {
            startVotingThread();
        }
        return coordinator;
    }

    void countRound() {
        num_voting_rounds++;
    }

    private SafeRaft safeRaft() {
        if (raft instanceof SafeRaft safe) {
            return safe;
        }
        throw new IllegalStateException("SafeElection needs SafeRaft above it in the protocol stack.");
    }
}
