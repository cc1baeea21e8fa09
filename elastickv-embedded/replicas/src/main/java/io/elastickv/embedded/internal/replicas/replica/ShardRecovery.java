package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.FileErrors;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.ApplyGate;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.contract.StartingPoint;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.LogLoss;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.shard.Prefetch;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores a replica's state from disk. Recovery loads the newest readable checkpoint after which the log has no gap.
 * Recovery then replays the later log entries that are known to be committed.
 *
 * <p>If the newest checkpoint is corrupt, recovery can use the previous checkpoint, because the log reaches back that
 * far.
 *
 * <p>If no checkpoint is usable, the replica's state is lost. A replica that is the only member of its group then fails
 * to recover. Any other replica keeps its log and its vote, and fetches a snapshot from the leader.
 *
 * <p>A shard that a split has created (the child) starts from the state that the original shard (the parent) had at the
 * split. The parent is therefore recovered first. See {@link SplitHost}.
 *
 * <p>When a parent shard replays the log entry of a split, the parent recreates the initial state machine of the new
 * (child) shard. The child's recovery starts from that state machine. The child then loads its own checkpoints and
 * replays its own log, like any other shard.
 *
 * <p>Recovery may run on any thread that may block. Different groups may be recovered concurrently.
 */
public final class ShardRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(ShardRecovery.class);
    private static final int READ_ENTRIES = 16_384;
    private static final long READ_BYTES = 4 << 20;
    /** The approximate number of bytes that the log needs for an entry in addition to its payload. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    /**
     * The recovered state from which a replica starts.
     *
     * @param restored the state for the Raft core
     * @param start the state for the {@code ReplicaGroup} that hosts the core
     * @param checkpointBytes the size of the checkpoint that was loaded, or 0 if none was loaded
     * @param replayedEntries the number of log entries that were applied
     */
    public record Recovered(RestoredState restored, StartingPoint start, long checkpointBytes, long replayedEntries) {}

    private final int group;
    private final NodeLog nodeLog;
    private final GroupLog log;
    private final CheckpointDirectory checkpoints;
    private final ShardStateMachine machine;
    /**
     * The index of the split entry in the parent shard's log, if a split produced this shard's state machine. The value
     * is 0 if the state machine started empty.
     */
    private final long splitIndex;

    private final List<String> problems = new ArrayList<>();
    private long applied;
    private long appliedTerm;
    private long replayed;
    private long replayedBytes;

    private ShardRecovery(
            int group, NodeLog nodeLog, CheckpointDirectory checkpoints, ShardStateMachine machine, long splitIndex) {
        this.group = group;
        this.nodeLog = nodeLog;
        this.log = nodeLog.group(group);
        this.checkpoints = checkpoints;
        this.machine = machine;
        this.splitIndex = splitIndex;
    }

    /**
     * Recovers a replica.
     *
     * @param self the replica's id as a member
     * @param initial the members of the group before the first log entry, or {@link Configuration#EMPTY} for a replica
     *     that was added later
     * @param machine a state machine that is empty or was handed over by a split; holds the recovered state on return
     * @param acceptMemoryLoss whether the operator has accepted data loss. If true, the group may continue even though
     *     all its replicas have lost some acknowledged entries; see {@link LogLoss}
     * @throws IllegalStateException if the state is lost and no other replica has it; the message names the file, the
     *     offset and the remedy
     */
    public static Recovered recover(
            int group,
            String self,
            Configuration initial,
            NodeLog log,
            CheckpointDirectory checkpoints,
            ShardStateMachine machine,
            boolean acceptMemoryLoss) {
        return new ShardRecovery(group, log, checkpoints, machine, machine.appliedIndex())
                .run(self, initial, acceptMemoryLoss);
    }

    /** Recovers a replica whose state machine already has the state of its only checkpoint. */
    static Recovered adopted(
            ShardFactory.Request request, NodeLog log, CheckpointDirectory checkpoints, ShardStateMachine machine) {
        return new ShardRecovery(machine.shardId(), log, checkpoints, machine, 0)
                .run(request.memberId(), request.initial(), false);
    }

    /**
     * Returns the starting state of a new replica whose shard was just created by a split. The replica must not have
     * written anything on this node before.
     *
     * <p>This method submits the replica's initial log records without waiting for the disk. Waiting is unnecessary,
     * because the node's log makes the initial records durable before any later write of the replica.
     *
     * @param initial the members of the group before the first log entry
     * @param machine the state machine that the split handed over
     */
    static Recovered freshChild(int group, Configuration initial, NodeLog log, ShardStateMachine machine) {
        long index = machine.appliedIndex();
        HardState vote = initialVote(initial);
        log.submit(new LogBatch(LogBatch.UNAWAITED)
                .addBase(group, index, SplitHost.FIRST_TERM)
                .add(group, vote));
        RestoredState restored = new RestoredState(
                vote,
                index + 1,
                index,
                index,
                index,
                List.of(new TermRun(index, SplitHost.FIRST_TERM)),
                List.of(),
                initial,
                List.of(),
                LogLoss.NONE);
        return new Recovered(restored, new StartingPoint(SplitHost.FIRST_TERM, List.of(), 0), 0, 0);
    }

    /**
     * Deletes a group's data from the log, and keeps only the Raft term and vote.
     *
     * <p>The deleted data may include entries that the replica has acknowledged to a leader. This method therefore
     * marks the replica's log as possibly incomplete for all terms up to {@code upToTerm}.
     */
    static void forget(int group, NodeLog log, long upToTerm) {
        LogWrite all = new LogWrite();
        // Removing the group also removes the group's term and vote. Write the term and vote again in the same atomic
        // batch, so that a crash cannot lose them.
        all.batch.addRemoved(group).add(group, log.group(group).hardState()).addMemoryLost(group, upToTerm);
        submit(group, log, all);
    }

    /**
     * Returns the Raft term and vote with which every replica of a newly split-off shard starts. The vote goes to the
     * first voter in {@code initial}, because the split makes that voter the leader of the first term without an
     * election (ADR 0013).
     */
    private static HardState initialVote(Configuration initial) {
        return new HardState(SplitHost.FIRST_TERM, initial.voters().get(0));
    }

    private Recovered run(String self, Configuration initial, boolean acceptMemoryLoss) {
        problems.addAll(checkpoints.damaged());
        CheckpointManifest loaded = load();
        if (loaded != null) {
            applied = loaded.index();
            appliedTerm = loaded.term();
        } else if (splitIndex > 0 && log.firstIndex() <= splitIndex + 1 && !machine.isStateDiscarded()) {
            applied = splitIndex;
            appliedTerm = SplitHost.FIRST_TERM;
        }
        LogWrite missing = new LogWrite();
        if (applied > 0 && (applied > log.lastIndex() || termAt(applied) != appliedTerm)) {
            // The state machine has applied an entry that is not in the log. This happens if the state came from a
            // snapshot or a split, and the process ended before the log was updated. Reset the log so that it continues
            // after the last applied entry.
            missing.batch.addBase(group, applied, appliedTerm);
        }
        if (splitIndex > 0
                && log.hardState().equals(HardState.INITIAL)
                && !initial.voters().isEmpty()) {
            missing.batch.add(group, initialVote(initial));
        }
        if (!missing.batch.isEmpty()) {
            submit(group, nodeLog, missing);
        }
        Configuration configuration = configuration(loaded, initial);
        List<LogEntry> configurationEntries = log.configurationEntries();
        if (applied == 0 && log.firstIndex() > 1) {
            stateIsLost(self, configuration, configurationEntries, initial);
        } else {
            replay();
        }
        if (log.memoryLost() && acceptMemoryLoss) {
            LOG.warn(
                    "{}: writes that were not synced to disk may be missing after the machine's restart."
                            + " Because acceptMemoryLoss() is set, these writes are accepted as lost, unless"
                            + " another replica has them",
                    GroupName.of(group));
        }
        long firstIndex = log.firstIndex();
        List<Snapshot> kept = checkpoints.manifests().stream()
                .filter(manifest -> manifest.index() >= firstIndex - 1 && manifest.index() <= applied)
                .map(ShardCheckpoints::snapshot)
                .toList();
        RestoredState restored = new RestoredState(
                log.hardState(),
                firstIndex,
                log.lastIndex(),
                Math.max(log.commitIndex(), applied),
                applied,
                log.termRuns(),
                List.of(),
                configuration,
                configurationEntries,
                new LogLoss(log.forgottenUpToTerm(), acceptMemoryLoss));
        long sinceNewest =
                kept.isEmpty() || loaded == null || kept.get(0).index() == loaded.index() ? replayedBytes : 0;
        return new Recovered(
                restored,
                new StartingPoint(appliedTerm, kept, sinceNewest),
                loaded == null ? 0 : loaded.totalBytes(),
                replayed);
    }

    private @Nullable CheckpointManifest load() {
        for (CheckpointManifest manifest : checkpoints.manifests()) {
            if (manifest.index() == splitIndex) {
                continue; // The state machine already has this state.
            }
            if (manifest.index() == machine.appliedIndex()) {
                return manifest; // The checkpoint was written from this state machine.
            }
            if (manifest.index() < log.firstIndex() - 1) {
                problems.add("checkpoint as of entry " + manifest.index() + ": the log begins later, at "
                        + log.firstIndex());
                continue;
            }
            try {
                if (machine.size() > 0) {
                    // Free the state from the split first, because the node may have no memory for two states. That
                    // state is the fallback for a damaged checkpoint, so verify the checkpoint before.
                    machine.verify(checkpoints, manifest);
                    machine.discardState().run();
                }
                machine.install(machine.load(checkpoints, manifest), Runnable::run);
                return manifest;
            } catch (IOException | RuntimeException e) {
                Optional<String> advice = FileErrors.advice(e);
                if (advice.isPresent()) {
                    // The checkpoint is not damaged, but a problem on this machine prevents reading the checkpoint.
                    // Fail the recovery. The replica's state still exists, so the replica must not continue as if the
                    // state were lost.
                    throw new IllegalStateException(
                            GroupName.of(group) + ": a checkpoint cannot be read: " + e.getMessage() + ". "
                                    + advice.get() + ".",
                            e);
                }
                LOG.warn(
                        "{}: the checkpoint as of entry {} cannot be used: {}",
                        GroupName.of(group),
                        manifest.index(),
                        e.getMessage());
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        return null;
    }

    private long termAt(long index) {
        long term = 0;
        for (TermRun run : log.termRuns()) {
            if (run.firstIndex() <= index) {
                term = run.term();
            }
        }
        return term;
    }

    /** Returns the members that the group had just before the oldest entry that is still in the log. */
    private Configuration configuration(@Nullable CheckpointManifest loaded, Configuration initial) {
        long before = log.firstIndex() - 1;
        if (before == 0 || before == splitIndex) {
            return initial;
        }
        List<CheckpointManifest> manifests = checkpoints.manifests();
        for (CheckpointManifest manifest : manifests) {
            if (manifest.index() == before) {
                return knownAt(before, manifests, initial);
            }
        }
        // The group's members at the start of the log are unknown, so use the members from the loaded checkpoint, which
        // is newer. For example, the log may start after entry 100, while the checkpoint covers the entries up to 150.
        // Raft would need the older members only if it rolled the log back to before entry 150. That never happens,
        // because a checkpoint covers only committed entries.
        return loaded == null ? Configuration.EMPTY : knownAt(loaded.index(), manifests, initial);
    }

    /**
     * Returns the group's members as of the checkpoint at {@code index}. If that checkpoint lists no members, this
     * method uses the newest earlier checkpoint that lists members. If no such checkpoint exists, the result is
     * {@code initial}.
     *
     * <p>A checkpoint lists no members if it was fetched from a replica that did not know the members. That replica
     * cannot have applied any membership change, because every change contains the full member list. So the membership
     * has not changed, and the list in an earlier checkpoint is still valid.
     */
    private static Configuration knownAt(long index, List<CheckpointManifest> newestFirst, Configuration initial) {
        for (CheckpointManifest manifest : newestFirst) {
            Configuration configuration = Configuration.decode(manifest.configuration());
            if (manifest.index() <= index && !configuration.equals(Configuration.EMPTY)) {
                return configuration;
            }
        }
        return initial;
    }

    private void stateIsLost(
            String self, Configuration configuration, List<LogEntry> configurationEntries, Configuration initial) {
        Configuration newest = !configurationEntries.isEmpty()
                ? Configuration.decode(configurationEntries
                        .get(configurationEntries.size() - 1)
                        .payload())
                : configuration.members().isEmpty() ? initial : configuration;
        if (newest.members().equals(List.of(self))) {
            throw new IllegalStateException(
                    GroupName.of(group) + ": the replica's state cannot be read, and no other replica has it: "
                            + (problems.isEmpty() ? "there is no checkpoint" : String.join("; ", problems))
                            + ". The log begins at entry " + log.firstIndex()
                            + ", and earlier data is only in the checkpoints. Restore the unreadable files"
                            + " or the whole data directory from a copy. If there is no copy, import a"
                            + " backup into an empty node");
        }
        LOG.warn(
                "{}: the replica's state cannot be read and is fetched from another replica: {}",
                GroupName.of(group),
                problems.isEmpty() ? "there is no checkpoint" : String.join("; ", problems));
    }

    private void replay() {
        long last = Math.min(log.commitIndex(), log.lastIndex());
        while (applied < last) {
            List<LogEntry> entries = log.readNow(applied + 1, last, READ_ENTRIES, READ_BYTES);
            if (entries.isEmpty()) {
                throw new IllegalStateException(
                        GroupName.of(group) + ": the log has no entry " + (applied + 1) + " of " + last);
            }
            for (int i = 0; i < entries.size(); i++) {
                if (i % ApplyGate.READ_AHEAD == 0) {
                    loadData(entries.subList(i, Math.min(entries.size(), i + ApplyGate.READ_AHEAD)));
                }
                LogEntry entry = entries.get(i);
                if (entry.kind() == EntryKind.COMMAND) {
                    awaitWriteBuffers();
                    machine.apply(entry.index(), entry.payload());
                } else {
                    machine.skip(entry.index());
                }
                applied = entry.index();
                appliedTerm = entry.term();
                replayed++;
                replayedBytes += entry.payload().length + ENTRY_OVERHEAD_BYTES;
            }
        }
    }

    private void loadData(List<LogEntry> entries) {
        DiskAccess disk = machine.store().disk();
        if (disk != null) {
            Prefetch.beforeReplaying(
                    machine.state(),
                    disk,
                    entries.stream()
                            .filter(entry -> entry.kind() == EntryKind.COMMAND)
                            .map(LogEntry::payload)
                            .toList());
        }
    }

    private void awaitWriteBuffers() {
        DiskAccess disk = machine.store().disk();
        if (disk != null) {
            disk.whenWritable().join();
        }
    }

    // ---- writing to the log

    static void submit(int group, NodeLog log, LogWrite waiting) {
        log.submit(waiting.batch);
        while (log.isStepped() && !waiting.done.isDone() && log.step()) {
            // In a simulation, the log has no writer thread. Call step() until the batch is written.
        }
        try {
            waiting.done.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IllegalStateException(
                    GroupName.of(group) + ": the log could not be written: " + cause.getMessage(), cause);
        }
    }

    /** Lets the empty logs of restored groups begin after their states, as after a split. Blocks. */
    static void beginAfter(Collection<ShardStateMachine> machines, Configuration initial, NodeLog log) {
        LogWrite bases = new LogWrite();
        for (ShardStateMachine machine : machines) {
            bases.batch
                    .addBase(machine.shardId(), machine.appliedIndex(), SplitHost.FIRST_TERM)
                    .add(machine.shardId(), initialVote(initial));
        }
        submit(Catalog.GROUP, log, bases);
    }
}
