package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Snapshot;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.CorruptStoreException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the replicas of a node, and restores each replica from its checkpoints and log. Thread-safe. */
public final class ShardFactory {

    private static final Logger LOG = LoggerFactory.getLogger(ShardFactory.class);

    /**
     * Describes a replica to create.
     *
     * @param origin the slots and members with which the shard's log began
     * @param memberId the replica's id as a member of the group
     * @param initial the members before the first log entry, or {@link Configuration#EMPTY} for a replica that was
     *     added later
     * @param handed the shard's initial state, if the local replica of the parent shard has produced that state in a
     *     split; the new replica takes ownership of the state
     */
    public record Request(
            SplitOrigin origin, String memberId, Configuration initial, SplitOffs.@Nullable Handed handed) {}

    final RestoredReplicas restored;

    private final String self;
    private final NodeLog log;
    private final NodeParts parts;
    private final NodeDirectory directory;
    private final SplitHost splitHost;
    private final LongAdder checkpointBytes = new LongAdder();
    private final LongAdder replayedEntries = new LongAdder();

    ShardFactory(NodeParts parts, SplitHost splitHost) {
        this.self = parts.config().name();
        this.log = parts.log();
        this.directory = parts.directory();
        this.parts = parts;
        this.restored = new RestoredReplicas(parts);
        this.splitHost = splitHost;
    }

    /**
     * Creates several replicas in parallel. Blocks until their states have been read.
     *
     * @throws IllegalStateException if any replica cannot be created; the other replicas are then closed
     */
    List<ShardHost> createAll(List<Request> requests) {
        if (requests.isEmpty()) {
            return List.of();
        }
        long start = System.nanoTime();
        int count = Math.min(requests.size(), Math.max(2, Runtime.getRuntime().availableProcessors()));
        List<ShardHost> made = new ArrayList<>();
        parts.inParallel(count, pool -> {
            List<CompletableFuture<ShardHost>> making = requests.stream()
                    .map(request -> CompletableFuture.supplyAsync(() -> create(request, requests.size()), pool))
                    .toList();
            CompletionException failure = null;
            for (CompletableFuture<ShardHost> one : making) {
                try {
                    made.add(one.join());
                } catch (CompletionException e) {
                    failure = failure == null ? e : failure;
                }
            }
            if (failure != null) {
                made.forEach(ShardHost::close);
                throw failure.getCause() instanceof RuntimeException cause
                        ? cause
                        : new IllegalStateException(failure.getCause());
            }
        });
        LOG.debug(
                "node {}: recovered {} replicas in {} ms: {} MB of checkpoints, {} entries of the log after them",
                self,
                made.size(),
                (System.nanoTime() - start) / 1_000_000,
                String.format("%.1f", checkpointBytes.sum() / 1e6),
                replayedEntries.sum());
        return made;
    }

    /**
     * Deletes the remaining checkpoints of a removed replica.
     *
     * @throws UncheckedIOException if the deletion fails; the next startup tries again
     */
    static void deleteCheckpoints(NodeDirectory directory, int group) {
        try {
            if (!directory.files().exists(directory.checkpoints(group))) {
                return; // Opening the directory would create it.
            }
            CheckpointDirectory.open(directory.files(), directory.checkpoints(group), group)
                    .delete();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the checkpoints in " + directory.checkpoints(group) + " cannot be deleted", e);
        }
    }

    /**
     * Creates a replica.
     *
     * @param replicasHere the number of replicas that share the node's memory
     * @throws IllegalStateException if the replica's state is lost or cannot be read
     */
    ShardHost create(Request request, int replicasHere) {
        return create(request, replicasHere, parts.config().storage().acceptMemoryLoss());
    }

    /**
     * Creates a replica like {@link #create(Request, int)}.
     *
     * @param acceptsLoss whether the operator's acceptance of data loss applies. A replica that replaces a failed one
     *     takes this value from the failed replica, because the acceptance ends when a replica has rejoined its group.
     */
    ShardHost create(Request request, int replicasHere, boolean acceptsLoss) {
        try {
            return recover(request, replicasHere, acceptsLoss);
        } catch (CorruptStoreException e) {
            LOG.warn(
                    "node {}: replaying the log found corrupt data, so the checkpoints are verified: {}",
                    self,
                    e.getMessage());
            // The failed attempt has consumed any state from a split.
            return recover(
                    new Request(request.origin(), request.memberId(), request.initial(), null),
                    replicasHere,
                    acceptsLoss);
        }
    }

    private ShardHost recover(Request request, int replicasHere, boolean acceptsLoss) {
        int group = request.origin().shard();
        SplitOffs.Handed handed = request.handed();
        ShardStateMachine adopted = restored.take(group);
        ShardStateMachine machine =
                adopted != null ? adopted : handed == null ? parts.machine(request.origin()) : handed.child();
        machine.onSplit(splitHost);
        boolean made = false;
        try {
            if (handed != null) {
                // This replica belongs to a shard B that was just split off from a shard A. Before B writes anything,
                // record in the node's log that A's split entry is committed. After a restart, A replays only the
                // entries that are known to be committed. Without the record, the node could find B's writes but not
                // replay the split that gives B its initial data. No wait is needed, because the log keeps the order.
                log.submit(new LogBatch(LogBatch.UNAWAITED)
                        .addCommit(handed.parent().shardId(), machine.appliedIndex()));
            }
            CheckpointDirectory kept =
                    handed != null && handed.live() && log.group(group).isUnwritten()
                            ? CheckpointDirectory.createLazily(directory.files(), directory.checkpoints(group), group)
                            : null;
            ShardRecovery.Recovered recovered;
            if (kept != null) {
                recovered = ShardRecovery.freshChild(group, request.initial(), log, machine);
            } else {
                kept = CheckpointDirectory.open(directory.files(), directory.checkpoints(group), group);
                recovered = adopted != null
                        ? ShardRecovery.adopted(request, log, kept, machine)
                        : ShardRecovery.recover(
                                group, request.memberId(), request.initial(), log, kept, machine, acceptsLoss);
            }
            checkpointBytes.add(recovered.checkpointBytes());
            replayedEntries.add(recovered.replayedEntries());
            ShardCheckpoints own = parts.checkpoints().of(group, machine, kept);
            if (recovered.checkpointBytes() > 0) {
                own.markSound();
                recovered.start().snapshots().stream()
                        .mapToLong(Snapshot::index)
                        .min()
                        .ifPresent(own::deleteUnusableBefore);
            }
            ShardHost host = parts.assemble(request, replicasHere, machine, own, recovered);
            made = true;
            return host;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the checkpoints in " + directory.checkpoints(group) + " cannot be read: " + e.getMessage(), e);
        } finally {
            if (!made) {
                machine.close();
            }
        }
    }

    /**
     * Returns whether the replica has a checkpoint, whether or not that checkpoint is readable.
     *
     * @throws UncheckedIOException if the checkpoint directory cannot be read
     */
    boolean hasCheckpoint(int group) {
        try {
            return !CheckpointDirectory.open(directory.files(), directory.checkpoints(group), group)
                    .manifests()
                    .isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException("the checkpoints in " + directory.checkpoints(group) + " cannot be read", e);
        }
    }
}
