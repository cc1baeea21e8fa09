package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.Effects;
import io.elastickv.embedded.internal.raft.core.Effects.FetchSnapshot;
import io.elastickv.embedded.internal.raft.core.Effects.LogRead;
import io.elastickv.embedded.internal.raft.core.Effects.Outbound;
import io.elastickv.embedded.internal.raft.core.HistoryReplacedException;
import io.elastickv.embedded.internal.raft.core.LogEntry;
import io.elastickv.embedded.internal.raft.core.MemberChange;
import io.elastickv.embedded.internal.raft.core.PeerProgress;
import io.elastickv.embedded.internal.raft.core.Proposal;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.RaftMessage;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.raft.core.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of one group: feeds a {@link RaftCore} and carries out its effects. The core decides, this class moves
 * bytes: entries to the log, messages to the transport (those that acknowledge only once the log is durable), committed
 * entries to the state machine, results to the proposers, and the state as a whole to and from the disk.
 *
 * <p>Inside, and to the transport, members go by their {@linkplain MemberId ids}; everywhere else by the names of their
 * nodes.
 *
 * <p>All methods are called on the group's loop, unless thread-safe. An exception in {@link StateMachine#apply} or in
 * the core, or a failed log write, stops the replica for good: it neither votes nor acknowledges any more. A checkpoint
 * that cannot be written or fetched does not: the replica goes on with the state it has.
 */
public final class ReplicaGroup implements EventLoop.Ticker {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaGroup.class);

    private final int groupId;
    private final EventLoop loop;
    private final RaftCore core;
    private final GroupLog log;
    private final GroupTransport transport;
    private final StateMachine stateMachine;
    private final GroupListener listener;
    private final GroupClock clock = new GroupClock();
    private final ProposalFreeze freeze = new ProposalFreeze();
    private final LeaderGap gap = new LeaderGap();
    private final Answers answers;
    private final ProposalQueue proposals;
    private final PendingReads reads;
    private final Applying applying;
    private final GroupCheckpoints checkpoints;
    private final LeaderPreference preference;
    private final Leadership leadership;
    private final LogCompaction compaction;
    private final EntryReader entries;
    private final LogWrites writes;
    private final StatusPublisher publisher;
    private final GroupTimer timer;
    private final ArrayDeque<Runnable> progressWaiters = new ArrayDeque<>(1);
    private @Nullable LongSupplier leaseClock;

    /** Guarded by the loop: whether the group is in the loop's queue of groups to process. */
    boolean dirty;

    private final Map<String, Boolean> reachableNodes = new HashMap<>();
    private Configuration knownConfiguration = Configuration.EMPTY;
    private boolean recoversMemory;
    private boolean wasLeader;
    private boolean failed;
    private boolean closed;
    private volatile @Nullable HistoryReplacedException replaced;

    /**
     * Makes a replica of group {@code groupId}; {@link #start()} lets it take part.
     *
     * @param preferredLeader the node that shall lead the group if it can
     * @param start what the state machine contains and what copies of it there are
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
        this.listener = listener;

        this.answers = new Answers(groupId);
        this.proposals = new ProposalQueue(answers);
        this.reads = new PendingReads(answers);
        this.checkpoints = new GroupCheckpoints(
                groupId,
                loop,
                snapshots,
                answers,
                start.snapshots(),
                start.bytesSinceNewest(),
                () -> loop.markDirty(this));
        this.entries = new EntryReader(this, log);
        this.applying = new Applying(core, stateMachine, proposals, checkpoints, entries, start.appliedTerm());
        this.preference = new LeaderPreference(groupId, MemberId.node(self), preferredLeader, core);
        this.leadership = new Leadership(this, core, preference);
        this.compaction = new LogCompaction(this, core, snapshots, checkpoints);
        this.writes = new LogWrites(this, core.commitIndex());
        this.timer = new GroupTimer(loop, this);

        this.recoversMemory = log.memoryLost();
        this.publisher = new StatusPublisher(groupId, core, applying, checkpoints, listener);
    }

    /**
     * Lets leases decide, if the core's configuration has any.
     *
     * @param nanos the loop's clock, read anew at each call: {@link EventLoop#nowNanos()} may be long past
     */
    public void useLeases(LongSupplier nanos) {
        leaseClock = nanos;
    }

    /** Takes part from now on. */
    public void start() {
        loop.addTicker(this);
        loop.markDirty(this);
    }

    /** See {@link RaftCore#allowQuiescence}. */
    public void allowQuiescence() {
        core.allowQuiescence();
    }

    /** Whether the group is idle, all its replicas have everything, and it is not ticked any more. Thread-safe. */
    public boolean isQuiescent() {
        return timer.isSuspended();
    }

    /** Somebody waits for the group: if its leader is gone, that is to be noticed from now on. */
    public void wake() {
        if (serves() && core.isQuiescent()) {
            guarded(core::wake);
        }
    }

    /** Runs {@code task} when {@link #progress()} is current: at once, unless the group has to be woken for that. */
    public void whenProgressIsCurrent(Runnable task) {
        if (serves() && !core.isProgressCurrent()) {
            progressWaiters.add(task);
            wake();
        } else {
            task.run();
        }
    }

    /** The group's number. */
    public int groupId() {
        return groupId;
    }

    /** The loop that owns the group. */
    public EventLoop loop() {
        return loop;
    }

    /** A consistent picture of the replica, a moment old. Thread-safe. */
    public ReplicaStatus status() {
        return publisher.status();
    }

    /** The term of the last entry in the log here, 0 if there is none. Thread-safe. */
    public long lastTerm() {
        List<TermRun> runs = log.termRuns();
        return runs.isEmpty() ? 0 : runs.get(runs.size() - 1).term();
    }

    /** The last change of the members that is in the log here, committed or not; null if there is none. Thread-safe. */
    public @Nullable Configuration lastConfiguration() {
        List<LogEntry> changes = log.configurationEntries();
        return changes.isEmpty()
                ? null
                : Configuration.decode(changes.get(changes.size() - 1).payload());
    }

    /** Why the replica must not be opened again with the log and the state that it had; null if it may. Thread-safe. */
    public @Nullable HistoryReplacedException replaced() {
        return replaced;
    }

    /** Each other member's progress, by its id, as the leader sees it; empty if this replica does not lead. */
    public List<PeerProgress> progress() {
        return failed || closed ? List.of() : core.progress();
    }

    /** The members as of the newest entry, committed or not; by their ids. */
    public Configuration configuration() {
        return core.configuration();
    }

    /**
     * The monotonic time (ns) for which the local state is known to contain everything acknowledged before it;
     * {@link Long#MIN_VALUE} if there is none.
     */
    public long freshAsOfNanos() {
        return reads.freshAsOfNanos();
    }

    /** The time that this replica stamps on commands as leader, in milliseconds since 1970. */
    public long clockMillis() {
        return clock.millis(loop.wallMillis(), loop.nowNanos());
    }

    /** By how many milliseconds that time is ahead of this node's clock. Thread-safe. */
    public long clockAheadMillis() {
        return clock.aheadMillis();
    }

    // ---- what callers ask

    /** Puts a command up for replication. {@code payload} passes to the group. */
    public void propose(byte[] payload, ProposalCallback callback) {
        if (failed || closed) {
            callback.notProposed(Refusal.FAILED, null);
            return;
        }
        if (log.isStalled() && core.role() == Role.LEADER) {
            guarded(this::handOverToCurrentVoter);
            callback.notProposed(Refusal.OVERLOADED, null);
            return;
        }
        proposals.add(payload, callback);
        loop.markDirty(this);
    }

    /**
     * Takes no more proposals into the log until {@link #thaw}, for at most {@code maxNanos}; they wait. Tells
     * {@code callback} when everything before is applied. Only a leader does so, and for one at a time.
     */
    public void freeze(long maxNanos, FreezeCallback callback) {
        if (failed || closed) {
            callback.broken("the replica serves no more");
            return;
        }
        freeze.begin(core.role() == Role.LEADER, loop.nowNanos(), maxNanos, callback);
        loop.markDirty(this);
    }

    /**
     * Takes proposals again.
     *
     * @param token of the freeze
     * @return whether the group stood still until now, in the same term
     */
    public boolean thaw(long token) {
        boolean lasted = freeze.thaw(token, loop.nowNanos());
        loop.markDirty(this);
        return lasted;
    }

    /** Asks for a linearizable read point. All requests of one iteration share one round. */
    public void read(ReadCallback callback) {
        if (failed || closed) {
            callback.failed(Refusal.FAILED, null);
            return;
        }
        reads.add(callback);
        loop.markDirty(this);
    }

    /** Changes the group's members by one. */
    public void changeMembers(MemberChange change, MembershipCallback callback) {
        if (failed || closed) {
            callback.refused("the replica has failed or is closed");
            return;
        }
        wake();
        Proposal outcome;
        try {
            outcome = core.changeMembers(change);
        } catch (RuntimeException | Error e) {
            callback.refused("the replica has failed");
            fail("the consensus core failed", e);
            return;
        }
        if (outcome instanceof Proposal.Accepted accepted) {
            proposals.accepted(accepted.firstIndex(), accepted.term(), new MembershipOutcome(callback));
        } else {
            callback.refused(MembershipOutcome.refusal(outcome));
        }
        loop.markDirty(this);
    }

    /** Who leads the group, and how to change that. */
    public Leadership leadership() {
        return leadership;
    }

    /** Whether this replica leads the term of the entry at {@code index}: then it proposed it, and since its start. */
    public boolean leadsTermOf(long index) {
        return core.role() == Role.LEADER && core.termAt(index) == core.term();
    }

    /**
     * Makes a durable copy of the state as it is now.
     *
     * @param background writes it; may block
     */
    public void checkpoint(Executor background, CheckpointCallback callback) {
        if (failed || closed) {
            callback.failed(new IllegalStateException(GroupName.of(groupId) + ": the replica has failed or is closed"));
            return;
        }
        if (core.stateLost()) {
            callback.failed(new IllegalStateException(GroupName.of(groupId) + ": the state is lost"));
            return;
        }
        long index = applying.index();
        checkpoints.save(index, applying.term(), core.configurationAt(index), background, callback);
    }

    /**
     * Lets the log go as far as the copies of the state allow.
     *
     * @param pressing whether the log must not grow any more, no matter how far the other replicas are
     */
    public void compact(boolean pressing) {
        if (serves()) {
            compaction.compact(pressing);
        }
    }

    /** Whether the replica takes part: it has neither failed nor been closed. */
    boolean serves() {
        return !failed && !closed;
    }

    // ---- what others say

    /** Takes a message from another replica. */
    public void receive(String fromMember, RaftMessage message) {
        if (failed || closed) {
            return;
        }
        guarded(() -> core.step(fromMember, message));
    }

    /** Takes a hint of the failure detector. */
    public void peerReachable(String node, boolean reachable) {
        if (failed || closed) {
            return;
        }
        reachableNodes.put(node, reachable);
        preference.nodeReachable(node, reachable, loop.nowNanos());
        guarded(() -> {
            for (String member : core.configuration().members()) {
                if (MemberId.node(member).equals(node)) {
                    core.peerReachable(member, reachable);
                }
            }
        });
    }

    @Override
    public void tick(long nowNanos) {
        if (failed || closed) {
            return;
        }
        guarded(() -> {
            core.tick(nowNanos, clock.millis(loop.nowMillis(), nowNanos));
            if (checkpoints.retryDue(nowNanos)) {
                core.snapshotFailed();
            }
            preference.tick(nowNanos);
        });
    }

    /** Lets the core do something; the replica fails if that does. */
    void guarded(Runnable step) {
        try {
            if (core.isQuiescent()) {
                core.tick(loop.nowNanos(), clockMillis()); // its time has stood still
            }
            step.run();
            loop.markDirty(this);
        } catch (RuntimeException | Error e) {
            fail("the consensus core failed", e);
        }
    }

    // ---- what follows from it

    /** Emits what the events of this iteration lead to. */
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
                reads.submit(core, loop.nowNanos());
            }
            carryOutAll(batch);
            Incoming incoming = checkpoints.takeIncoming();
            if (incoming != null) {
                // After all that was decided before it, so that the log's records stand in the same order.
                install(incoming, batch);
                carryOutAll(batch);
            }
            Snapshot base = compaction.takeNewBase();
            if (base != null) {
                writes.addBase(base, batch);
            }
            if (recoversMemory && !core.memoryLost()) {
                recoversMemory = false;
                if (core.role() != Role.LEADER) {
                    LOG.info("{}: has recovered what it may have lost with its memory", GroupName.of(groupId));
                }
                writes.addMemoryRecovered(batch);
            }
            if (applying.some()) {
                loop.markDirty(this);
            }
            clock.observe(stateMachine.logTimeMillis(), loop.nowMillis(), loop.nowNanos());
            reads.serve(applying.index());
            freeze.settle(loop.nowNanos(), core.lastIndex(), applying.index(), core.term());
            hintReachable();
            publisher.publish();
            if (core.isQuiescent() && !freeze.holds(loop.nowNanos()) && preference.isIdle()) {
                timer.suspendUntil(core.nextDeadlineNanos());
            } else {
                timer.resume();
            }
            if (!progressWaiters.isEmpty() && core.isProgressCurrent()) {
                runProgressWaiters();
            }
        } catch (RuntimeException | Error e) {
            fail("the replica failed", e);
        }
    }

    private void runProgressWaiters() {
        while (!progressWaiters.isEmpty()) {
            answers.tell(progressWaiters.remove());
        }
    }

    private void carryOutAll(EventLoop.LoopBatch batch) {
        while (core.hasEffects() && !failed) {
            LongSupplier nanos = leaseClock;
            carryOut(nanos == null ? core.takeEffects() : core.takeEffects(nanos.getAsLong()), batch);
        }
    }

    private void carryOut(Effects effects, EventLoop.LoopBatch batch) {
        applying.committed(effects.commitIndex());
        writes.add(effects, applying.commitIndex(), batch);
        List<Outbound> messages = effects.messages();
        String refusedPeer = null;
        for (int i = 0; i < messages.size(); i++) {
            Outbound outbound = messages.get(i);
            if (outbound.bulk()) {
                if (!outbound.to().equals(refusedPeer)
                        && !transport.sendBulk(outbound.to(), groupId, outbound.message())) {
                    refusedPeer = outbound.to();
                    core.bulkRefused(outbound);
                }
            } else if (!outbound.afterDurable() || !writes.hold(outbound)) {
                transport.send(outbound.to(), groupId, outbound.message());
            }
        }
        if (effects.concernsReads()) {
            effects.readsReady().forEach(reads::ready);
            effects.readsFailed().forEach(read -> reads.failed(read, nodeOf(read.leaderHint())));
            effects.logReads().forEach(this::readForPeer);
        }
        FetchSnapshot fetch = effects.fetchSnapshot();
        if (fetch != null) {
            checkpoints.fetch(fetch);
        }
        if (effects.roleChanged()) {
            onRoleChange();
        }
    }

    private void onRoleChange() {
        boolean leads = core.role() == Role.LEADER;
        if (wasLeader && !leads) {
            proposals.leadershipLost(applying.commitIndex());
        }
        if (!leads || core.term() != publisher.term()) {
            freeze.breakUp("the leadership changed");
        }
        wasLeader = leads;
        publisher.publishLeader();
    }

    private void install(Incoming incoming, EventLoop.LoopBatch batch) {
        Snapshot snapshot = incoming.snapshot();
        try (incoming) {
            if (!core.acceptsSnapshot(snapshot.index())) {
                // The log got further meanwhile: the state must not be taken back.
                core.snapshotFailed();
                return;
            }
            try {
                incoming.install();
            } catch (RuntimeException e) {
                LOG.warn(
                        "{}: the state fetched, as of entry {}, cannot be used",
                        GroupName.of(groupId),
                        snapshot.index(),
                        e);
                checkpoints.retryLater();
                return;
            }
            writes.addInstalled(snapshot, batch);
            core.snapshotInstalled(snapshot.index(), snapshot.term(), incoming.configuration());
            applying.installed(snapshot.index(), snapshot.term());
            checkpoints.installed(snapshot);
        }
    }

    /** The writes of {@code mark} are durable: acknowledgements that waited for them may leave. */
    void durable(LogWrites.DurabilityMark mark) {
        if (failed || closed) {
            return;
        }
        if (!writes.complete(mark)) {
            fail("log writes completed out of order", new IllegalStateException(GroupName.of(groupId)));
            return;
        }
        guarded(() -> mark.tell(core));
        if (failed) {
            return;
        }
        try {
            List<Outbound> held = mark.held();
            for (int i = 0; i < held.size(); i++) {
                Outbound outbound = held.get(i);
                transport.send(outbound.to(), groupId, outbound.message());
            }
        } catch (RuntimeException | Error e) {
            // Not let out: the other groups of the same batch wait for the same news.
            fail("the replica failed", e);
        }
    }

    /** Transfers the leadership to a voter whose log is not stalled, if there is one. */
    private void handOverToCurrentVoter() {
        if (core.transferTarget() != null) {
            return;
        }
        for (PeerProgress peer : core.progress()) {
            if (peer.voter() && peer.reachable() && peer.matchIndex() == core.lastIndex()) {
                core.transferLeadership(peer.peer());
                return;
            }
        }
    }

    private void readForPeer(LogRead read) {
        entries.read(
                read.fromIndex(),
                Long.MAX_VALUE,
                read.maxEntries(),
                read.maxBytes(),
                found -> core.logRead(read.peer(), read.fromIndex(), found));
    }

    /** Tells the core which of new members can be reached, as far as that is known. */
    private void hintReachable() {
        Configuration configuration = core.configuration();
        if (!configuration.equals(knownConfiguration)) {
            knownConfiguration = configuration;
            for (String member : configuration.members()) {
                Boolean reachable = reachableNodes.get(MemberId.node(member));
                if (reachable != null) {
                    core.peerReachable(member, reachable);
                }
            }
        }
    }

    static @Nullable String nodeOf(@Nullable String member) {
        return member == null ? null : MemberId.node(member);
    }

    // ---- the end

    /** Stops the replica for good. */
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
        answers.tell(() -> {
            // Last, as there may be no memory for it.
            LOG.error("{}: {}; this replica serves no more", GroupName.of(groupId), reason, cause);
            listener.failed(groupId, reason, cause);
        });
    }

    /** Stops taking part and answers all that waits. Idempotent. */
    public void close() {
        if (!closed) {
            closed = true;
            release();
        }
    }

    private void release() {
        timer.stop();
        runProgressWaiters();
        freeze.breakUp("the replica serves no more");
        proposals.failAll();
        reads.failAll();
        checkpoints.close();
        writes.clear();
    }
}
