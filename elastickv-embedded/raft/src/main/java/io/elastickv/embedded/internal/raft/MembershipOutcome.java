package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.MembershipCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import org.jspecify.annotations.Nullable;

/**
 * Receives the outcome of the proposal for a membership change, and forwards the outcome to a
 * {@link MembershipCallback}.
 */
record MembershipOutcome(MembershipCallback callback) implements ProposalCallback {

    @Override
    public void applied(Object result) {
        callback.committed();
    }

    @Override
    public void notProposed(Refusal reason, @Nullable String leaderHint) {
        callback.refused("the leadership was lost, and the new leader has overwritten the membership change");
    }

    @Override
    public void unknown() {
        callback.unknown();
    }

    /** Returns a description of why the core rejected a membership change. */
    static String refusal(Proposal outcome) {
        if (outcome instanceof Proposal.Refused refused) {
            return refused.reason();
        }
        if (outcome instanceof Proposal.NotLeader notLeader) {
            return "this replica does not lead; the presumed leader is " + ReplicaGroup.nodeOf(notLeader.leaderHint());
        }
        return "the leadership is being handed over";
    }
}
