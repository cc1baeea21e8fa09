package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.PreVoteResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.Quiesce;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.ReadIndexResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.RecoverUpTo;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.SnapshotRequired;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.TimeoutNow;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.VoteResponse;

/** Checks the term of each incoming message and passes the message to the responsible component of the core. */
final class MessageDispatch {
    private final CoreState s;
    private final Follower follower;
    private final Leader leader;
    private final Elections elections;
    private final SnapshotNeed snapshotNeed;
    private final LogLossRecovery lostMemory;
    private final Quiescence quiescence;

    MessageDispatch(
            CoreState s,
            Follower follower,
            Leader leader,
            Elections elections,
            SnapshotNeed snapshotNeed,
            LogLossRecovery lostMemory,
            Quiescence quiescence) {
        this.s = s;
        this.follower = follower;
        this.leader = leader;
        this.elections = elections;
        this.snapshotNeed = snapshotNeed;
        this.lostMemory = lostMemory;
        this.quiescence = quiescence;
    }

    /**
     * Handles a message from the member {@code from}.
     *
     * @param sender the position of {@code from} in {@link Members}, or -1 if the sender is not in the configuration
     */
    void handle(String from, int sender, RaftMessage message) {
        if (message instanceof PreVoteRequest m) {
            elections.onPreVoteRequest(from, m); // The term of a pre-vote is hypothetical and is not adopted.
            return;
        }
        if (message instanceof VoteRequest m
                && !m.leadershipTransfer()
                && m.term() > s.election.term()
                && elections.hasLiveLeader()) {
            return;
        }
        if (message.term() > s.election.term()) {
            elections.onHigherTerm(from, message);
        }
        try {
            dispatch(from, sender, message);
        } catch (RuntimeException e) {
            s.broken = true;
            throw e;
        }
    }

    static boolean onlyFromMembers(RaftMessage message) {
        return message instanceof AppendResponse
                || message instanceof VoteResponse
                || message instanceof PreVoteResponse
                || message instanceof MemoryLost;
    }

    private void dispatch(String from, int sender, RaftMessage message) {
        if (message instanceof AppendRequest m) {
            onAppendRequest(from, m);
        } else if (message instanceof AppendResponse m) {
            if (leads(m)) {
                leader.onAppendResponse(sender, m);
            }
        } else if (message instanceof RaftMessage.CommitNotice m) {
            if (follows(from, m)) {
                follower.onCommitNotice(m);
            }
        } else if (message instanceof RaftMessage.ReceiptRequest m) {
            if (follows(from, m)) {
                follower.onReceiptRequest(m);
            }
        } else if (message instanceof RaftMessage.Receipt m) {
            if (m.term() == s.election.term()) {
                follower.onReceipt(from, m);
            }
        } else if (message instanceof ReadIndexRequest m) {
            onReadIndexRequest(from, m);
        } else if (message instanceof ReadIndexResponse m) {
            if (m.term() == s.election.term() && !s.election.isLeader()) {
                follower.onReadIndexResponse(m);
            }
        } else if (message instanceof VoteRequest m) {
            elections.onVoteRequest(from, m);
        } else if (message instanceof VoteResponse m) {
            elections.onVoteResponse(from, m);
        } else if (message instanceof PreVoteResponse m) {
            elections.onPreVoteResponse(from, m);
        } else if (message instanceof TimeoutNow m) {
            if (follows(from, m)) {
                elections.onTimeoutNow();
            }
        } else if (message instanceof Quiesce) {
            // The leader has announced that heartbeats are being suspended because the group is idle. This member still
            // needs heartbeats, so it tells the leader to resume sending them.
            quiescence.wake(from);
        } else if (message instanceof SnapshotRequired m) {
            if (follows(from, m)) {
                snapshotNeed.required(m.leastIndex());
            }
        } else if (message instanceof MemoryLost m) {
            if (leads(m)) {
                leader.onMemoryLost(from, sender, m);
            }
        } else if (message instanceof RecoverUpTo m) {
            if (follows(from, m)) {
                lostMemory.onRecoverUpTo(m);
            }
        } else {
            throw new AssertionError(message);
        }
    }

    private boolean leads(RaftMessage message) {
        return s.election.isLeader() && message.term() == s.election.term();
    }

    boolean follows(String from, RaftMessage message) {
        return message.term() == s.election.term() && from.equals(s.election.leader());
    }

    private void onAppendRequest(String from, AppendRequest m) {
        if (m.term() < s.election.term()) {
            // The sender is the leader of an earlier term. The response carries the current term, which makes the
            // sender step down.
            s.out.send(from, new AppendResponse(s.election.term(), 0, false, 0, 0, m.prevIndex(), 0, 0));
            elections.onOutdatedLeader();
            return;
        }
        if (s.election.isLeader()) {
            throw s.broken(
                    "member " + from + " leads term " + m.term() + ", but this member is the leader of that term too");
        }
        if (!from.equals(s.election.leader())) {
            if (s.election.leader() != null) {
                throw s.broken("members " + s.election.leader() + " and " + from + " both lead term " + m.term());
            }
            elections.becomeFollower(m.term(), from);
        }
        if (follower.append(m)) {
            lostMemory.matched();
        }
    }

    private void onReadIndexRequest(String from, ReadIndexRequest m) {
        if (!leads(m)) {
            s.out.send(from, new ReadIndexResponse(s.election.term(), m.context(), 0, s.wallMillis, false));
            return;
        }
        leader.onReadIndexRequest(from, m);
    }
}
