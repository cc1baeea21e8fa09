package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.contract.StartingPoint;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.HistoryReplacedException;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogQuota;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a Raft group. The Raft algorithm is in {@link RaftCore}, which performs no I/O. This class passes
 * requests and events to the core, and {@link #process} runs the replica's parts in order. Among these parts,
 * {@link EffectRunner} writes the log and sends messages, {@link Applying} applies committed entries, and
 * {@link GroupCheckpoints} writes checkpoints.
 *
 * <p>The core and the transport identify members by their {@linkplain MemberId member IDs}. All other components
 * identify members by node name.
 *
 * <p>All methods must be called on the group's event loop, unless they are documented as thread-safe.
 *
 * <p>Some failures stop the replica permanently. Examples are an exception in {@link StateMachine#apply}, an exception
 * in the Raft core, and a failure to write or read the log. A stopped replica neither votes nor acknowledges entries. A
 * failure to write a checkpoint or to fetch a snapshot does not stop the replica.
 */
public final class ReplicaGroup implements CheckpointedReplica, EventLoop.Ticker {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaGroup.class);

    private final int groupId;
    private final EventLoop loop;
    private final RaftCore core;
    private final GroupLog log;
    private final GroupTransport transport;
    private final StateMachine stateMachine;
    private final GroupSnapshots snapshots;
    private final GroupListener listener;
    private final GroupClock clock = new GroupClock();
    private final ProposalFreeze freeze = new ProposalFreeze();
    private final LeaderGap gap = new LeaderGap();
    private final Answers answers;
    private final ProposalQueue proposals;
    private final PendingReads reads;
    private final LongConsumer requestReadIndex;
    private final Applying applying;
    private final GroupCheckpoints checkpoints;
    private final LeaderPreference preference;
    private final Leadership leadership;
    private final LogCompaction compaction;
    private final ShippingGate shipping;
    private final LogWrites writes;
    private final StatusPublisher publisher;
    private final GroupTimer timer;
    private final GroupMembers members;
    private final FollowerCommits followerCommits;
    private final EffectRunner effects;
    private @Nullable LeaseKeeper leases;

    /** Whether the group is in its event loop's queue of groups to process. Only the event loop accesses this field. */
    boolean dirty;

    private boolean wasLeader;
    private boolean failed;
    private boolean closed;
    private volatile @Nullable HistoryReplacedException replaced;

    /**
     * Creates a replica, which takes part in its group once {@link #start()} is called.
     *
     * @param preferredLeader the node that should lead the group if possible, or null
     * @param start the initial state of the state machine and its checkpoints
     */
    public ReplicaGroup(
            EventLoop loop,
            RaftCore core,
            GroupLog log,
            GroupTransport transport,
            StateMachine stateMachine,
            GroupSnapshots snapshots,
            GroupListener listener,
            @Nullable String preferredLeader,
            StartingPoint start) {
        this.groupId = log.groupId();
        String self = core.self();
        this.loop = loop;
        this.core = core;
        this.log = log;
        this.transport = transport;
        this.stateMachine = stateMachine;
        this.snapshots = snapshots;
        this.listener = listener;

        this.answers = new Answers(groupId);
        this.proposals = new ProposalQueue(answers);
        this.reads = new PendingReads(answers);
        this.requestReadIndex = core::read;
        this.checkpoints = new GroupCheckpoints(
                groupId,
                loop,
                snapshots,
                answers,
                start.snapshots(),
                start.bytesSinceNewest(),
                () -> loop.markDirty(this));
        EntryReader entries = new EntryReader(this, log);
        this.shipping = new ShippingGate(this, core, entries, log::isIdle);
        ApplyGate gate = new ApplyGate(
                stateMachine,
                task -> loop.executeUnlessEnded(() -> {
                    task.run();
                    loop.markDirty(this);
                }));
        this.applying = new Applying(core, stateMachine, proposals, checkpoints, entries, gate, start.appliedTerm());
        this.preference = new LeaderPreference(groupId, MemberId.node(self), preferredLeader, core);
        this.leadership = new Leadership(this, core, preference);
        this.compaction = new LogCompaction(this, core, snapshots, checkpoints);
        this.writes = new LogWrites(this, core.commitIndex());
        this.timer = new GroupTimer(loop, this);
        this.members = new GroupMembers(this, core, log, proposals, preference, answers);
        this.followerCommits = new FollowerCommits(core);
        this.effects =
                new EffectRunner(this, core, log, transport, writes, entries, applying, reads, checkpoints, compaction);
        this.publisher = new StatusPublisher(groupId, core, applying, checkpoints, listener);
    }

    /** Enables read leases. Must be called before {@link #start}. */
    public void useLeases(NodeLeases nodes) {
        leases = new LeaseKeeper(this, core, stateMachine, answers, nodes, transport);
    }

    @Override
    public @Nullable LeaseKeeper leases() {
        return leases;
    }

    @Override
    public void releaseTo(String node) {
        followerCommits.request(node);
    }

    @Override
    public boolean mayTrailFollower() {
        return followerCommits.bound() > status().appliedIndex();
    }

    /** Starts the replica. */
    public void start() {
        if (leases != null) {
            leases.start();
        }
        stateMachine.checkThreadWith(loop::assertInLoop);
        loop.addTicker(this);
        loop.markDirty(this);
    }

    /** Allows the group to become quiescent; see {@link RaftCore#allowQuiescence}. */
    public void allowQuiescence() {
        core.allowQuiescence();
    }

    /**
     * Returns whether the group is quiescent. In a quiescent group, there is no work, all replicas are up to date, and
     * the periodic timer ticks are suspended. Thread-safe.
     */
    public boolean isQuiescent() {
        return timer.isSuspended();
    }

    /**
     * Resumes the group's heartbeats and election timers if they were suspended because the group was idle. This method
     * is called when a request is waiting for the group. The group needs the timers to detect that its leader has
     * failed.
     */
    @Override
    public void wake() {
        if (serves() && core.isQuiescent()) {
            guarded(core::wake);
        }
    }

    @Override
    public int groupId() {
        return groupId;
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    @Override
    public ReplicaStatus status() {
        return publisher.status();
    }

    /** Reports the known leader to the listener again. Must be called on the event loop. */
    public void repeatLeader() {
        publisher.repeatLeader();
    }

    /** Returns the term of the last entry in the local log, or 0 if there is none. Thread-safe. */
    public long lastTerm() {
        List<TermRun> runs = log.termRuns();
        return runs.isEmpty() ? 0 : runs.get(runs.size() - 1).term();
    }

    /**
     * Returns the exception with which this replica stopped on finding that its data is no longer valid. Returns null
     * if that has not happened, in which case the replica's log and state can be reused. Thread-safe.
     *
     * <p>After a data loss, the rest of the group may continue without entries that this replica considers committed.
     * This replica's log and state are then invalid, and must be discarded before the replica is reopened.
     */
    public @Nullable HistoryReplacedException replaced() {
        return replaced;
    }

    /** Returns whether the operator's acceptance of data loss still applied when this replica stopped. */
    public boolean acceptsLoss() {
        return core.acceptsLoss();
    }

    @Override
    public long freshAsOfNanos() {
        return reads.freshAsOfNanos();
    }

    @Override
    public long clockMillis() {
        return clock.millis(loop.wallMillis(), loop.nowNanos());
    }

    @Override
    public long clockAheadMillis() {
        return clock.aheadMillis();
    }

    @Override
    public @Nullable WaitCause waitCause(long index) {
        long committed = core.commitIndex();
        if (log.isStalled() || (applying.index() < index && applying.isWaitingForDisk())) {
            return WaitCause.DISK;
        } else if (committed >= index) {
            return null;
        } else if (core.withheldCommits().storedIndex() > committed) {
            return Objects.requireNonNullElse(shipping.waitCause(), WaitCause.LEASE_HOLDER);
        } else if (core.leases().awaitsEarlierTerm()) {
            return WaitCause.LEASE_HOLDER;
        }
        return log.lastIndex() <= committed ? WaitCause.DISK : WaitCause.REPLICAS;
    }

    // ---- requests from callers

    @Override
    public void propose(byte[] payload, ProposalCallback callback) {
        loop.assertInLoop();
        if (failed || closed) {
            callback.notProposed(Refusal.FAILED, null);
            return;
        }
        if (log.isStalled() && core.role() == Role.LEADER) {
            guarded(leadership::handOverToCurrentVoter);
            callback.notProposed(Refusal.OVERLOADED, null);
            return;
        }
        if (core.role() == Role.LEADER && !log.takeRoom(payload.length + (long) LogQuota.ENTRY_OVERHEAD_BYTES, true)) {
            callback.notProposed(Refusal.OVERLOADED, null);
            return;
        }
        proposals.add(payload, callback);
        loop.markDirty(this);
    }

    @Override
    public void afterPendingProposals(Runnable task) {
        loop.assertInLoop();
        proposals.afterAll(task);
    }

    @Override
    public void freeze(long maxNanos, FreezeCallback callback) {
        loop.assertInLoop();
        if (failed || closed) {
            callback.broken("the replica has stopped");
            return;
        }
        freeze.begin(core.role() == Role.LEADER, loop.nowNanos(), maxNanos, callback);
        loop.markDirty(this);
    }

    @Override
    public boolean thaw(long token) {
        loop.assertInLoop();
        boolean lasted = freeze.thaw(token, loop.nowNanos());
        loop.markDirty(this);
        return lasted;
    }

    /** Starts a linearizable read. All reads of one event-loop iteration share one ReadIndex request. */
    @Override
    public void read(ReadCallback callback) {
        loop.assertInLoop();
        if (failed || closed) {
            callback.failed(Refusal.FAILED, null);
            return;
        }
        reads.add(callback);
        loop.markDirty(this);
    }

    /** Returns the members of the group. Thread-safe. */
    public GroupMembers members() {
        return members;
    }

    /** Returns the operations that influence which replica leads the group. */
    public Leadership leadership() {
        loop.assertInLoop();
        return leadership;
    }

    /** Returns the replica's part in shipping the log. Thread-safe. */
    public ShippingGate shipping() {
        return shipping;
    }

    /**
     * Returns whether this replica is the leader and the entry at {@code index} belongs to its current term. If so,
     * this replica proposed the entry and has not restarted since.
     */
    public boolean leadsTermOf(long index) {
        loop.assertInLoop();
        return core.role() == Role.LEADER && core.termAt(index) == core.term();
    }

    @Override
    public void checkpoint(Executor background, CheckpointCallback callback) {
        loop.assertInLoop();
        if (failed || closed) {
            callback.failed(new IllegalStateException(GroupName.of(groupId) + ": the replica has failed or is closed"));
            return;
        }
        if (core.stateLost()) {
            callback.failed(new IllegalStateException(GroupName.of(groupId)
                    + ": no checkpoint can be written because the replica has lost its state"
                    + " and is waiting for a snapshot"));
            return;
        }
        long index = applying.index();
        checkpoints.save(index, applying.term(), core.configurationAt(index), background, callback);
    }

    @Override
    public void keepOnlyNewestCheckpoint(Executor background, CheckpointCallback callback) {
        loop.assertInLoop();
        if (failed || closed) {
            callback.failed(new IllegalStateException(GroupName.of(groupId) + ": the replica has failed or is closed"));
            return;
        }
        checkpoints.keepOnlyNewest(background, callback);
    }

    @Override
    public boolean isVerified(Snapshot checkpoint) {
        return checkpoints.isVerified(checkpoint);
    }

    @Override
    public GroupSnapshots snapshots() {
        return snapshots;
    }

    @Override
    public void compact(boolean pressing) {
        loop.assertInLoop();
        if (serves()) {
            compaction.compact(pressing);
        }
    }

    @Override
    public boolean serves() {
        return !failed && !closed;
    }

    boolean hasFailed() {
        return failed;
    }

    // ---- events from other nodes

    /** Handles a message from another replica. */
    public void receive(String fromMember, RaftMessage message) {
        loop.assertInLoop();
        if (message instanceof RaftMessage.AppendRequest append && !hasRoomFor(append.entries())) {
            return; // The leader repeats the request, as it does after a loss in the network.
        }
        guarded(() -> core.step(fromMember, message));
    }

    private boolean hasRoomFor(List<LogEntry> entries) {
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += entries.get(i).countedBytes();
        }
        return bytes == 0 || log.takeRoom(bytes, false);
    }

    @Override
    public void tick(long nowNanos) {
        guarded(() -> {
            core.stretchTimeouts(loop.slowdown().factor(), loop.slowdown().highestFactor());
            core.tick(nowNanos, clock.millis(loop.nowMillis(), nowNanos));
            if (checkpoints.retryDue(nowNanos)) {
                core.snapshotFailed();
            }
            preference.tick(nowNanos);
        });
    }

    /**
     * Runs an operation on the core and schedules the group for processing. An exception stops the replica. Does
     * nothing if the replica has stopped.
     */
    void guarded(Runnable step) {
        if (failed || closed) {
            return;
        }
        try {
            if (core.isQuiescent()) {
                // An idle group with suspended heartbeats receives no periodic ticks, so the Raft core's clock may be
                // out of date. Update the clock before running the operation.
                core.tick(loop.nowNanos(), clockMillis());
            } else {
                core.advanceClock(loop.nowNanos());
            }
            step.run();
            loop.markDirty(this);
        } catch (RuntimeException | Error e) {
            fail("the consensus core failed", e);
        }
    }

    // ---- processing

    /** Performs the log writes, messages and other actions that result from the events of this event-loop iteration. */
    void process(EventLoop.LoopBatch batch) {
        if (failed || closed) {
            return;
        }
        try {
            core.tick(loop.nowNanos(), clock.millis(loop.nowMillis(), loop.nowNanos()));
            gap.observe(core, loop.nowNanos());
            if (!freeze.holds(loop.nowNanos()) && !gap.holdsProposals(core, loop.nowNanos())) {
                proposals.submit(core);
            }
            if (!gap.holdsReads(loop.nowNanos())) {
                reads.submit(requestReadIndex, loop.nowNanos());
            }
            followerCommits.release();
            if (leases != null) {
                leases.followLoad();
            }
            shipping.advance();
            effects.run(batch);
            if (applying.some()) {
                loop.markDirty(this);
            }
            clock.observe(stateMachine.logTimeMillis(), loop.nowMillis(), loop.nowNanos());
            if (!core.stateLost()) {
                reads.serve(applying.index());
            }
            if (leases != null) {
                leases.serve(applying.index());
            }
            if (applying.isWaitingForDisk() && core.role() != Role.LEADER) {
                reads.redirect(nodeOf(core.leader()));
            }
            freeze.settle(loop.nowNanos(), core.lastIndex(), applying.index(), core.term());
            shipping.applied();
            if (shipping.takeOwnershipChange()) {
                writes.addCommittedChange(applying.index(), applying.commitIndex(), batch);
            }
            members.hintReachable();
            publisher.publish();
            if (core.isQuiescent() && !freeze.holds(loop.nowNanos()) && preference.isIdle()) {
                long deadlineNanos = core.nextDeadlineNanos();
                timer.suspendUntil(leases == null ? deadlineNanos : leases.limitSleep(deadlineNanos));
            } else {
                timer.resume();
            }
            members.checkProgress();
        } catch (RuntimeException | Error e) {
            fail("the replica failed", e);
        }
    }

    /** Ends the requests that depended on the previous role or leader. */
    void onRoleChange() {
        boolean leads = core.role() == Role.LEADER;
        if (wasLeader && !leads) {
            proposals.leadershipLost(applying.commitIndex());
        }
        if (!leads || core.term() != publisher.term()) {
            freeze.breakUp("the leadership changed");
        }
        wasLeader = leads;
        if (!leads) {
            followerCommits.leadershipLost();
        }
        reads.failBeyond(applying.commitIndex(), nodeOf(core.leader()));
        publisher.publishLeader();
    }

    /** Handles the completion of a log write. */
    void durable(LogWrites.DurabilityMark mark) {
        effects.durable(mark);
    }

    static @Nullable String nodeOf(@Nullable String member) {
        return member == null ? null : MemberId.node(member);
    }

    // ---- stopping

    /** Stops the replica permanently because of a failure. */
    void fail(String reason, Throwable cause) {
        if (failed || closed) {
            return;
        }
        failed = true;
        if (cause instanceof HistoryReplacedException e) {
            replaced = e;
        }
        publisher.publishFailure();
        release();
        answers.deliver(() -> {
            // Logging comes last because it may run out of memory.
            LOG.error("{}: {}; this replica has stopped serving", GroupName.of(groupId), reason, cause);
            listener.failed(groupId, reason, cause);
        });
    }

    /** Stops the replica and completes all pending requests. This method is idempotent. */
    public void close() {
        if (!closed) {
            closed = true;
            release();
        }
    }

    private void release() {
        if (leases != null) {
            leases.stop();
        }
        timer.stop();
        members.runProgressWaiters();
        freeze.breakUp("the replica has stopped");
        answers.deliver(shipping::stop);
        proposals.failAll();
        reads.failAll();
        checkpoints.close();
        writes.clear();
    }
}
