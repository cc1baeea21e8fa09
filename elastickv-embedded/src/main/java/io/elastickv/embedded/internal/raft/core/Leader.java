package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.RaftMessage.RecoverUpTo;
import io.elastickv.embedded.internal.raft.core.RaftMessage.TimeoutNow;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the leader's decisions: accepting proposals, advancing the commit index, changing the membership,
 * confirming reads and transferring the leadership.
 */
final class Leader {

    private static final byte[] NO_PAYLOAD = {};

    /** A proposal counts as small if its size is below {@code 1 / SMALL_PART} of the limit on uncommitted bytes. */
    private static final int SMALL_PART = 64;
    /**
     * Small proposals may exceed the limit on uncommitted bytes by the fraction {@code 1 / RESERVED_PART}. Even if
     * large values have reached the limit, the leader therefore still accepts small writes and the command for a shard
     * split that would reduce the load.
     */
    private static final int RESERVED_PART = 8;

    /** A new learner replays a complete log of up to this many times the limit on replays, instead of a snapshot. */
    private static final int REPLAY_MARGIN = 4;

    private final CoreState s;
    private final AppendSender sender;
    private LongFunction<Optional<byte[]>> lossMarker = wallMillis -> Optional.empty();

    private LongSupplier replayLimit = () -> RaftCore.NO_REPLAY_LIMIT;
    private long termStartIndex;
    private long uncommittedBytes;
    private @Nullable String transferTarget;
    private boolean transferAsked;
    private long transferAskedNanos;
    private long transferDeadlineNanos;

    Leader(CoreState state) {
        s = state;
        sender = new AppendSender(state);
    }

    /** Starts a term as leader and appends the term's first entry. */
    void begin(boolean afterLoss) {
        s.reads.beginTerm();
        transferTarget = null;
        uncommittedBytes = 0;
        termStartIndex = s.log.lastIndex() + 1;
        s.lease.begin(s.nowNanos);
        s.replication.begin(termStartIndex, s.nowNanos);
        Optional<byte[]> marker = afterLoss ? lossMarker.apply(s.wallMillis) : Optional.empty();
        appendOwn(marker.isPresent() ? EntryKind.COMMAND : EntryKind.NOOP, marker.orElse(NO_PAYLOAD));
    }

    AppendSender sender() {
        return sender;
    }

    void markLosses(LongFunction<Optional<byte[]>> marker) {
        lossMarker = marker;
    }

    /** See {@link RaftCore#limitReplays}. */
    void limitReplays(LongSupplier entries) {
        replayLimit = entries;
    }

    void end() {
        transferTarget = null;
    }

    @Nullable
    String transferTarget() {
        return transferTarget;
    }

    // ------------------------------------------------------------------------------------------------ time

    /**
     * Handles the leader's timers.
     *
     * @return false if this member must step down
     */
    boolean tick() {
        if (!s.replication.quorumActive(s.nowNanos)) {
            return false;
        }
        if (transferTarget != null && s.nowNanos - transferDeadlineNanos >= 0) {
            transferTarget = null;
            if (isNoVoter()) {
                return false; // The transfer target did not respond, so let the voters elect a leader.
            }
        }
        // The TimeoutNow message to the target of a leadership transfer may have been lost, so it is repeated. The
        // repetition cannot use the heartbeat timer, because under a steady read load the messages that confirm reads
        // keep resetting that timer.
        boolean askAgain = transferTarget != null
                && transferAsked
                && s.nowNanos - transferAskedNanos >= s.config.heartbeatIntervalNanos();
        if (askAgain || sender.dueInNanos() <= 0) {
            transferAsked = false;
            s.workPending = true;
        }
        return true;
    }

    /**
     * Returns whether this is a suitable moment to suspend the heartbeats and election timers of an idle group. The
     * leader must have no pending work. If it has peers, its next heartbeat must also be due, because by then the
     * responses to the previous heartbeat should have arrived.
     */
    boolean isOnlyHeartbeatDue() {
        return transferTarget == null && !s.workPending && (s.members.count() == 1 || dueInNanos() <= 0);
    }

    long dueInNanos() {
        long due = Math.min(sender.dueInNanos(), s.config.heartbeatIntervalNanos());
        return transferTarget == null ? due : Math.min(due, transferDeadlineNanos - s.nowNanos);
    }

    // ------------------------------------------------------------------------------------------------ proposals

    Proposal propose(List<byte[]> payloads) {
        if (transferTarget != null) {
            return new Proposal.TransferInProgress(transferTarget);
        }
        long bytes = 0;
        for (int i = 0; i < payloads.size(); i++) {
            bytes += payloads.get(i).length + LogEntry.OVERHEAD_BYTES;
        }
        long most = s.config.maxUncommittedBytes();
        if (bytes < most / SMALL_PART) {
            most += most / RESERVED_PART;
        }
        long uncommitted = s.log.lastIndex() - Math.max(s.commitIndex, termStartIndex - 1);
        if (uncommitted > 0
                && (uncommitted + payloads.size() > s.config.maxUncommittedEntries()
                        || uncommittedBytes + bytes > most)) {
            return new Proposal.Overloaded();
        }
        if (s.log.lastIndex() > s.log.durableIndex()
                && s.log.cachedBytes() + bytes > s.config.maxCachedEntryBytes() + most) {
            // The followers are committing faster than the local disk can write, and unwritten entries cannot be
            // evicted from memory.
            return new Proposal.Overloaded();
        }
        long first = s.log.lastIndex() + 1;
        for (int i = 0; i < payloads.size(); i++) {
            appendOwn(EntryKind.COMMAND, payloads.get(i));
        }
        return new Proposal.Accepted(first, s.election.term());
    }

    private void appendOwn(EntryKind kind, byte[] payload) {
        LogEntry entry = new LogEntry(s.log.lastIndex() + 1, s.election.term(), kind, payload);
        s.append(entry);
        uncommittedBytes += entry.countedBytes();
        s.workPending = true;
    }

    // ------------------------------------------------------------------------------------------------ membership

    Proposal change(MemberChange change) {
        if (transferTarget != null) {
            return new Proposal.TransferInProgress(transferTarget);
        }
        if (!s.rules.mayChangeInTerm(s.commitIndex, termStartIndex)) {
            return new Proposal.Refused("the leader has not committed an entry of its term yet");
        }
        if (!s.rules.mayChange(s.configurations.latestIndex(), s.commitIndex)) {
            return new Proposal.Refused("another membership change is in progress");
        }
        Configuration now = s.configurations.latest();
        String refusal = refusal(change, now);
        if (refusal != null) {
            return new Proposal.Refused(refusal);
        }
        Configuration next;
        if (change instanceof MemberChange.AddLearner) {
            next = now.withLearner(change.member());
        } else if (change instanceof MemberChange.Promote) {
            next = now.promoted(change.member());
        } else {
            next = now.without(change.member());
        }
        appendOwn(EntryKind.CONFIGURATION, next.encode());
        return new Proposal.Accepted(s.log.lastIndex(), s.election.term());
    }

    private @Nullable String refusal(MemberChange change, Configuration now) {
        String member = change.member();
        if (change instanceof MemberChange.AddLearner) {
            return now.contains(member) ? member + " is a member already" : null;
        }
        if (change instanceof MemberChange.Promote) {
            if (!now.isLearner(member)) {
                return member + " is not a learner";
            }
            int ordinal = s.members.ordinal(member);
            return ordinal >= 0 && s.replication.peer(ordinal).isCaughtUp(s.config.electionTimeoutNanos(), s.nowNanos)
                    ? null
                    : member + " has not caught up yet";
        }
        if (change instanceof MemberChange.Exclude) {
            return now.contains(member) ? member + " is a member" : null;
        }
        if (!now.contains(member)) {
            return member + " is not a member";
        }
        return now.isVoter(member) && now.voters().size() == 1 ? member + " is the last voter" : null;
    }

    /**
     * Returns whether this leader is not a voter in the committed configuration. This happens if the leader has removed
     * itself, or if it is a learner that campaigned because the voters could not elect a leader.
     */
    private boolean isNoVoter() {
        return !s.members.selfVotes() && s.configurations.latestIndex() <= s.commitIndex;
    }

    // ------------------------------------------------------------------------------------------------ commit

    void onAppendResponse(int ordinal, AppendResponse m) {
        long round = s.rules.answeredRound(m.round(), s.reads.round());
        if (s.replication.onResponse(ordinal, m, round, s.reads.round(), s.nowNanos)) {
            advanceCommit();
        }
        if (ordinal >= s.members.voters() && !m.matched() && m.rejectHintIndex() == 0) {
            limitReplay(s.replication.peer(ordinal));
        }
        confirmRound();
        s.workPending = true;
    }

    /**
     * Decides how new the snapshot of a learner with an empty log must be. The decision is not renewed while the
     * learner fetches the snapshot, because the snapshot of a busy shard would then never be new enough.
     */
    private void limitReplay(Progress learner) {
        long limit = replayLimit.getAsLong();
        if (learner.state == PeerProgress.State.PROBE && learner.matchIndex == 0) {
            boolean snapshot = s.log.firstIndex() > 1 || s.commitIndex / REPLAY_MARGIN > limit;
            learner.snapshotFloor = snapshot ? Math.max(0, s.commitIndex - limit) : 0;
        } else if (learner.snapshotFloor > 0 && limit == RaftCore.NO_REPLAY_LIMIT) {
            learner.snapshotFloor = 0;
            learner.probeFrom(learner.nextIndex);
        }
    }

    /**
     * Advances the commit index. Only entries of the current term are committed by counting replicas, and older entries
     * are committed indirectly with them (Ongaro, 3.6.2).
     */
    void advanceCommit() {
        long index = s.replication.majorityIndex(s.log.durableIndex());
        if (index <= s.commitIndex || !s.rules.commitsByCounting(s.log.termAt(index), s.election.term())) {
            return;
        }
        commit(index);
    }

    private void commit(long index) {
        for (long i = Math.max(s.commitIndex + 1, termStartIndex); i <= index; i++) {
            uncommittedBytes -= s.log.require(i).countedBytes();
        }
        s.setCommitIndex(index);
        if (index >= termStartIndex) {
            // This leader has committed an entry of its term, so its log defines the group's history. Even if it lost
            // entries earlier, it has nothing left to recover.
            s.markRecovered();
        }
        if (!s.members.selfVotes() && isNoVoter() && transferTarget == null) {
            String successor = s.replication.bestVoter();
            if (successor != null) {
                transfer(successor);
            }
        }
        s.workPending |= s.reads.hasWaiting();
    }

    /**
     * Commits the log up to {@code index}, because a snapshot that was fetched before this member became the leader
     * contains those entries.
     */
    void snapshotCommits(long index) {
        if (index > s.commitIndex) {
            commit(index);
        }
    }

    /**
     * Resets the progress of a follower that has lost the tail of its log, and sends it the index up to which it must
     * recover.
     */
    void onMemoryLost(String from, int ordinal, MemoryLost m) {
        s.replication.forget(ordinal, s.nowNanos);
        s.out.send(from, new RecoverUpTo(s.election.term(), m.context(), s.log.lastIndex()));
        s.workPending = true;
    }

    // ------------------------------------------------------------------------------------------------ reads

    void onReadIndexRequest(String from, ReadIndexRequest m) {
        boolean bothVote = s.members.selfVotes() && s.members.isVoter(from);
        if (s.rules.confirmsItsOwnReads(bothVote, s.members.quorum())
                && s.rules.servesReads(s.commitIndex, termStartIndex)) {
            s.reads.addConfirmed(from, m.context(), s.nowNanos);
        } else {
            s.reads.addOnLeader(from, m.context(), s.nowNanos);
        }
        s.workPending = true;
    }

    private void confirmRound() {
        if (s.reads.roundInProgress()
                && s.replication.answersToRound(s.reads.round()) >= s.rules.readQuorum(s.members.quorum())) {
            s.reads.roundConfirmed(s.election.term(), s.out);
            s.workPending |= s.reads.hasWaiting();
        }
    }

    /**
     * Returns whether the leader lease was valid at the latest clock reading, which was taken after all pending reads
     * had arrived. If so, no other leader can have been elected by that time.
     */
    private boolean holdsLease() {
        return s.clockRead
                && !s.lease.isReleased()
                && s.replication.grantsOf(s.lease.firstGoodMicros(s.readNanos)) >= s.members.quorum();
    }

    // ------------------------------------------------------------------------------------------------ transfer

    void transfer(String target) {
        if (target.equals(transferTarget)) {
            return;
        }
        transferTarget = target;
        transferAsked = false;
        transferDeadlineNanos = s.nowNanos + s.config.electionTimeoutNanos();
        s.workPending = true;
    }

    void buildMessages() {
        // If a follower and this leader together are a majority, the follower's ReadIndex request needs no confirmation
        // from other members. Answer those requests now. Each response carries the wall-clock time that decides whether
        // a key has expired, and that time must be read after the request has arrived. When the request arrived,
        // s.wallMillis could still hold an earlier reading, so it was not answered then.
        s.reads.answerConfirmed(s.election.term(), s.commitIndex, s.wallMillis, s.out);
        // A change to the set of voters may have completed the majority for the current ReadIndex round.
        confirmRound();
        if (s.reads.anyOnLeader() && s.rules.servesReads(s.commitIndex, termStartIndex) && holdsLease()) {
            // A valid leader lease proves the leadership, so the reads that are waiting for the current ReadIndex round
            // need not wait any longer.
            s.reads.roundConfirmed(s.election.term(), s.out);
            s.reads.answerWaiting(s.election.term(), s.commitIndex, s.wallMillis, s.out);
        }
        while (s.rules.servesReads(s.commitIndex, termStartIndex) && s.reads.startRound(s.commitIndex, s.wallMillis)) {
            confirmRound(); // Succeeds immediately if this member is the only voter.
        }
        sender.send();
        if (transferTarget == null || transferAsked) {
            return;
        }
        int target = s.members.ordinal(transferTarget);
        if (target < 0 || target >= s.members.voters()) {
            transferTarget = null; // The target has ceased to be a voter.
        } else if (s.replication.peer(target).matchIndex == s.log.lastIndex()) {
            transferAsked = true;
            transferAskedNanos = s.nowNanos;
            s.lease.release();
            s.out.send(transferTarget, new TimeoutNow(s.election.term()));
        }
    }
}
