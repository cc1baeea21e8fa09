package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.engine.replica.Proposals.Batch;
import io.elastickv.embedded.internal.raft.Answers;
import io.elastickv.embedded.internal.raft.ApplyGate;
import io.elastickv.embedded.internal.raft.CheckpointedReplica;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GroupCheckpoints;
import io.elastickv.embedded.internal.raft.GroupClock;
import io.elastickv.embedded.internal.raft.PendingReads;
import io.elastickv.embedded.internal.raft.ProposalFreeze;
import io.elastickv.embedded.internal.raft.contract.CheckpointCallback;
import io.elastickv.embedded.internal.raft.contract.FreezeCallback;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Effects.ReadFailed;
import io.elastickv.embedded.internal.raft.core.model.Effects.ReadReady;
import io.elastickv.embedded.internal.raft.core.model.ReadFailure;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogQuota;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replica of an engine's only Raft group. The {@link ConsensusProtocol} decides on its own thread which
 * entries are committed. {@link ProtocolEvents} passes these decisions to the event loop. The event loop runs the state
 * machine, the lock table and the request router.
 *
 * <p>The replica batches its work. All commands from one iteration of the event loop share a log entry, and all reads
 * from one iteration share a ReadIndex request.
 *
 * <p>Each batch of commands carries the Raft term in which the replica accepted it, and Raft refuses the batch if the
 * term has changed. The check is needed because the replica's event loop and Raft run on different threads, so the
 * event loop learns of a leader change late. Until then, the event loop checks commands against its own record of
 * locked keys, which may be outdated under the new leader.
 *
 * <p>The methods must be called on the event loop, unless they are documented as thread-safe. An exception from the
 * state machine stops the replica and the protocol permanently, so that the node neither votes nor acknowledges
 * entries.
 */
public final class HostedReplica implements CheckpointedReplica {

    /** The ID of the engine's only group. */
    public static final int GROUP_ID = 0;

    private static final Logger LOG = LoggerFactory.getLogger(HostedReplica.class);

    private final EventLoop loop;
    private final ShardStateMachine machine;
    private final GroupLog log;
    private final GroupListener listener;
    private final Recovery recovery;
    private final Answers answers = new Answers(GROUP_ID);
    private final GroupClock clock = new GroupClock();
    private final ProposalFreeze freeze = new ProposalFreeze();
    private final PendingReads reads = new PendingReads(answers);
    private final Proposals proposals = new Proposals(answers, MemoryLimits.HERE.uncommittedBytes());
    private final Applier applier;
    private final LogSnapshots snapshots;
    private final GroupCheckpoints checkpoints;
    private final ReplicaCheckpoints checkpointRequests;
    private final PublishedStatus published;
    private final ProtocolEvents events;
    private final EventLoop.Ticker ticker = this::tick;
    private final EventLoop.Ticker step = this::step;

    private volatile @Nullable ConsensusProtocol raft;

    /**
     * A copy of {@link #clockMillis()} that the protocol's thread can read. The event loop updates the copy each time
     * it runs the replica.
     */
    private volatile long lastClockMillis;

    private RaftStatus raftStatus = RaftStatus.INITIAL;
    private boolean stepScheduled;
    private boolean workArrived;
    private boolean stopped;

    /**
     * Creates a replica whose state machine contains the checkpoint that {@code recovery} has loaded.
     *
     * @param scheduleCheckpoint asks the node to write a checkpoint soon
     */
    HostedReplica(
            ReplicaContext context,
            ShardStateMachine machine,
            Recovery recovery,
            ShardCheckpoints files,
            Runnable scheduleCheckpoint) {
        this.loop = context.loop();
        this.machine = machine;
        this.log = context.local().files().group(GROUP_ID);
        this.listener = context.listener();
        this.recovery = recovery;
        SnapshotPoint start = recovery.start();
        this.applier =
                new Applier(machine, new ApplyGate(machine, this::onLoop), proposals, start, machine.appliedIndex());
        this.snapshots = new LogSnapshots(files, machine, applier);
        List<Snapshot> usable = snapshots.stored().stream()
                .filter(stored -> stored.index() >= log.firstIndex() - 1 && stored.index() <= start.index())
                .toList();
        this.checkpoints = new GroupCheckpoints(GROUP_ID, loop, snapshots, answers, usable, 0, this::scheduleStep);
        this.checkpointRequests = new ReplicaCheckpoints(checkpoints, snapshots, applier, scheduleCheckpoint);
        this.published = new PublishedStatus(applier, checkpoints, checkpointRequests::isStateDiscarded, log, listener);
        this.events = new ProtocolEvents(context.engineName(), this, recovery, applier, proposals, checkpointRequests);
    }

    /** Returns the object through which the protocol drives this replica. Thread-safe. */
    ReplicatedState state() {
        return events;
    }

    /** Connects the replica to its protocol. Must be called before the protocol starts. Thread-safe. */
    void start(ConsensusProtocol protocol) {
        raft = protocol;
        onLoop(() -> loop.addTicker(ticker));
    }

    /** Returns the number of committed entries that each follower lacks, if this replica is the leader. */
    Map<String, Long> followerLags() {
        ConsensusProtocol protocol = raft;
        Map<String, Long> lags = new HashMap<>();
        if (protocol != null) {
            long committed = protocol.commitIndex();
            protocol.followers()
                    .forEach(peer -> lags.merge(peer.name(), Math.max(0, committed - peer.matchIndex()), Math::max));
        }
        return lags;
    }

    /** See {@link ReplicatedState#takeRoom}. Thread-safe. */
    boolean takeFollowerRoom(long bytes) {
        return log.takeRoom(bytes, false);
    }

    private ConsensusProtocol raft() {
        return Objects.requireNonNull(raft, "the replica has not been started");
    }

    @Override
    public int groupId() {
        return GROUP_ID;
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    /** Returns the replica's status, whose indexes are those of the protocol's log. Thread-safe. */
    @Override
    public ReplicaStatus status() {
        return published.status();
    }

    /** Returns the number of commands that the replica has applied since the node started. Thread-safe. */
    public long appliedCommands() {
        return applier.appliedCommands();
    }

    /** Returns the number of log entries that contained the {@link #appliedCommands()}. Thread-safe. */
    public long appliedEntries() {
        return applier.appliedBatches();
    }

    @Override
    public boolean serves() {
        return !stopped;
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
    public long freshAsOfNanos() {
        return reads.freshAsOfNanos();
    }

    // ---- requests from callers

    @Override
    public void propose(byte[] payload, ProposalCallback callback) {
        loop().assertInLoop();
        if (stopped) {
            callback.notProposed(Refusal.FAILED, null);
            return;
        }
        if (raftStatus.leading() && !log.takeRoom(payload.length + (long) LogQuota.ENTRY_OVERHEAD_BYTES, true)) {
            callback.notProposed(Refusal.OVERLOADED, null);
            return;
        }
        proposals.add(payload, callback);
        scheduleStep();
    }

    @Override
    public void afterPendingProposals(Runnable task) {
        loop().assertInLoop();
        proposals.afterAll(task);
    }

    @Override
    public void read(ReadCallback callback) {
        loop().assertInLoop();
        if (stopped) {
            callback.failed(Refusal.FAILED, null);
            return;
        }
        reads.add(callback);
        scheduleStep();
    }

    @Override
    public void freeze(long maxNanos, FreezeCallback callback) {
        loop().assertInLoop();
        if (stopped) {
            callback.broken("the replica has stopped");
            return;
        }
        freeze.begin(raftStatus.leading(), loop.nowNanos(), maxNanos, callback);
        scheduleStep();
    }

    @Override
    public boolean thaw(long token) {
        loop().assertInLoop();
        scheduleStep();
        return freeze.thaw(token, loop.nowNanos());
    }

    // ---- checkpoints

    @Override
    public void checkpoint(Executor background, CheckpointCallback callback) {
        if (stopped) {
            callback.failed(stoppedException());
        } else {
            checkpointRequests.write(status().committedConfiguration(), background, callback);
        }
    }

    @Override
    public void keepOnlyNewestCheckpoint(Executor background, CheckpointCallback callback) {
        if (stopped) {
            callback.failed(stoppedException());
        } else {
            checkpoints.keepOnlyNewest(background, callback);
        }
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
        if (stopped) {
            return;
        }
        for (FollowerProgress follower : raft().followers()) {
            if (follower.active() && !follower.needsSnapshot()) {
                snapshots.follows(follower.name());
            }
        }
        long index = checkpointRequests.compactionIndex(pressing);
        if (index >= log.firstIndex()) {
            snapshots.compacted(index);
            raft().compact(index, pressing);
        }
    }

    // ---- events from the protocol

    /** Returns the maximum of the wall-clock time and a recent value of {@link #clockMillis()}. Thread-safe. */
    long recentClockMillis() {
        return Math.max(loop.wallMillis(), lastClockMillis);
    }

    void notProposed(Batch batch) {
        proposals.notProposed(batch, Refusal.NOT_LEADER, raftStatus.leading() ? null : raftStatus.leader());
    }

    void statusChanged(RaftStatus next) {
        RaftStatus previous = raftStatus;
        raftStatus = next;
        published.update(next, raft().commitIndex());
        if (next.leading() != previous.leading() || next.term() != previous.term()) {
            freeze.breakUp("the leadership changed");
            // Refuse the commands that are still waiting to be proposed. They were checked for lock conflicts in the
            // old term. The new term has a new lock table, which knows nothing about these commands.
            proposals.refuseWaiting(Refusal.NOT_LEADER, next.leader());
        }
    }

    /** Handles an event on the event loop, unless the replica has stopped by then. Thread-safe. */
    void onLoop(Runnable event) {
        loop.executeUnlessEnded(() -> handle(event));
    }

    /** Handles an event unless the replica has stopped. An exception stops the replica. */
    void handle(Runnable event) {
        if (stopped) {
            return;
        }
        try {
            event.run();
            scheduleStep();
        } catch (RuntimeException | Error e) {
            fail("the replica failed", e);
        }
    }

    // ---- the work of one loop iteration

    private void tick(long nowNanos) {
        handle(() -> checkpointRequests.tick(nowNanos, raftStatus));
    }

    /** Schedules {@link #step} to run after the tasks of this loop iteration. */
    private void scheduleStep() {
        workArrived = true;
        if (!stepScheduled) {
            stepScheduled = true;
            loop.tickAt(step, loop.nowNanos());
        }
    }

    private void step(long nowNanos) {
        if (stopped) {
            return;
        }
        try {
            applyCommitted(nowNanos);
            workArrived = false;
            submitRequests(nowNanos);
        } catch (RuntimeException | Error e) {
            fail("the replica failed", e);
        }
        stepScheduled = false;
        if (workArrived || (applier.hasWork() && !applier.isWaitingForDisk())) {
            // Continue in the next iteration, so that a backlog cannot starve the loop's other tasks.
            loop.executeUnlessEnded(this::scheduleStep);
        }
    }

    private void applyCommitted(long nowNanos) {
        ConsensusProtocol protocol = raft;
        machine.checkStorage();
        if (applier.hasWork() && !applier.isWaitingForDisk()) {
            checkpoints.applied(applier.step());
            raft().applied(applier.index());
        }
        checkpointRequests.installIfFetched(raftStatus);
        clock.observe(machine.logTimeMillis(), loop.wallMillis(), nowNanos);
        lastClockMillis = clockMillis();
        if (!stopped) {
            published.update(raftStatus, protocol == null ? 0 : protocol.commitIndex());
        }
        recovery.applied(applier.index());
        if (!checkpointRequests.isStateDiscarded()) {
            reads.serve(applier.index());
        }
        if (applier.isWaitingForDisk() && !raftStatus.leading()) {
            reads.redirect(raftStatus.leader());
        }
        // The caller of freeze() has paused new proposals, and is waiting until this leader has applied its whole log.
        // Notify that caller only when no further entries can arrive. For that, the leader must have applied an entry
        // of its own term, and must know the outcome of every batch that it has proposed.
        if (applier.term() == raftStatus.term() && !proposals.hasSubmitted()) {
            freeze.settle(nowNanos, applier.receivedIndex(), applier.index(), raftStatus.term());
        }
    }

    private void submitRequests(long nowNanos) {
        if (!raftStatus.leading()) {
            proposals.refuseWaiting(Refusal.NOT_LEADER, raftStatus.leader());
        } else if (!freeze.holds(nowNanos)) {
            proposals.submit((entry, batch) -> raft().propose(raftStatus.term(), entry, batch));
        }
        reads.submit(this::requestReadIndex, nowNanos);
    }

    private void requestReadIndex(long context) {
        if (raftStatus.leader() == null) {
            readFailed(context);
            return;
        }
        var _ = raft().readIndex()
                .whenComplete((confirmed, failure) -> onLoop(() -> {
                    if (failure == null) {
                        reads.ready(new ReadReady(context, confirmed.index(), confirmed.leaderClockMillis()));
                    } else {
                        readFailed(context);
                    }
                }));
    }

    private void readFailed(long context) {
        reads.failed(new ReadFailed(context, ReadFailure.NO_LEADER, null), raftStatus.leader());
    }

    // ---- stopping

    void fail(String reason, Throwable cause) {
        if (stopped) {
            return;
        }
        published.failed();
        stop();
        answers.deliver(() -> raft().fail(cause));
        answers.deliver(() -> {
            // Logging comes last because it may run out of memory.
            LOG.error("{}; this replica has stopped serving", reason, cause);
            listener.failed(GROUP_ID, reason, cause);
        });
    }

    /** Stops the replica and completes all pending requests. This method is idempotent. */
    void stop() {
        if (stopped) {
            return;
        }
        stopped = true;
        loop.removeTicker(ticker);
        applier.clear();
        recovery.abandonReplay();
        freeze.breakUp("the replica has stopped");
        proposals.failAll();
        reads.failAll();
        checkpointRequests.close(stoppedException());
    }

    static IllegalStateException stoppedException() {
        return new IllegalStateException("the replica has failed or is closed");
    }
}
