package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.RaftMessage.ReadIndexRequest;
import io.elastickv.embedded.internal.raft.core.RaftMessage.RecoverUpTo;
import io.elastickv.embedded.internal.raft.core.RaftMessage.TimeoutNow;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** What a leader decides: what enters the log, what is committed, who is a member, and who leads next. */
final class Leader {

    private static final byte[] NO_PAYLOAD = {};

    /** What has less than this part of the limit on uncommitted bytes is small... */
    private static final int SMALL_PART = 64;
    /**
     * ...and may go beyond it by this part: large values on their way hold up no small ones, and no split that is to
     * help.
     */
    private static final int RESERVED_PART = 8;

    private final CoreState s;
    private final AppendSender sender;
    private LongFunction<Optional<byte[]>> lossMarker = wallMillis -> Optional.empty();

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

    /** Opens the term that was won. */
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

    void end() {
        transferTarget = null;
    }

    @Nullable
    String transferTarget() {
        return transferTarget;
    }

    // ------------------------------------------------------------------------------------------------ time

    /**
     * Advances the clock.
     *
     * @return false if this member has to stop leading
     */
    boolean tick() {
        if (!s.replication.quorumActive(s.nowNanos)) {
            return false;
        }
        if (transferTarget != null && s.nowNanos - transferDeadlineNanos >= 0) {
            transferTarget = null;
            if (isNoVoter()) {
                return false; // whoever was to lead next does not answer; the others will find somebody
            }
        }
        // A request to take over may have been lost. It needs its own timer, because steady reads postpone heartbeats.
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
     * Whether a heartbeat is the next thing to do, if there is anybody to send one to: the last one is answered by now.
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
            // The others commit without this member, whose disk is slower: what waits for it stays in memory.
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
            return new Proposal.Refused("another change of the members is under way");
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
                return member + " is no learner";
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
            return member + " is no member";
        }
        return now.isVoter(member) && now.voters().size() == 1 ? member + " is the last voter" : null;
    }

    /** Whether this leader does not vote, and that is decided: it has taken itself out, or led as a last resort. */
    private boolean isNoVoter() {
        return !s.members.selfVotes() && s.configurations.latestIndex() <= s.commitIndex;
    }

    // ------------------------------------------------------------------------------------------------ commit

    void onAppendResponse(int ordinal, AppendResponse m) {
        long round = s.rules.answeredRound(m.round(), s.reads.round());
        if (s.replication.onResponse(ordinal, m, round, s.reads.round(), s.nowNanos)) {
            advanceCommit();
        }
        confirmRound();
        s.workPending = true;
    }

    /** Ongaro, 3.6.2: only entries of the own term are committed by counting, and older ones with them. */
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
            s.remember(); // whatever this member may have forgotten: its log is that of the group now
        }
        if (!s.members.selfVotes() && isNoVoter() && transferTarget == null) {
            String successor = s.replication.bestVoter();
            if (successor != null) {
                transfer(successor);
            }
        }
        s.workPending |= s.reads.hasWaiting();
    }

    /** A snapshot that was fetched before this member led has what follows from its log up to {@code index}. */
    void snapshotCommits(long index) {
        if (index > s.commitIndex) {
            commit(index);
        }
    }

    /** A member that has lost the end of its log starts anew. */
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
        if (s.reads.roundUnderWay()
                && s.replication.answersToRound(s.reads.round()) >= s.rules.readQuorum(s.members.quorum())) {
            s.reads.roundConfirmed(s.election.term(), s.out);
            s.workPending |= s.reads.hasWaiting();
        }
    }

    /** Whether nobody else can have been elected when the clock was read, which was after all that waits had come. */
    private boolean holdsLease() {
        return s.clockRead
                && !s.lease.isGivenUp()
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
        // Only now: the wall clock, by which keys expire, was read after these requests had come.
        s.reads.answerConfirmed(s.election.term(), s.commitIndex, s.wallMillis, s.out);
        confirmRound(); // the voters may have changed
        if (s.reads.anyOnLeader() && s.rules.servesReads(s.commitIndex, termStartIndex) && holdsLease()) {
            s.reads.roundConfirmed(s.election.term(), s.out); // these came first
            s.reads.answerWaiting(s.election.term(), s.commitIndex, s.wallMillis, s.out);
        }
        while (s.rules.servesReads(s.commitIndex, termStartIndex) && s.reads.startRound(s.commitIndex, s.wallMillis)) {
            confirmRound(); // at once in a group of one
        }
        sender.send();
        if (transferTarget == null || transferAsked) {
            return;
        }
        int target = s.members.ordinal(transferTarget);
        if (target < 0 || target >= s.members.voters()) {
            transferTarget = null; // no longer a voter
        } else if (s.replication.peer(target).matchIndex == s.log.lastIndex()) {
            transferAsked = true;
            transferAskedNanos = s.nowNanos;
            s.lease.giveUp();
            s.out.send(transferTarget, new TimeoutNow(s.election.term()));
        }
    }
}
