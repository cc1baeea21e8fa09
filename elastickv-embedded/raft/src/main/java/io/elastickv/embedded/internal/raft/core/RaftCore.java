package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.LogLoss;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendResponse;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.Quiesce;
import io.elastickv.embedded.internal.raft.core.model.ReadFailure;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The Raft algorithm for one group member. The core performs no I/O. It consumes events and produces {@link Effects},
 * which describe the log writes, messages and other actions that the caller must perform.
 *
 * <p>The code that calls the core, called the host, passes each event to a method of this class. The event methods only
 * record the pending work. Once per event-loop iteration, the host calls {@link #takeEffects()} and performs the
 * returned actions. The core builds messages only during that call, so the work of a whole iteration is batched for
 * each peer.
 *
 * <p>The core is deterministic. The same settings, restored state, events and random generator always produce the same
 * actions.
 *
 * <p>The core extends basic Raft (Ongaro, chapter 3) with these features:
 *
 * <ul>
 *   <li>pre-vote (9.6), and voters that refuse to depose a live leader (4.2.3)
 *   <li>check-quorum (6.2)
 *   <li>a no-op entry in each term, ReadIndex reads (6.4), and optional read leases (ADR 0088)
 *   <li>leadership transfer (3.10)
 *   <li>pipelined append requests, and parallel disk writes: the leader writes new entries to disk while the followers
 *       are writing the same entries (10.2)
 *   <li>single-member configuration changes (chapter 4)
 *   <li>log compaction, and snapshots that the follower fetches (chapter 5)
 * </ul>
 *
 * <p>The core never assumes that a write is durable. Votes and acknowledgements count only after the caller has
 * reported the write through {@link #durable} or {@link #hardStateDurable}.
 *
 * <p>If a Raft invariant is violated, the core throws {@link IllegalStateException}. Only data loss on disk or a bug
 * can cause a violation. After a violation, every later event throws too, and the caller must stop the replica.
 *
 * <p>This class only dispatches the events. The decisions are made in {@link Elections}, {@link Leader},
 * {@link Replication} and {@link Follower}. This class is not thread-safe.
 */
public final class RaftCore {

    /** The value for {@link #limitReplays} that lets a new learner replay any number of entries. */
    public static final long NO_REPLAY_LIMIT = Long.MAX_VALUE;

    /**
     * The number of already applied entries that stay cached. If this member becomes the leader, it can then send
     * recent entries to lagging followers without a disk read.
     */
    static final int SPARE_ENTRIES = 256;

    private final CoreState s;
    private final Follower follower;
    private final Leader leader;
    private final SnapshotNeed snapshotNeed;
    private final LogLossRecovery lostMemory;
    private final Elections elections;
    private final Quiescence quiescence;
    private final MessageDispatch messages;
    private final PairRule pairs;
    private final CoreLeases leases;

    private Effects handedOut = new Effects();
    /** Whether the timers were extended for a process pause and no message from another member has arrived since. */
    private boolean pauseCompensated;
    /** Whether the clock has advanced since the timers were last checked. */
    private boolean timersUnchecked;

    private long reportedCommitIndex;
    private Role reportedRole = Role.FOLLOWER;
    private long reportedTerm;
    private @Nullable String reportedLeader;

    /**
     * Creates a member from the state on its disk.
     *
     * @param nowNanos the monotonic time, as in {@link #tick}
     * @param wallMillis the wall-clock time, as in {@link #tick}
     * @param random the source of election timeouts and request identifiers; its sequence must differ after each
     *     restart
     * @throws IllegalArgumentException if {@code restored} is inconsistent
     */
    public RaftCore(RaftConfig config, RestoredState restored, long nowNanos, long wallMillis, RandomGenerator random) {
        this(config, restored, nowNanos, wallMillis, random, SafetyRules.RAFT);
    }

    RaftCore(
            RaftConfig config,
            RestoredState restored,
            long nowNanos,
            long wallMillis,
            RandomGenerator random,
            SafetyRules rules) {
        s = new CoreState(config, restored, nowNanos, wallMillis, random, rules);
        follower = new Follower(s);
        leader = new Leader(s);
        snapshotNeed = new SnapshotNeed(s, follower);
        lostMemory = new LogLossRecovery(s, follower, random.nextLong());
        elections = new Elections(s, follower, leader, snapshotNeed, lostMemory);
        quiescence = new Quiescence(s);
        messages = new MessageDispatch(s, follower, leader, elections, snapshotNeed, lostMemory, quiescence);
        pairs = new PairRule(s, elections, leader);
        leases = new CoreLeases(s, leader, follower, lostMemory);
        reportedTerm = restored.hardState().term();

        if (s.log.lastTerm() > s.election.term()) {
            // The log has an entry from a later term than the stored term, so adopt the later term in order to reject
            // older leaders. The disk does not show whether this member has already voted in that term. To rule out
            // voting twice, use up the vote by recording this member itself as the chosen candidate.
            s.election.enterTerm(s.log.lastTerm());
            s.election.vote(config.self());
            s.out.setPersist(s.election.hardState());
        }
    }

    // ------------------------------------------------------------------------------------------------ events

    /**
     * Advances the Raft core's clock and handles the expired timers. The caller must follow one of two schedules:
     *
     * <ul>
     *   <li>Call this method at least twice per heartbeat interval.
     *   <li>Call this method at the time that {@link #nextDeadlineNanos()} returns.
     * </ul>
     *
     * @param nowNanos the monotonic time; a value that is earlier than the previous value is ignored
     * @param wallMillis the wall-clock time in milliseconds since the epoch. The core does not use this time itself and
     *     only passes it on, mainly in the answers to ReadIndex requests.
     */
    public void tick(long nowNanos, long wallMillis) {
        s.checkUsable();
        s.wallMillis = wallMillis;
        advanceClock(nowNanos);
        if (!timersUnchecked) {
            return;
        }
        timersUnchecked = false;
        leases.review();
        if (quiescence.isQuiescent()) {
            tickQuiescent();
            return;
        }
        String known = s.election.leader();
        s.reads.expire(nowNanos, known, s.out);
        if (s.election.isLeader()) {
            if (quiescence.mayBegin() && leader.isOnlyHeartbeatDue()) {
                quiescence.announce();
            } else if (!leader.tick()) {
                elections.becomeFollower(s.election.term(), null);
            }
            return;
        }
        follower.confirmReceiptIfSlow();
        if (s.election.timerExpired(nowNanos)) {
            elections.timerExpired();
            known = s.election.leader();
        }
        if (known != null
                && (s.reads.requestDue(nowNanos)
                        || snapshotNeed.dueInNanos(known) <= 0
                        || lostMemory.dueInNanos(known) <= 0)) {
            s.workPending = true;
        }
    }

    /**
     * Advances the clock, but leaves the expired timers to the next {@link #tick}. In each event-loop iteration, one of
     * the two methods must be called before any other event is passed to the core. The messages that were queued during
     * a pause of the process are then handled at the current time, and before a timer concludes that a peer is silent.
     */
    public void advanceClock(long nowNanos) {
        long gap = nowNanos - s.nowNanos;
        if (gap <= 0) {
            return;
        }
        long heartbeat = s.config.heartbeatIntervalNanos();
        long late = gap <= heartbeat || isQuiescent() ? 0 : Math.min(gap, nowNanos - nextDeadlineNanos());
        s.nowNanos = nowNanos;
        timersUnchecked = true;
        if (late > heartbeat && !pauseCompensated) {
            // This process was paused past a timer's deadline. The peers may only seem silent because their messages
            // are still queued, so extend the timers. Extend the timers only once until the next message arrives.
            // Otherwise the timers of a process that always runs late would never expire.
            pauseCompensated = true;
            if (late > s.election.stretchNanos() / 2) { // A stretched timer already allows for the usual pauses.
                s.election.compensateForPause(late + 2 * heartbeat, nowNanos);
                s.replication.compensateForPause(late + 2 * heartbeat, nowNanos);
            }
            s.grants.compensateForPause();
        }
    }

    /**
     * Lengthens the timeouts while nodes are short of processor time (ADR 0110). Votes and leases keep their times, so
     * this member never delays another member's election.
     *
     * @param own multiplies the wait for a leader, for a successor and for the confirmation of a read
     * @param highest multiplies the time for which a leader keeps its role without answers from a majority
     */
    public void stretchTimeouts(double own, double highest) {
        s.election.stretchTimer(own);
        s.reads.stretchTimeouts(own);
        leader.stretchTransfers(own);
        s.replication.stretchTimeout(highest);
    }

    private void tickQuiescent() {
        if (s.nowNanos - quiescence.untilNanos() < 0) {
            return;
        }
        if (s.election.isLeader()) {
            quiescence.announce();
        } else {
            wake();
        }
    }

    /**
     * Allows this member, while it is the leader, to suspend the heartbeats when the group is idle. A group in that
     * state is {@linkplain #isQuiescent quiescent}. This method may be called only if all members support quiescence.
     */
    public void allowQuiescence() {
        quiescence.allow();
    }

    /**
     * Makes this member follow the two-voter rule (ADR 0082): a change of two voters takes effect when it is committed,
     * not when it is appended. The rule enables {@link #pair} and {@link #outlive}. This method must be called before
     * the first event, and again after every restart with the same log.
     */
    public void arbitratePairs() {
        s.arbitratesPairs = true;
        s.useConfiguration();
    }

    /** Returns whether {@link #arbitratePairs} has been called. */
    public boolean arbitratesPairs() {
        return s.arbitratesPairs;
    }

    /**
     * Returns the pair for which this member may claim a verdict, or null unless all of these conditions hold:
     *
     * <ul>
     *   <li>The member {@linkplain #arbitratePairs follows the two-voter rule}, and has lost neither log nor state.
     *   <li>The member is one of exactly two voters, and its own removal is not pending.
     *   <li>The member knows these voters to be committed, or was the only voter before.
     * </ul>
     */
    public @Nullable Pair pair() {
        return pairs.pair();
    }

    /**
     * Continues without the partner. The caller must have won the verdict for {@code pair}, and must repeat the call
     * for as long as {@link #pair} returns a pair for which it holds the verdict.
     *
     * <p>If the pair is changing, the pending change takes effect. Otherwise this member starts a new term. Once that
     * term is durable, the member becomes the leader and removes the partner.
     *
     * @return false if {@code pair} is no longer current
     */
    public boolean outlive(Pair pair) {
        s.checkUsable();
        wake();
        return pairs.outlive(pair);
    }

    /**
     * Sets the command that records a data loss in the log.
     *
     * <p>After an operator has accepted data loss, a new leader may lack committed entries. Such a leader appends this
     * command as its first entry, in place of Raft's usual no-op entry. The state machine thus learns of the loss
     * before it applies any new command (ADR 0019).
     *
     * @param marker creates the command that records the data loss, given the wall-clock time. The function returns an
     *     empty {@code Optional} if a member of the group does not support the command.
     */
    public void markLosses(LongFunction<Optional<byte[]>> marker) {
        leader.markLosses(marker);
    }

    /**
     * Limits the number of committed entries that a new learner has to replay after installing a snapshot. If the
     * newest checkpoint is too old for this limit, the learner asks for a new checkpoint.
     *
     * <p>A new learner needs no snapshot if the leader's log has never been compacted, because the learner can replay
     * the log from the start. The leader allows such a full replay for up to about four times the usual limit on
     * replayed entries. If the log has more committed entries than that, the learner gets a snapshot instead.
     *
     * <p>Without a limit on replayed entries, adding a replica can take far longer than copying the shard's data. The
     * log of a busy shard may overwrite each key many times, and the new replica would replay every one of those
     * writes.
     *
     * @param entries supplies the maximum number of log entries that a new learner may replay. A learner may need a
     *     fresh checkpoint to stay within this limit, and would wait forever if the leader cannot write one. While
     *     writing checkpoints fails, the supplier must therefore lift the limit by returning {@link #NO_REPLAY_LIMIT}.
     */
    public void limitReplays(LongSupplier entries) {
        leader.limitReplays(entries);
    }

    /**
     * Marks the group as in use, so that heartbeats and election timers run for at least one election timeout.
     * Proposals, reads and most messages do this implicitly.
     */
    public void wake() {
        if (quiescence.end() && !s.election.isLeader()) {
            // The leader had suspended its heartbeats because the group was idle. That silence must not count toward
            // this follower's election timeout.
            s.election.heardFromLeader(s.nowNanos);
            // The group was idle, with heartbeats and election timers suspended. Wake the leader so that the heartbeats
            // resume. Wake the other followers too, so that their election timers run in case the leader has failed.
            for (int i = 0; i < s.members.count(); i++) {
                if (i != s.members.self()) {
                    quiescence.wake(s.members.name(i));
                }
            }
        }
    }

    /**
     * Starts a pre-vote immediately, so that a newly formed group need not wait for an election timeout. This method
     * does nothing if this member is already the leader or is not allowed to campaign. For example, these members are
     * normally not allowed to campaign:
     *
     * <ul>
     *   <li>a learner
     *   <li>a member that has lost the state of its state machine
     *   <li>a member that has lost the tail of its log
     * </ul>
     */
    public void campaign() {
        s.checkUsable();
        wake();
        elections.campaign();
    }

    /**
     * Makes this member the first leader of a group that a shard split has created, without an election. Skipping the
     * election is safe because all members of the new group start in the same term, having already voted for the same
     * member. No other member can therefore be elected in that term (ADR 0013).
     *
     * <p>Do not call this method after this member has restarted, because the member could become the leader of the
     * same term twice. Before the restart, the member may have led the group's first term and sent entries to the
     * followers. If the restart has erased the member's own copies, the member could now create different entries with
     * the same index and term.
     *
     * @return true if this member became the leader. The result is false if the group's first term was assigned to
     *     another member, or if that term has ended.
     */
    public boolean leadAfterSplit() {
        s.checkUsable();
        return elections.leadAfterSplit();
    }

    /**
     * Tells the first leader of a new group that this member now exists. This method has no effect if the group's first
     * term has ended or this member already knows a leader.
     *
     * <p>When a shard split creates a group, the leader may start before this member exists. Until this member exists,
     * the leader's messages to it are dropped.
     */
    public void announceAfterSplit() {
        s.checkUsable();
        String first = s.election.votedFor();
        if (first != null && !first.equals(s.config.self()) && s.isFreshlySplit()) {
            follower.greet(first);
        }
    }

    /**
     * Handles a message from the member named {@code from}. A request is accepted even from an unknown sender, because
     * this member may not yet have received the configuration that adds the sender (Ongaro, 4.1). In contrast, votes
     * and acknowledgements count only if the sender is in the current configuration.
     */
    public void step(String from, RaftMessage message) {
        s.checkUsable();
        if (message instanceof RaftMessage.LeaseMessage m) {
            leases.handle(from, m);
            return;
        }
        int sender = s.members.ordinal(from);
        if (sender >= 0) {
            if (sender == s.members.self()) {
                return;
            }
            pauseCompensated = false;
            s.replication.peer(sender).reachable = true;
        } else if (MessageDispatch.onlyFromMembers(message) || from.equals(s.config.self())) {
            return;
        }
        if (message instanceof Quiesce m && messages.follows(from, m) && follower.agrees() && quiescence.follow(m)) {
            return;
        }
        // Most messages count as activity, which keeps the group's heartbeats running or resumes them if they were
        // suspended. An append response is the exception: it counts only while the heartbeats are suspended. Every
        // heartbeat gets such a response, so counting all of them would keep the group from ever becoming idle.
        if (quiescence.isQuiescent() || !(message instanceof AppendResponse)) {
            wake();
        }
        messages.handle(from, sender, message);
    }

    /**
     * Proposes commands for the log. Either all commands are accepted or none.
     *
     * @param payloads one or more commands. The core takes ownership of the arrays but does not retain the list.
     */
    public Proposal propose(List<byte[]> payloads) {
        s.checkUsable();
        if (payloads.isEmpty()) {
            throw new IllegalArgumentException("payloads is empty");
        }
        wake();
        return s.election.isLeader() ? leader.propose(payloads) : new Proposal.NotLeader(s.election.leader());
    }

    /**
     * Proposes a configuration change that affects a single member (Ongaro, chapter 4). The new configuration takes
     * effect on this leader immediately. The change becomes final when its log entry is committed. If another leader
     * overwrites the entry before that, the change is reverted. See {@link #arbitratePairs} for an exception.
     *
     * @return {@link Proposal.Accepted}, {@link Proposal.NotLeader}, {@link Proposal.TransferInProgress} or
     *     {@link Proposal.Refused}
     */
    public Proposal changeMembers(MemberChange change) {
        s.checkUsable();
        wake();
        return s.election.isLeader() ? leader.change(change) : new Proposal.NotLeader(s.election.leader());
    }

    /**
     * Discards the log up to and including {@code index}. The caller must have a durable checkpoint at that index. This
     * method has no effect if those entries have already been discarded.
     *
     * @throws IllegalArgumentException if {@code index} has not been applied
     */
    public void compact(long index) {
        s.checkUsable();
        if (index > s.appliedIndex) {
            throw new IllegalArgumentException("index " + index + " is beyond applied index " + s.appliedIndex);
        }
        if (index >= s.log.firstIndex()) {
            s.compact(index);
        }
    }

    /**
     * Returns whether a snapshot at {@code index} may be installed. The snapshot must be newer than the applied state,
     * and must cover all entries that have been compacted from the log.
     *
     * <p>The caller must call this method immediately before replacing the state machine's state, and must then call
     * {@link #snapshotInstalled}. Between the two calls, the caller must pass no other event to the core.
     */
    public boolean acceptsSnapshot(long index) {
        return s.rules.acceptsSnapshot(index, s.appliedIndex) && index >= s.log.firstIndex() - 1;
    }

    /**
     * Asks whether the state machine may discard its state in order to load a durable snapshot at {@code index}. If so,
     * the state counts as {@linkplain #stateLost lost} until a snapshot is installed. A leader keeps its state.
     */
    public boolean discardStateFor(long index) {
        s.checkUsable();
        if (s.election.isLeader() || !acceptsSnapshot(index)) {
            return false;
        }
        wake();
        if (s.election.role() != Role.FOLLOWER) {
            elections.becomeFollower(s.election.term(), null);
        }
        s.stateDiscarded = true;
        return true;
    }

    /**
     * Reports that a durable snapshot has replaced the state machine's state. If the log contains the entry with the
     * given index and term, the later entries are kept. Otherwise the whole log is discarded.
     *
     * @param index the index of the snapshot's last entry, for which {@link #acceptsSnapshot} must be true
     * @param term the term of the snapshot's last entry
     * @param configuration the configuration as of the snapshot's last entry
     */
    public void snapshotInstalled(long index, long term, Configuration configuration) {
        s.checkUsable();
        if (!acceptsSnapshot(index)) {
            throw s.broken("a snapshot at index " + index + " was installed over a state at " + s.appliedIndex
                    + " with a log that starts at " + s.log.firstIndex());
        }
        wake();
        long known = s.log.termAt(index);
        if (known != term && known != RaftLog.NO_TERM && index <= s.commitIndex) {
            throw s.broken("a snapshot has term " + term + " at committed index " + index
                    + ", but this member has term " + known);
        }
        if (term > s.election.term()) {
            // The snapshot ends with an entry of a later term. A member's term must never be lower than the term of its
            // entries, so this member adopts that term.
            elections.becomeFollower(term, null);
        }
        boolean suffixKept = index <= s.log.lastIndex() && s.rules.keepsSuffix(known == term);
        if (s.election.isLeader() && suffixKept) {
            leader.snapshotCommits(index);
        } else if (s.election.role() != Role.FOLLOWER) {
            // Installing the snapshot may replace this member's log, so the member must stop being a candidate or
            // leader. Other members voted for it after checking the old log, and their votes say nothing about the new
            // log. The snapshot may even come from another leader that has been elected in the meantime.
            elections.becomeFollower(s.election.term(), null);
        }
        s.installSnapshot(index, term, configuration, suffixKept);
        follower.snapshotInstalled(index, s.election.leader() != null && !s.election.isLeader());
        snapshotNeed.installed();
        lostMemory.snapshotInstalled();
    }

    /**
     * Reports that the requested snapshot could not be fetched or has become obsolete. If a snapshot is still needed,
     * the core requests it again after a heartbeat interval.
     */
    public void snapshotFailed() {
        s.checkUsable();
        snapshotNeed.failed();
    }

    /**
     * Requests a read index for a linearizable read. The member may be in any role. Each request results in exactly one
     * {@link Effects.ReadReady} or {@link Effects.ReadFailed} within one election timeout.
     *
     * @param context a value of the caller's choice, which is returned with the result
     */
    public void read(long context) {
        s.checkUsable();
        wake();
        if (s.election.isLeader()) {
            s.reads.addOnLeader(null, context, s.nowNanos);
        } else if (s.election.leader() != null) {
            s.reads.addOnFollower(context, s.nowNanos);
        } else {
            s.out.readFailed(context, ReadFailure.NO_LEADER, null);
            return;
        }
        s.workPending = true;
    }

    /**
     * Transfers the leadership to the member {@code to} (Ongaro, 3.10). This method has an effect only if this member
     * is the leader and {@code to} is a different member.
     *
     * <p>During a transfer, the leader stops accepting proposals, brings the target up to date, and instructs the
     * target to campaign. The leader accepts proposals again after one election timeout, or when the target has been
     * silent for two heartbeat intervals.
     *
     * @throws IllegalArgumentException if {@code to} is not a voter
     */
    public void transferLeadership(String to) {
        if (prepareTransfer(to)) {
            leader.transfer(to);
        }
    }

    /**
     * Contacts the member {@code to}, and starts {@link #transferLeadership} when that member responds. The leader
     * accepts proposals until then, so a member whose failure has not been detected yet delays no write. The offer
     * replaces any earlier offer, and expires after one election timeout.
     *
     * @throws IllegalArgumentException if {@code to} is not a voter
     */
    public void offerLeadership(String to) {
        if (prepareTransfer(to)) {
            leader.offer(to);
        }
    }

    /** Wakes the group if this member leads it, and returns whether a transfer to {@code to} can succeed. */
    private boolean prepareTransfer(String to) {
        s.checkUsable();
        if (!s.members.isVoter(to)) {
            if (configuration().isVoter(to)) {
                return false; // The promotion has not taken effect yet.
            }
            throw new IllegalArgumentException("to " + to + " is not among voters "
                    + s.members.configuration().voters());
        }
        if (!s.election.isLeader() || to.equals(s.config.self())) {
            return false;
        }
        wake();
        // A transfer to a member with a stalled disk cannot finish, and would block proposals until it times out.
        return !s.replication.peer(s.members.ordinal(to)).isDiskStalled(s.config.electionTimeoutNanos(), s.nowNanos);
    }

    /**
     * Reports that the log is durable up to the entry with the given index and term. The report is ignored if that
     * entry has since been replaced.
     *
     * <p>The caller must respect the order in which {@link Effects#persist()} returned the data to write. If a term and
     * vote came before an entry, that term and vote must be durable before the caller reports the entry as durable.
     */
    public void durable(long index, long term) {
        s.checkUsable();
        if (!s.log.markDurable(index, term)) {
            return;
        }
        if (s.election.isLeader()) {
            leader.advanceCommit();
        } else {
            follower.acknowledgeDurable();
            lostMemory.recovered();
        }
    }

    /** Reports that the term and vote from {@link Effects#persist()} are durable. */
    public void hardStateDurable(HardState state) {
        s.checkUsable();
        s.durableTerm = Math.max(s.durableTerm, state.term());
        if (s.election.role() == Role.CANDIDATE
                && state.term() == s.election.term()
                && s.config.self().equals(state.votedFor())) {
            elections.countOwnVote();
        } else {
            follower.acknowledgeDurable();
            lostMemory.recovered();
        }
    }

    /** Reports that the state machine has applied the log up to {@code index}. */
    public void applied(long index) {
        s.checkUsable();
        if (index > s.commitIndex) {
            throw s.broken("applied index " + index + " is beyond commit index " + s.commitIndex);
        }
        if (index > s.appliedIndex) {
            s.appliedIndex = index;
            // Evict applied entries from the cache early, because every young-generation garbage collection copies the
            // entries that are still cached.
            long unneeded = s.election.isLeader() ? Math.min(index, s.replication.replicatedIndex()) : index;
            s.log.evictUpTo(unneeded - SPARE_ENTRIES);
        }
    }

    /**
     * Delivers the result of an {@link Effects.LogRead}.
     *
     * @param peer the peer from the request
     * @param fromIndex the first index from the request
     * @param entries consecutive entries that start at {@code fromIndex}. An empty list reports a failed read, which
     *     the core retries after a heartbeat interval.
     */
    public void logRead(String peer, long fromIndex, List<LogEntry> entries) {
        s.checkUsable();
        int target = s.members.ordinal(peer);
        if (target < 0 || !s.election.isLeader()) {
            return;
        }
        leader.sender().onLogRead(s.replication.peer(target), fromIndex, entries);
        s.workPending = true;
    }

    /**
     * Reports that the transport dropped a {@linkplain Effects.Outbound#bulk() large message} because its send queue
     * was full. The message must come from the most recent call to {@link #takeEffects()}. The core sends the entries
     * again later.
     *
     * <p>After the transport has dropped one large message for a peer, the caller must drop the remaining large
     * messages for that peer in the same {@link Effects} object. The caller must call this method for each dropped
     * message. Sending the remaining messages would be useless: their entries would leave a gap in the peer's log, so
     * the peer would reject them.
     */
    public void bulkRefused(Effects.Outbound refused) {
        s.checkUsable();
        int target = s.members.ordinal(refused.to());
        if (target >= 0 && s.election.isLeader() && refused.message() instanceof RaftMessage.AppendRequest append) {
            leader.sender().onRefused(s.replication.peer(target), append);
        }
    }

    /**
     * Reports whether the node's failure detector considers a peer reachable. The report is only a hint, and Raft's
     * safety does not depend on it. Any message from the peer marks the peer as reachable again. While a peer is
     * unreachable, the core behaves as follows:
     *
     * <ul>
     *   <li>If the peer is this member's leader or the candidate that it has just voted for, this member campaigns
     *       without waiting for the election timeout.
     *   <li>If this member is the leader, it sends no entries to the peer and does not count the peer as active.
     * </ul>
     */
    public void peerReachable(String peer, boolean reachable) {
        s.checkUsable();
        int target = s.members.ordinal(peer);
        if (target < 0 || target == s.members.self()) {
            return;
        }
        Progress progress = s.replication.peer(target);
        if (progress.reachable == reachable) {
            return;
        }
        wake();
        progress.reachable = reachable;
        if (s.election.isLeader()) {
            if (!reachable) {
                progress.probeAgain();
            }
            s.workPending = true;
        } else if (!reachable && peer.equals(s.election.expectedLeader())) {
            // The delay is random so that the remaining members do not all campaign at the same time.
            s.election.shortenTimer(s.nowNanos, s.config.heartbeatIntervalNanos());
        }
    }

    // ------------------------------------------------------------------------------------------------ effects

    /** Returns whether {@link #takeEffects()} may produce any effects. */
    public boolean hasEffects() {
        return s.workPending || !s.out.isEmpty() || s.commitIndex != reportedCommitIndex || roleChanged();
    }

    /** Returns this replica's member ID. */
    public String self() {
        return s.config.self();
    }

    private boolean roleChanged() {
        return s.election.role() != reportedRole
                || s.election.term() != reportedTerm
                || !Objects.equals(s.election.leader(), reportedLeader);
    }

    /**
     * Returns all effects that have accumulated since the last call.
     *
     * @return the actions to perform. The returned object stays valid during the next call of this method, and becomes
     *     invalid with the call after that; see {@link Effects}.
     */
    public Effects takeEffects() {
        s.checkUsable();
        leases.review();
        if (s.workPending) {
            s.workPending = false;
            String known = s.election.leader();
            if (s.election.isLeader()) {
                leader.buildMessages();
            } else if (known != null) {
                follower.buildMessages(known);
                snapshotNeed.build(known);
                lostMemory.build(known);
            }
        }
        boolean changed = roleChanged();
        reportedRole = s.election.role();
        reportedTerm = s.election.term();
        reportedLeader = s.election.leader();
        reportedCommitIndex = s.commitIndex;
        Effects taken = s.out;
        taken.conclude(s.commitIndex, changed);
        s.out = handedOut;
        s.out.clear();
        handedOut = taken;
        return taken;
    }

    // ------------------------------------------------------------------------------------------------ views

    /**
     * Returns whether the group is quiescent, which means that the group is idle and this member neither sends nor
     * expects heartbeats. A quiescent member needs no periodic calls to {@link #tick}. The caller must still call
     * {@code tick} at {@link #nextDeadlineNanos()}, and before passing the next event to the core.
     */
    public boolean isQuiescent() {
        return quiescence.isQuiescent();
    }

    /**
     * Returns whether {@link #progress()} has current information about the followers. A leader's information is out of
     * date while heartbeats are suspended because the group is idle. After the heartbeats resume, the information
     * becomes current when the followers have responded.
     */
    public boolean isProgressCurrent() {
        return !s.election.isLeader() || (!isQuiescent() && !s.replication.awaitsContact(s.nowNanos));
    }

    /** Returns this member's role. */
    public Role role() {
        return s.election.role();
    }

    /** Returns this member's term. */
    public long term() {
        return s.election.term();
    }

    /** Returns the leader of the current term, or null if this member knows no leader. */
    public @Nullable String leader() {
        return s.election.leader();
    }

    /** Returns the index up to which the log is committed. The value never decreases. */
    public long commitIndex() {
        return s.commitIndex;
    }

    /**
     * Returns the newest configuration in the log, whether committed or not. That configuration is in effect, unless
     * the {@linkplain #arbitratePairs two-voter rule} delays it.
     */
    public Configuration configuration() {
        return s.hasPendingChange() ? s.configurations.latest() : s.members.configuration();
    }

    /**
     * Returns the index of the entry that set {@link #configuration()}. The configuration is committed once
     * {@link #commitIndex()} reaches this index. If the entry has been compacted, returns {@code firstIndex() - 1}.
     */
    public long configurationIndex() {
        return Math.max(s.configurations.latestIndex(), s.log.firstIndex() - 1);
    }

    /**
     * Returns the configuration as of a committed entry, for use in a checkpoint at that entry.
     *
     * @param index an index from {@code firstIndex() - 1} to {@link #commitIndex()}
     */
    public Configuration configurationAt(long index) {
        if (index < s.log.firstIndex() - 1 || index > s.commitIndex) {
            throw new IllegalArgumentException("index " + index + " is not between the log's start "
                    + s.log.firstIndex() + " and commit index " + s.commitIndex);
        }
        return s.configurations.at(index);
    }

    /** Returns the index of the first entry in the log, or {@code lastIndex() + 1} if the log is empty. */
    public long firstIndex() {
        return s.log.firstIndex();
    }

    /**
     * Returns whether the state machine needs entries that have already been compacted from the log. This happens if
     * the checkpoint (the saved state) that covered those entries is missing. The result is also true after
     * {@link #discardStateFor}. No entry can then be applied until a snapshot is installed.
     */
    public boolean stateLost() {
        return s.stateLost();
    }

    /**
     * Returns whether acknowledged entries may still be missing from the tail of this member's log. The result becomes
     * false when the member has recovered the entries.
     *
     * <p>The caller must keep this flag on disk, and pass it back as {@link RestoredState#memoryLost()} when the member
     * restarts.
     */
    public boolean memoryLost() {
        return lostMemory.isLost();
    }

    /** Returns whether the operator's acceptance of data loss still applies; see {@link LogLoss#accepted}. */
    public boolean acceptsLoss() {
        return s.loss.accepted();
    }

    /** Returns the index of the last entry, whether durable or not. */
    public long lastIndex() {
        return s.log.lastIndex();
    }

    /**
     * Returns the index up to which committed entries may be read from this member's log on disk. Beyond this index,
     * the disk may still hold entries that are being overwritten.
     */
    public long readableIndex() {
        return s.rules.readable(s.log.durableIndex(), s.log.lastIndex());
    }

    /** Returns the index up to which the state machine has applied the log. */
    public long appliedIndex() {
        return s.appliedIndex;
    }

    /** Returns the term of the entry at {@code index}, or -1 if the log has no such entry. */
    public long termAt(long index) {
        return s.log.termAt(index);
    }

    /** Returns the target of the leadership transfer in progress, or null if there is none. */
    public @Nullable String transferTarget() {
        return leader.transferTarget();
    }

    /**
     * Returns the progress of all followers and learners, or an empty list if this member is not the leader. This
     * method allocates, so it is meant for status reports and not for the hot path.
     */
    public List<PeerProgress> progress() {
        List<PeerProgress> list = new ArrayList<>();
        if (s.election.isLeader()) {
            for (int i = 0; i < s.members.count(); i++) {
                if (i != s.members.self()) {
                    list.add(s.replication
                            .peer(i)
                            .snapshot(i < s.members.voters(), s.config.electionTimeoutNanos(), s.nowNanos));
                }
            }
        }
        return list;
    }

    /** Returns the time at which {@link #tick} next has work to do, on the clock that is passed to {@code tick}. */
    public long nextDeadlineNanos() {
        if (quiescence.isQuiescent()) {
            return quiescence.untilNanos();
        }
        long due = Math.min(s.reads.dueInNanos(s.nowNanos), s.grants.dueInNanos());
        if (s.election.isLeader()) {
            due = Math.min(due, leader.dueInNanos());
        } else {
            String known = s.election.leader();
            due = Math.min(due, s.election.timerEndNanos() - s.nowNanos);
            due = Math.min(due, Math.min(snapshotNeed.dueInNanos(known), lostMemory.dueInNanos(known)));
        }
        return s.nowNanos + due;
    }

    /**
     * Returns committed entries from the cache, oldest first.
     *
     * @param fromIndex the index of the first entry to return
     * @param maxEntries the maximum number of entries
     * @param maxBytes the maximum total size, including the overhead per entry; the first entry is returned even if it
     *     is larger
     * @return a new list, which is empty if the entry at {@code fromIndex} is not committed or has been evicted. An
     *     evicted entry can be read from the log on disk.
     */
    public List<LogEntry> committedEntries(long fromIndex, int maxEntries, long maxBytes) {
        return s.log.slice(fromIndex, s.commitIndex, maxEntries, maxBytes);
    }

    /** Returns the operations with which the leader's commits can be delayed. */
    public WithheldCommits withheldCommits() {
        return new WithheldCommits(s, leader);
    }

    public Candidacy candidacy() {
        return elections.candidacy();
    }

    /** Returns the member's read lease and grants. */
    public CoreLeases leases() {
        return leases;
    }

    /**
     * Lets a follower commit the entries that the leader has appended so far, as soon as both have synced them (ADR
     * 0089). All members must support the messages.
     */
    public void releaseTo(String member) {
        if (s.election.isLeader()) {
            leader.notices().await(member, s.log.lastIndex());
        }
    }
}
