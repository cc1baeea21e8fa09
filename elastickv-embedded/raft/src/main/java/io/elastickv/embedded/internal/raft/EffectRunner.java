package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.Effects.FetchSnapshot;
import io.elastickv.embedded.internal.raft.core.model.Effects.LogRead;
import io.elastickv.embedded.internal.raft.core.model.Effects.Outbound;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the I/O that {@link RaftCore} requests, which the code calls effects: log writes, messages and the
 * installation of snapshots. A message that depends on a log write, such as a vote, is held back until the write is
 * durable. Used only on the group's event loop.
 */
final class EffectRunner {
    /** A replica logs under one name, to which logging configurations refer. */
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaGroup.class);

    private final ReplicaGroup group;
    private final RaftCore core;
    private final GroupTransport transport;
    private final LogWrites writes;
    private final EntryReader entries;
    private final Applying applying;
    private final PendingReads reads;
    private final GroupCheckpoints checkpoints;
    private final LogCompaction compaction;
    private final int groupId;
    private final Predicate<Snapshot> givesUpState;
    private boolean recoversMemory;

    EffectRunner(
            ReplicaGroup group,
            RaftCore core,
            GroupLog log,
            GroupTransport transport,
            LogWrites writes,
            EntryReader entries,
            Applying applying,
            PendingReads reads,
            GroupCheckpoints checkpoints,
            LogCompaction compaction) {
        this.group = group;
        this.core = core;
        this.transport = transport;
        this.writes = writes;
        this.entries = entries;
        this.applying = applying;
        this.reads = reads;
        this.checkpoints = checkpoints;
        this.compaction = compaction;
        this.groupId = log.groupId();
        this.givesUpState = snapshot -> core.discardStateFor(snapshot.index());
        this.recoversMemory = log.memoryLost();
    }

    /** Carries out all pending effects, and adds their log writes to the batch. */
    void run(EventLoop.LoopBatch batch) {
        carryOutAll(batch);
        checkpoints.loadIfFetched(givesUpState);
        Incoming incoming = checkpoints.takeIncoming();
        if (incoming != null) {
            // Install a received snapshot only after the call above has queued the Raft core's pending log writes.
            // Installing queues a log record too. The pending writes stem from events before the installation, so
            // they must reach the log first.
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
                LOG.info(
                        "{}: this replica has recovered the unsynced log entries that it may have lost",
                        GroupName.of(groupId));
            }
            writes.addMemoryRecovered(batch);
        }
    }

    private void carryOutAll(EventLoop.LoopBatch batch) {
        while (core.hasEffects() && !group.hasFailed()) {
            carryOut(core.takeEffects(), batch);
        }
    }

    private void carryOut(Effects effects, EventLoop.LoopBatch batch) {
        LeaseKeeper leases = group.leases();
        if (leases != null) {
            leases.publish(effects);
        }
        applying.committed(effects.commitIndex());
        writes.add(effects, applying.commitIndex(), batch);
        if (core.arbitratesPairs()) {
            writes.addCommittedChange(core.configurationIndex(), applying.commitIndex(), batch);
        }
        List<Outbound> messages = effects.messages();
        String refusedPeer = null;
        for (int i = 0; i < messages.size(); i++) {
            Outbound outbound = messages.get(i);
            if (outbound.bulk()) {
                if (outbound.to().equals(refusedPeer)
                        || !transport.sendBulk(outbound.to(), groupId, outbound.message())) {
                    refusedPeer = outbound.to();
                    core.bulkRefused(outbound);
                }
            } else if (!outbound.afterDurable() || !writes.hold(outbound)) {
                transport.send(outbound.to(), groupId, outbound.message());
            }
        }
        if (effects.concernsReads()) {
            effects.readsReady().forEach(reads::ready);
            effects.readsFailed().forEach(read -> reads.failed(read, ReplicaGroup.nodeOf(read.leaderHint())));
            effects.logReads().forEach(this::readForPeer);
        }
        FetchSnapshot fetch = effects.fetchSnapshot();
        if (fetch != null) {
            checkpoints.fetch(fetch);
        }
        if (effects.roleChanged()) {
            group.onRoleChange();
        }
    }

    private void install(Incoming incoming, EventLoop.LoopBatch batch) {
        Snapshot snapshot = incoming.snapshot();
        try (incoming) {
            if (!core.acceptsSnapshot(snapshot.index())) {
                // The fetched snapshot can no longer be installed. For example, the state machine may have advanced
                // past the snapshot during the fetch. Installing the snapshot would then roll the state machine back,
                // which is not allowed.
                core.snapshotFailed();
                return;
            }
            try {
                incoming.install();
            } catch (RuntimeException e) {
                LOG.warn(
                        "{}: the fetched snapshot at index {} cannot be installed and will be fetched again",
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

    /**
     * Reports to the core that the log write described by {@code mark} is durable, and sends the messages that were
     * held back until then.
     */
    void durable(LogWrites.DurabilityMark mark) {
        if (!group.serves()) {
            return;
        }
        if (!writes.complete(mark)) {
            group.fail("log writes completed out of order", new IllegalStateException(GroupName.of(groupId)));
            return;
        }
        group.guarded(() -> mark.tell(core));
        if (group.hasFailed()) {
            return;
        }
        try {
            List<Outbound> held = mark.held();
            for (int i = 0; i < held.size(); i++) {
                Outbound outbound = held.get(i);
                transport.send(outbound.to(), groupId, outbound.message());
            }
        } catch (RuntimeException | Error e) {
            // The exception is not propagated, because other groups had writes in the same batch, and must still be
            // told that their writes are durable.
            group.fail("the replica failed", e);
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
}
