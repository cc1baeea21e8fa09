package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.ImportMode;
import io.elastickv.api.ImportResult;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.BuiltInEngineOnly;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.client.call.SlotBatch;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds up transactions at a chosen step of their commit, in order to test three things: transaction heartbeats, the
 * resolver that finishes abandoned transactions, and the closing of a node.
 */
final class CommitProtocolIT extends ServicesFixture {
    private final AtomicInteger numbers = new AtomicInteger();

    @AfterEach
    void noIntentOrCommitRecordIsLeft() {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> replicas()
                                .allMatch(shard ->
                                        shard.system().intents.isEmpty() && isFreeOf(shard, ReservedKeys.INTENT))
                        && replicas().allMatch(shard -> isFreeOf(shard, ReservedKeys.COMMIT)));
    }

    @Test
    void aTransactionNeedsOneCommandForEachShardAndPhase() {
        List<Bytes> keys =
                IntStream.range(0, 1_000).mapToObj(i -> b("many" + i)).toList();
        long shards = keys.stream().map(cluster::shardOf).distinct().count();
        transact(client, keys, new AtomicInteger()).join();

        long before = client.callMetrics().operations();
        transact(client, keys, new AtomicInteger()).join();
        // The expected count is two commands per shard. Allow ten times as many, because a slow transaction also sends
        // heartbeats.
        assertThat(client.callMetrics().operations() - before).isLessThan(2 * shards * 10);
        assertThat(client.store().snapshot(keys)).hasSize(1_000);
    }

    @Test
    @BuiltInEngineOnly("holds a commit up in one of two shards")
    void aSlowCommitSurvivesWhileTheTransactionsOfADeadCoordinatorAreResolved() {
        Bytes primary = keyNear(0);
        Bytes prepared = keyNear(16_000);
        TransactionId obstacle = prepare(primary, primary);
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Boolean> slow = transact(client, List.of(primary, prepared), runs);
        awaitKeepingAlive(obstacle, () -> isLocked(prepared));

        Bytes undone = keyNear(16_000);
        Bytes finished = keyNear(16_000);
        Bytes decidedAt = keyNear(0);
        prepare(keyNear(0), undone);
        TransactionId committed = prepare(decidedAt, finished);
        send(new TransactionCommand.CommitSlots(committed, List.of(KeySlot.of(finished)), List.of(put(decidedAt))));
        awaitKeepingAlive(obstacle, () -> !isLocked(undone) && !isLocked(finished));

        assertThat(slow).isNotDone();
        release(obstacle);
        slow.join();
        assertThat(runs).hasValue(1);
        assertThat(node.store().snapshot(List.of(primary, prepared, undone, finished)))
                .containsOnlyKeys(primary, prepared, finished);
    }

    @Test
    @BuiltInEngineOnly("holds a commit up in one of two shards")
    void aLiveCommitThatIsHeldUpInAnotherShardLetsAPutThroughAndIsRetried() {
        Bytes primary = keyNear(0);
        Bytes prepared = keyNear(16_000);
        TransactionId obstacle = prepare(primary, primary);
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Boolean> slow = transact(client, List.of(primary, prepared), runs);
        awaitKeepingAlive(obstacle, () -> isLocked(prepared));

        CompletableFuture<?> put = node.store().async().put(prepared, b("plain"));
        awaitKeepingAlive(obstacle, put::isDone);
        assertThat(put).isCompleted();
        assertThat(slow).isNotDone();

        release(obstacle);
        slow.join();
        assertThat(runs).hasValue(2);
        assertThat(node.store().get(prepared).orElseThrow().value()).isEqualTo(b("value"));
    }

    @Test
    @BuiltInEngineOnly("splits a shard")
    void aCommitIsRegroupedWhenItsShardSplits() {
        Bytes primary = keyNear(0);
        Bytes moved = keyNear(1_000);
        int shard = cluster.shardOf(primary);
        assertThat(cluster.shardOf(moved)).isEqualTo(shard);
        Bytes prepared = keyNear(16_000);
        TransactionId obstacle = prepare(primary, primary);
        List<Bytes> keys = List.of(primary, moved, prepared);
        CompletableFuture<Boolean> commit = transact(client, keys, new AtomicInteger());
        awaitKeepingAlive(obstacle, () -> isLocked(prepared));

        node.admin().splitShard(shard, KeySlot.of(moved), PATIENCE);
        release(obstacle);
        commit.join();
        assertThat(node.store().snapshot(keys)).hasSize(3);
        node.admin().mergeShards(shard, PATIENCE);
    }

    @Test
    @BuiltInEngineOnly("holds a commit up in one of two shards")
    void aNodeThatClosesLeavesNoKeyLocked() {
        Bytes primary = keyNear(0);
        Bytes prepared = keyNear(16_000);
        CompletableFuture<Boolean> commit;
        TransactionId obstacle;
        try (ElastickvNode leaving = cluster.startClient("leaving")) {
            // Read both keys first, so that the new node learns that they are in different shards. The test needs the
            // commit to lock the key "prepared" in its own shard. A node that does not know the shards yet would
            // instead send the whole transaction, as one command, to the shard of the key "primary".
            assertThat(leaving.store().snapshot(List.of(primary, prepared))).isEmpty();
            obstacle = prepare(primary, primary);
            commit = transact(leaving, List.of(primary, prepared), new AtomicInteger());
            awaitKeepingAlive(obstacle, () -> isLocked(prepared));
        }

        assertThat(isLocked(prepared)).isFalse();
        release(obstacle);
        assertThat(commit).failsWithin(PATIENCE);
        assertThat(node.store().snapshot(List.of(primary, prepared))).isEmpty();
    }

    @Test
    void aRestoreAppliesTheIntentsOfCommittedTransactionsEvenIfTheOldExpiryHasPassed(@TempDir Path directory) {
        Bytes primary = keyNear(0);
        Bytes extended = keyNear(16_000);
        Bytes written = keyNear(16_000);
        Bytes lapsed = keyNear(16_000);
        Bytes undone = keyNear(16_000);
        Instant expiry = Instant.now().plusSeconds(4);
        Stream.of(extended, lapsed)
                .forEach(key ->
                        node.store().put(key, b("old"), PutOptions.defaults().expiry(Expiry.at(expiry))));
        TransactionId committed = prepare(primary, List.of(persist(extended), put(written)));
        TransactionId undecided = prepare(keyNear(0), List.of(persist(lapsed), put(undone)));
        List<Integer> slots = List.of(KeySlot.of(extended), KeySlot.of(written));
        send(new TransactionCommand.CommitSlots(committed, slots, List.of(put(primary))));

        Path file = directory.resolve("backup");
        AtomicReference<CompletableFuture<?>> export = new AtomicReference<>();
        awaitKeepingAlive(committed, () -> {
            boolean expired = Instant.now().isAfter(expiry.plusMillis(100));
            send(new TransactionCommand.Heartbeat(slots.get(0), List.of(committed, undecided), List.of()));
            if (expired && export.get() == null) {
                export.set(inThread(() -> node.backups().exportTo(file, PATIENCE)));
            }
            return expired && export.get().isDone();
        });
        BackupInfo exported = (BackupInfo) export.get().join();
        node.store().clear();

        ImportResult result = node.backups().importFrom(file, ImportMode.INTO_EMPTY, PATIENCE);
        assertThat(result.expired()).isZero();
        assertThat(exported.entries()).isEqualTo(result.restored());
        assertThat(result.backup()).isEqualTo(exported);
        assertThat(node.store().snapshot(List.of(primary, extended, written, lapsed, undone)))
                .containsOnlyKeys(primary, extended, written);
    }

    private static Part persist(Bytes key) {
        return new Part(
                KeySlot.of(key),
                SlotBatch.of(Batch.builder().expire(key, Expiry.never()).build())
                        .command());
    }

    private static CompletableFuture<Boolean> transact(ElastickvNode through, List<Bytes> keys, AtomicInteger runs) {
        return inThread(() -> through.store().transact(tx -> {
            runs.incrementAndGet();
            keys.forEach(key -> tx.put(key, b("value")));
            return true;
        }));
    }

    /** Returns an unused key in one of the 300 slots from {@code firstSlot}. */
    private Bytes keyNear(int firstSlot) {
        return Stream.generate(() -> b("key" + numbers.incrementAndGet()))
                .filter(key -> KeySlot.of(key) >= firstSlot && KeySlot.of(key) < firstSlot + 300)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Locks {@code key} by preparing a write in a transaction that no coordinator will finish. When two transactions
     * conflict, the younger one gives way and the older one waits. This transaction gets a start time in the far
     * future, so any real transaction is older and waits for the lock.
     */
    private TransactionId prepare(Bytes primary, Bytes key) {
        return prepare(primary, List.of(put(key)));
    }

    private TransactionId prepare(Bytes primary, List<Part> parts) {
        TransactionId id = new TransactionId(
                Long.MAX_VALUE - numbers.incrementAndGet(),
                0,
                KeySlot.of(primary),
                System.currentTimeMillis() + 600_000);
        assertThat(send(new TransactionCommand.PrepareSlots(id, parts)))
                .isEqualTo(new CommandResult.BatchDone(true, List.of()));
        return id;
    }

    private void awaitKeepingAlive(TransactionId id, BooleanSupplier condition) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(50)).until(() -> {
            send(new TransactionCommand.Heartbeat(id.primarySlot(), List.of(id), List.of()));
            return condition.getAsBoolean();
        });
    }

    private void release(TransactionId id) {
        send(new TransactionCommand.FinishSlots(id, List.of(id.primarySlot()), false));
    }

    private static Part put(Bytes key) {
        return new Part(
                KeySlot.of(key),
                SlotBatch.of(Batch.builder().put(key, b("value")).build()).command());
    }

    private CommandResult send(TransactionCommand command) {
        return NodeInspection.send(node, command);
    }

    private boolean isLocked(Bytes key) {
        ElastickvNode leader = cluster.node(cluster.awaitLeaderOf(key));
        ShardStateMachine shard =
                NodeInspection.shards(leader).get(cluster.shardOf(key)).stateMachine();
        return shard.system().intents.blocker(key.toByteArray(), true, 0) != null;
    }

    private Stream<ShardStateMachine> replicas() {
        return cluster.running().stream()
                .flatMap(member -> NodeInspection.shards(member).values().stream())
                .map(host -> host.stateMachine())
                .filter(shard -> !shard.ownership().slots().isEmpty());
    }

    private static boolean isFreeOf(ShardStateMachine shard, byte kind) {
        SlotRanges slots = shard.ownership().slots();
        return shard.store()
                .keys(slots.first(), slots.last(), ReservedKeys.systemPrefix(kind), 1)
                .isEmpty();
    }
}
