package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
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

/** Makes the replicas of a node, each with what its checkpoints and its log remember. Thread-safe. */
public final class ShardFactory {

    private static final Logger LOG = LoggerFactory.getLogger(ShardFactory.class);

    /**
     * A replica to make.
     *
     * @param birth of its shard
     * @param memberId its id as a member of the group
     * @param initial the members before the first entry of its log; {@link Configuration#EMPTY} for one added later
     * @param handed its state as of the split that made it, if a parent here hands it over; passes to the replica
     */
    public record Request(
            ShardBirth birth, String memberId, Configuration initial, SplitOffs.@Nullable Handed handed) {}

    private final String self;
    private final NodeLog log;
    private final ReplicaParts parts;
    private final SplitHost splitHost;
    private final LongAdder checkpointBytes = new LongAdder();
    private final LongAdder replayedEntries = new LongAdder();

    public ShardFactory(String self, NodeLog log, ReplicaParts parts, SplitHost splitHost) {
        this.self = self;
        this.log = log;
        this.parts = parts;
        this.splitHost = splitHost;
    }

    /**
     * Makes the replicas, several at a time. Blocks for as long as it takes to read their states.
     *
     * @throws IllegalStateException if one of them cannot be made; then there is none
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
     * Deletes what is left of the checkpoints of a replica that is not here any more.
     *
     * @throws UncheckedIOException if that does not work; the next start tries again
     */
    void deleteCheckpoints(int group) {
        try {
            if (!parts.files().exists(parts.checkpoints(group))) {
                return; // to open it would make it
            }
            CheckpointDirectory.open(parts.files(), parts.checkpoints(group), group)
                    .delete();
        } catch (IOException e) {
            throw new UncheckedIOException("the checkpoints in " + parts.checkpoints(group) + " cannot be deleted", e);
        }
    }

    /**
     * Makes a replica.
     *
     * @param replicasHere how many share the node's memory
     * @throws IllegalStateException if its state is lost, or cannot be read
     */
    ShardHost create(Request request, int replicasHere) {
        int group = request.birth().shard();
        SplitOffs.Handed handed = request.handed();
        ShardStateMachine machine = handed == null ? parts.machine(request.birth()) : handed.child();
        machine.onSplit(splitHost);
        boolean made = false;
        try {
            if (handed != null) {
                // Before the child's log gets anything: a restart that finds the child then replays as far as its
                // split.
                log.submit(committed(handed));
            }
            CheckpointDirectory kept =
                    handed != null && handed.live() && log.group(group).isUnwritten()
                            ? CheckpointDirectory.yetToBeMade(parts.files(), parts.checkpoints(group), group)
                            : null;
            ShardRecovery.Recovered recovered;
            if (kept != null) {
                recovered = ShardRecovery.newborn(group, request.initial(), log, machine);
            } else {
                kept = CheckpointDirectory.open(parts.files(), parts.checkpoints(group), group);
                recovered = ShardRecovery.recover(
                        group, request.memberId(), request.initial(), log, kept, machine, parts.acceptMemoryLoss());
            }
            checkpointBytes.add(recovered.checkpointBytes());
            replayedEntries.add(recovered.replayedEntries());
            ShardCheckpoints own = parts.checkpoints(group, machine, kept);
            if (recovered.checkpointBytes() > 0) {
                own.hasSoundOne();
            }
            ShardHost host = parts.assemble(request, replicasHere, machine, own, recovered);
            made = true;
            return host;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "the checkpoints in " + parts.checkpoints(group) + " cannot be read: " + e.getMessage(), e);
        } finally {
            if (!made) {
                machine.close();
            }
        }
    }

    private static LogBatch committed(SplitOffs.Handed handed) {
        LogBatch batch = new LogBatch(new LogBatch.Completion() {
            @Override
            public void durable() {
                // The batches after it wait for it.
            }

            @Override
            public void failed(Throwable cause) {
                LOG.debug("the log was not told that a split is committed, nor will it be of anything else", cause);
            }
        });
        return batch.addCommit(handed.parent().shardId(), handed.child().appliedIndex());
    }

    /**
     * Whether there is a checkpoint of a replica, sound or not.
     *
     * @throws UncheckedIOException if its directory cannot be read
     */
    boolean hasCheckpoint(int group) {
        try {
            return !CheckpointDirectory.open(parts.files(), parts.checkpoints(group), group)
                    .manifests()
                    .isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException("the checkpoints in " + parts.checkpoints(group) + " cannot be read", e);
        }
    }
}
