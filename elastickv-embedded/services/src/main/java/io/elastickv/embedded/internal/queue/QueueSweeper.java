package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.shard.AppliedState;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.Directory;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the head and the directory entry of each queue that is empty and unused (ADR 0109). The effect is that of
 * {@code clear()}, so the next enqueue creates the queue again.
 *
 * <p>A queue is unused if no consumer waits for it, and its head has not changed since the previous pass. Versions grow
 * within a shard, so a pass hands only one version to the next pass. Followers make passes too, so that a change of the
 * leader does not postpone the removal.
 *
 * <p>The local replica may be outdated. A removal is safe nevertheless, because the removal requires the version of the
 * head, which every enqueue changes.
 */
public final class QueueSweeper {
    /** The interval at which the node should call {@link #sweep}. */
    public static final long PERIOD_MILLIS = 5 * 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(QueueSweeper.class);

    /** Limits the removals in flight for a shard, which count toward the node's limit for requests. */
    private static final int ENTRIES_PER_STEP = 32;

    private static final byte[] PREFIX = ReservedKeys.systemPrefix(HiddenKeys.DIRECTORY);
    private static final KeyInterval DIRECTORY = KeyInterval.withPrefix(PREFIX);

    /**
     * A local replica.
     *
     * @param loop runs a task on the thread that applies the replica's commands
     */
    public record Shard(ShardStateMachine machine, Executor loop, BooleanSupplier isLeader, LongSupplier clockMillis) {}

    private record EmptyQueue(QueueKeys keys, long headVersion, long directoryVersion) {}

    private final Store store;
    private final Executor readers;

    /** The latest pass by shard ID. */
    private Map<Integer, Pass> passes = Map.of();

    /** @param readers runs the scans, which must not run on an event loop */
    public QueueSweeper(Store store, Executor readers) {
        this.store = store.direct();
        this.readers = readers;
    }

    /** Starts a pass over each replica, and ends the previous passes. Does not block. Not thread-safe. */
    public void sweep(List<Shard> shards) {
        passes.values().forEach(pass -> pass.ended = true);
        Map<Integer, Pass> started = new HashMap<>();
        for (Shard shard : shards) {
            Pass previous = passes.get(shard.machine.shardId());
            Pass pass = new Pass(shard, previous == null ? 0 : previous.newestVersion);
            started.put(shard.machine.shardId(), pass);
            pass.step();
        }
        passes = started;
    }

    /** Reads the directory of one replica in steps, which run one after another. */
    private final class Pass {
        private final Shard shard;

        /** No entry up to this version has changed since the previous pass. */
        private final long unchangedVersion;

        private int slot;
        private KeyInterval unread = DIRECTORY;
        volatile long newestVersion;
        volatile boolean ended;

        Pass(Shard shard, long unchangedVersion) {
            this.shard = shard;
            this.unchangedVersion = unchangedVersion;
        }

        void step() {
            if (ended) {
                return;
            }
            Futures.consume(
                    Futures.guarded(() -> CompletableFuture.supplyAsync(() -> shard.machine.read(this::scan), readers)
                            .thenCompose(this::removeUnlessAwaited)),
                    removed -> step(),
                    failure -> LOG.debug("empty queues could not be removed; the next pass tries again", failure));
        }

        private List<EmptyQueue> scan(AppliedState state) {
            ShardStore entries = state.store;
            List<EmptyQueue> unchanged = new ArrayList<>();
            for (int left = ENTRIES_PER_STEP; left > 0; ) {
                if (state.owned.isEmpty() || slot > state.owned.last()) {
                    ended = true;
                    break;
                }
                int occupied = entries.nextSlot(Math.max(slot, state.owned.first()), PREFIX);
                if (occupied != slot) {
                    moveTo(occupied);
                    continue;
                }
                int wanted = left;
                List<byte[]> keys = entries.read(slot, reader -> reader.keys(unread, false, wanted));
                for (byte[] key : keys) {
                    entries.read(slot, reader -> findEmptyQueue(reader, UnsafeBytes.wrap(key)))
                            .ifPresent(queue -> note(queue, unchanged));
                    unread = DIRECTORY.after(key);
                }
                if (keys.size() < wanted) {
                    moveTo(slot + 1);
                }
                left -= keys.size();
            }
            return unchanged;
        }

        private void moveTo(int nextSlot) {
            slot = nextSlot;
            unread = DIRECTORY;
        }

        private void note(EmptyQueue queue, List<EmptyQueue> unchanged) {
            long version = Math.max(queue.headVersion, queue.directoryVersion);
            newestVersion = Math.max(version, newestVersion);
            if (version <= unchangedVersion) {
                unchanged.add(queue);
            }
        }

        private CompletableFuture<List<BatchResult>> removeUnlessAwaited(List<EmptyQueue> queues) {
            if (queues.isEmpty() || !shard.isLeader.getAsBoolean()) {
                return CompletableFuture.completedFuture(List.of());
            }
            return CompletableFuture.supplyAsync(
                            () -> queues.stream()
                                    .filter(queue -> !isAwaited(queue.keys))
                                    .toList(),
                            shard.loop)
                    .thenComposeAsync(unused -> Futures.all(unused.stream().map(QueueSweeper.this::remove)), readers);
        }

        private boolean isAwaited(QueueKeys keys) {
            return shard.machine
                    .system()
                    .keyWaits
                    .isAwaited(keys.slot, UnsafeBytes.array(keys.head), shard.clockMillis.getAsLong());
        }
    }

    /** Ignores a directory entry without a head, because an import writes the head last. */
    private static Optional<EmptyQueue> findEmptyQueue(SlotReader reader, Bytes directoryKey) {
        if (!HiddenKeys.isHidden(directoryKey) || Directory.kindOf(directoryKey) != Directory.QUEUE) {
            return Optional.empty();
        }
        QueueKeys keys = new QueueKeys(Directory.nameOf(directoryKey));
        EntryInfo head = reader.describe(UnsafeBytes.array(keys.head));
        EntryInfo listed = reader.describe(UnsafeBytes.array(directoryKey));
        return head != null
                        && listed != null
                        && reader.keys(keys.interval(), false, 2).size() == 1
                ? Optional.of(new EmptyQueue(keys, head.version(), listed.version()))
                : Optional.empty();
    }

    /** The version of the directory entry protects an entry that an import has just written. */
    private CompletableFuture<BatchResult> remove(EmptyQueue queue) {
        Bytes directoryKey = queue.keys.directoryEntry();
        return store.async()
                .execute(Batch.builder()
                        .require(queue.keys.head, Condition.versionIs(queue.headVersion))
                        .require(directoryKey, Condition.versionIs(queue.directoryVersion))
                        .delete(queue.keys.head)
                        .delete(directoryKey)
                        .build());
    }
}
