package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.RecoverUpTo;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.TimeoutNow;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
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
     * Small proposals may exceed the limit on uncommitted bytes by one eighth ({@code 1 / RESERVED_PART}). Large values
     * therefore cannot block small writes, or the command that splits an overloaded shard.
     */
    private static final int RESERVED_PART = 8;

    /**
     * A new learner normally receives the whole log if the log has never been compacted. If the log is very long, the
     * learner receives a snapshot instead. "Very long" means more committed entries than this factor times the limit
     * from {@link RaftCore#limitReplays}.
     */
    private static final int REPLAY_MARGIN = 4;

    /** A transfer is abandoned when its target has not responded for this number of heartbeat intervals. */
    private static final int SILENT_HEARTBEATS = 2;

    private final CoreState s;
    private final AppendSender sender;
    private final CommitNotices notices;
    private LongFunction<Optional<byte[]>> lossMarker = wallMillis -> Optional.empty();

    private LongSupplier replayLimit = () -> RaftCore.NO_REPLAY_LIMIT;
    private LongUnaryOperator commitLimit = LongUnaryOperator.identity();
    private BiFunction<Configuration, Configuration, Optional<Configuration>> waitRule =
            (now, next) -> Optional.of(next);
    private long storedIndex;
    private long termStartIndex;
    private long uncommittedBytes;
    private @Nullable String transferTarget;
    private boolean transferAsked;
    private long transferAskedNanos;
    private long transferBeganNanos;
    private long transferTerm = -1;
    private long transferIndex;
    private double transferStretch = 1;

    /** The voter whose next response starts a transfer, unless {@link #offerDeadlineNanos} has passed. */
    private @Nullable String offerTarget;

    private long offerDeadlineNanos;

    Leader(CoreState state) {
        s = state;
        sender = new AppendSender(state);
        notices = new CommitNotices(state);
    }

    /** Starts a term as leader and appends the term's first entry. */
    void begin(boolean afterLoss) {
        beginTerm();
        Optional<byte[]> marker = afterLoss ? lossMarker.apply(s.wallMillis) : Optional.empty();
        appendOwn(marker.isPresent() ? EntryKind.COMMAND : EntryKind.NOOP, marker.orElse(NO_PAYLOAD));
    }

    /** Starts a term as leader with an entry that removes {@code partner}, which has lost the verdict (ADR 0082). */
    void beginWithout(String partner) {
        beginTerm();
        Configuration alone = s.configurations.latest().without(partner);
        appendOwn(
                EntryKind.CONFIGURATION,
                waitRule.apply(s.configurations.latest(), alone).orElse(alone).encode());
        s.adoptPendingChange();
    }

    private void beginTerm() {
        s.reads.beginTerm();
        offerTarget = null;
        transferTarget = null;
        uncommittedBytes = 0;
        storedIndex = 0;
        termStartIndex = s.log.lastIndex() + 1;
        notices.beginTerm();
        s.replication.begin(termStartIndex, s.nowNanos);
    }

    AppendSender sender() {
        return sender;
    }

    CommitNotices notices() {
        return notices;
    }

    /** Returns the last index that this leader or one of its followers may have committed. */
    long readIndex() {
        return s.rules.readIndex(s.commitIndex, notices.highestReleasedIndex());
    }

    void markLosses(LongFunction<Optional<byte[]>> marker) {
        lossMarker = marker;
    }

    /** See {@link RaftCore#limitReplays}. */
    void limitReplays(LongSupplier entries) {
        replayLimit = entries;
    }

    /** See {@link WithheldCommits#limitWith}. */
    void limitCommits(LongUnaryOperator limit) {
        commitLimit = limit;
    }

    /** See {@link WithheldCommits#decideWaitingWith}. */
    void decideWaitingWith(BiFunction<Configuration, Configuration, Optional<Configuration>> rule) {
        waitRule = rule;
    }

    /** See {@link WithheldCommits#storedIndex}. */
    long storedIndex() {
        return Math.max(storedIndex, s.commitIndex);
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
        if (transferEndsInNanos() <= 0) {
            transferTarget = null;
            if (isNoVoter()) {
                return false; // The transfer target did not respond, so let the voters elect a leader.
            }
        }
        // Repeat the TimeoutNow message, which tells the transfer target to start an election, in case the message was
        // lost. Do not rely on the heartbeat timer for this. Each message that confirms a read restarts that timer, so
        // under a steady read load the timer never expires.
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
     * Returns whether a heartbeat is due and the leader has no other work. In a group with only one member, having no
     * other work is enough.
     *
     * <p>The leader of an idle group suspends its heartbeats only when a heartbeat is due and no other work is pending.
     * By that time, the followers' responses to the previous heartbeat should have arrived.
     */
    boolean isOnlyHeartbeatDue() {
        return transferTarget == null && !s.workPending && (s.members.count() == 1 || dueInNanos() <= 0);
    }

    long dueInNanos() {
        long due = Math.min(sender.dueInNanos(), s.config.heartbeatIntervalNanos());
        return Math.min(due, transferEndsInNanos());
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
            // The followers are committing entries faster than the leader's own disk can write them. The unwritten
            // entries accumulate, because an entry cannot be evicted from memory before it is written.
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
        Optional<Configuration> decided = waitRule.apply(now, next);
        if (decided.isEmpty()) {
            return new Proposal.Refused("writes would have to wait for the meeting place, which does not answer");
        }
        appendOwn(EntryKind.CONFIGURATION, decided.get().encode());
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
     * Returns true if the committed configuration does not list this leader as a voter. A leader can be a non-voter for
     * two reasons:
     *
     * <ul>
     *   <li>The leader has removed itself from the group.
     *   <li>The leader is a learner that campaigned because the voters could not elect a leader.
     * </ul>
     */
    private boolean isNoVoter() {
        return !s.members.selfVotes() && s.configurations.latestIndex() <= s.commitIndex;
    }

    // ------------------------------------------------------------------------------------------------ commit

    void onAppendResponse(int ordinal, AppendResponse m) {
        long round = s.rules.answeredRound(m.round(), s.reads.round());
        String from = s.members.name(ordinal); // A commit can renumber the members.
        boolean holds = s.grants.received(from, m.verifiedIndex());
        if (s.replication.onResponse(ordinal, m, round, s.reads.round(), s.nowNanos) || holds) {
            advanceCommit();
        }
        if (ordinal >= s.members.voters() && !m.matched() && m.rejectHintIndex() == 0) {
            limitReplay(s.replication.peer(ordinal));
        }
        if (from.equals(offerTarget)) {
            if (s.nowNanos - offerDeadlineNanos < 0 && s.members.isVoter(from)) {
                transfer(from);
            }
            offerTarget = null;
        }
        confirmRound();
        s.workPending = true;
    }

    /**
     * Decides how recent a snapshot must be for a learner whose log is empty, so that few entries remain to be replayed
     * afterwards. For example, if the commit index is 5,000 and the learner may replay 1,000 entries, the snapshot must
     * include entry 4,000. The requirement is not raised while the learner fetches the snapshot. Otherwise, in a busy
     * shard, every snapshot would be too old by the time it arrived.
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
        long stored = s.replication.majorityIndex(s.log.durableIndex());
        if (stored > storedIndex() && s.rules.commitsByCounting(s.log.termAt(stored), s.election.term())) {
            storedIndex = stored;
        }
        s.workPending |= s.commitIndex < s.log.lastIndex() && notices.areExpected();
        if (storedIndex <= s.commitIndex) {
            return;
        }
        // A released entry cannot be withheld, because a follower may have committed it.
        long index = s.grants.limit(
                Math.max(commitLimit.applyAsLong(storedIndex), Math.min(storedIndex, notices.highestReleasedIndex())));
        if (index <= s.commitIndex) {
            return;
        }
        boolean pending = s.hasPendingChange();
        commit(index);
        if (pending && !s.hasPendingChange()) {
            advanceCommit(); // The new voters may already have later entries.
        }
    }

    private void commit(long index) {
        for (long i = Math.max(s.commitIndex + 1, termStartIndex); i <= index; i++) {
            uncommittedBytes -= s.log.require(i).countedBytes();
        }
        s.setCommitIndex(index);
        if (index >= termStartIndex) {
            // A member that has lost log entries normally recovers by catching up with the leader, but this member is
            // the leader itself. Now that it has committed an entry of its own term, every future leader will build on
            // this log. An entry that is missing here is gone for good, so end any recovery that is in progress.
            s.markRecovered();
            s.endAcceptedLoss();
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
     * Marks the log up to {@code index} as committed, because a snapshot contains those entries. This member fetched
     * the snapshot before it became the leader.
     */
    void snapshotCommits(long index) {
        if (index > s.commitIndex) {
            commit(index);
        }
    }

    /**
     * Handles a follower's report that the tail of its log is lost. The leader resets its record of the follower's
     * progress, and replies with the index up to which the follower must catch up.
     */
    void onMemoryLost(String from, int ordinal, MemoryLost m) {
        s.replication.forget(ordinal, s.nowNanos);
        s.out.send(from, new RecoverUpTo(s.election.term(), m.context(), s.log.lastIndex()));
        s.workPending = true;
    }

    // ------------------------------------------------------------------------------------------------ reads

    void onReadIndexRequest(String from, ReadIndexRequest m) {
        if (notices.highestReleasedIndex() > s.commitIndex) {
            notices.await(from, notices.highestReleasedIndex());
        }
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

    // ------------------------------------------------------------------------------------------------ transfer

    /** See {@link RaftCore#stretchTimeouts}. */
    void stretchTransfers(double factor) {
        transferStretch = factor;
    }

    private long stretched(long nanos) {
        return (long) (transferStretch * (double) nanos);
    }

    /** See {@link RaftCore#offerLeadership}. */
    void offer(String target) {
        offerTarget = target;
        offerDeadlineNanos = s.nowNanos + stretched(s.config.electionTimeoutNanos());
        s.replication.peer(s.members.ordinal(target)).requestResponse();
        s.workPending = true;
    }

    void transfer(String target) {
        offerTarget = null;
        if (target.equals(transferTarget)) {
            return;
        }
        transferTarget = target;
        transferAsked = false;
        transferBeganNanos = s.nowNanos;
        transferTerm = s.election.term();
        transferIndex = s.log.lastIndex();
        s.workPending = true;
    }

    /** Returns the last index of the log when the last transfer began. */
    long transferIndex() {
        return transferIndex;
    }

    /** Returns whether the last transfer began in this term, and at least an election timeout ago. */
    boolean hasExpiredTransfer() {
        return transferTerm == s.election.term() && s.nowNanos - transferBeganNanos >= s.config.electionTimeoutNanos();
    }

    /** Returns the time until the transfer is abandoned. A transfer blocks writes, so a failed target ends it early. */
    private long transferEndsInNanos() {
        if (transferTarget == null) {
            return Long.MAX_VALUE;
        }
        long elapsedNanos = s.nowNanos - transferBeganNanos;
        long leftNanos = stretched(s.config.electionTimeoutNanos()) - elapsedNanos;
        int target = s.members.ordinal(transferTarget);
        if (target < 0 || isNoVoter()) {
            return leftNanos;
        }
        long silentNanos = Math.min(elapsedNanos, s.nowNanos - s.replication.peer(target).lastContactNanos);
        long silenceLimitNanos = stretched(SILENT_HEARTBEATS * s.config.heartbeatIntervalNanos());
        return Math.min(leftNanos, silenceLimitNanos - silentNanos);
    }

    void buildMessages() {
        // Answer the followers' ReadIndex requests for which no confirmation round is needed, because that follower and
        // this leader already form a majority. An answer carries the leader's wall-clock time, which decides whether a
        // key has expired, so the clock must have been read after the request arrived. Answering on arrival would be
        // too early, because s.wallMillis could still hold an older reading.
        s.reads.answerConfirmed(s.election.term(), readIndex(), s.wallMillis, s.out);
        // The set of voters has changed. The confirmations already received for the pending reads (ReadIndex) may now
        // be a majority.
        confirmRound();
        if (s.reads.anyOnLeader() && s.rules.servesReads(s.commitIndex, termStartIndex) && s.holder.isValid()) {
            // A valid read lease proves that no later leader has committed. The pending reads therefore need not
            // wait for the followers to confirm the leadership (ReadIndex).
            s.reads.roundConfirmed(s.election.term(), s.out);
            s.reads.answerWaiting(s.election.term(), readIndex(), s.wallMillis, s.out);
        }
        while (s.rules.servesReads(s.commitIndex, termStartIndex) && s.reads.startRound(readIndex(), s.wallMillis)) {
            confirmRound(); // Succeeds immediately if this member is the only voter.
        }
        sender.send();
        notices.send();
        if (transferTarget == null || transferAsked) {
            return;
        }
        int target = s.members.ordinal(transferTarget);
        if (target < 0 || target >= s.members.voters()) {
            transferTarget = null; // The target has ceased to be a voter.
        } else if (s.replication.peer(target).matchIndex == s.log.lastIndex()) {
            transferAsked = true;
            transferAskedNanos = s.nowNanos;

            s.out.send(transferTarget, new TimeoutNow(s.election.term()));
        }
    }
}
