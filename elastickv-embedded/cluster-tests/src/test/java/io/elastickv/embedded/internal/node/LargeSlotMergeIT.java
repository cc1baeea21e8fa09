package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.leader;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol;
import io.elastickv.embedded.internal.shard.PartialCopy;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Merges shard 1 into shard 0 while one slot of shard 1 exceeds the limits of cluster version 2. */
@Tag("ci")
final class LargeSlotMergeIT {

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int MANY_KEYS = 151_000;
    private static final int SLOT = KeySlot.of(key(0));

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    private static Bytes key(int number) {
        return Bytes.utf8("{a}" + number);
    }

    private static LocalCluster.Builder twoShards() {
        return LocalCluster.builder().shards(2).drivesPlacement().requestTimeout(PATIENCE);
    }

    private static void fill(KeyValueStore store, int keys, int valueBytes) {
        Bytes value = Bytes.copyOf(new byte[valueBytes]);
        Map<Bytes, Bytes> batch = new HashMap<>();
        for (int i = 0; i < keys; i++) {
            batch.put(key(i), value);
            if (batch.size() * (valueBytes + 200L) > 1 << 20 || i == keys - 1) {
                store.putAll(batch);
                batch = new HashMap<>();
            }
        }
    }

    private static ShardStateMachine replica(EmbeddedNode node, int shard) {
        return node.hosts().get(shard).stateMachine();
    }

    private static void awaitVersion(ElastickvNode node, int version) {
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> node.admin().upgradeStatus(PATIENCE).activeVersion() == version);
    }

    @Test
    void theSlotServesWritesDuringTheCopyAndSurvivesTheCrashOfTheSender() {
        crashALeaderDuringTheCopy(1);
    }

    @Test
    @Tag("extended")
    @Tag("alone")
    void theSlotServesWritesDuringTheCopyAndSurvivesTheCrashOfTheReceiver() {
        crashALeaderDuringTheCopy(0);
    }

    private void crashALeaderDuringTheCopy(int crashedShard) {
        try (LocalCluster cluster = twoShards().storage(StorageEngine.OFF_HEAP).startAndAwaitReady();
                ElastickvNode client = cluster.startClient("client")) {
            KeyValueStore store = client.store().withTimeout(PATIENCE);
            awaitVersion(client, ClusterVersion.CURRENT);
            // Without this setting, the planner could split a shard in order to spread the load of the busy slot.
            client.admin().setAutomation(Automation.OFF, PATIENCE);
            fill(store, MANY_KEYS, 20);
            CompletableFuture<?> merge =
                    CompletableFuture.runAsync(() -> client.admin().mergeShards(0, PATIENCE), threads);
            CompletableFuture<Integer> writer = CompletableFuture.supplyAsync(
                    () -> {
                        int rounds = 0;
                        while (!merge.isDone() && rounds < MANY_KEYS) {
                            store.delete(key(rounds++));
                            store.increment(key(-1), 1);
                        }
                        return rounds;
                    },
                    threads);

            awaitCopyWhileServing(cluster, merge);
            int crashed = LocalCluster.numberOf(leader(cluster, crashedShard).name());
            cluster.crash(crashed);
            cluster.restart(crashed);
            merge.join();

            int rounds = writer.join();
            assertThat(store.increment(key(-1), 0)).isEqualTo(rounds);
            assertThat(store.get(key(rounds - 1))).isEmpty();
            assertThat(store.get(key(rounds))).isPresent();
            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(nodes(cluster)).allSatisfy(node -> {
                        assertThat(replica(node, 0).ownership().slots().last()).isEqualTo(KeySlot.COUNT - 1);
                        assertThat(replica(node, 0).size()).isEqualTo(MANY_KEYS - rounds + 1);
                    }));
        }
    }

    private static void awaitCopyWhileServing(LocalCluster cluster, CompletableFuture<?> merge) {
        Awaitility.await("several parts of a slot that is still served")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(1))
                .failFast(() -> assertThat(merge).as("the merge").isNotDone())
                // A single follower can lag behind for the whole copy.
                .until(() -> nodes(cluster).stream()
                                .map(node -> replica(node, 0).partialCopy())
                                .anyMatch(copy -> copy != null && copy.parts() > 3)
                        && nodes(cluster).stream()
                                .allMatch(node ->
                                        replica(node, 1).ownership().slots().contains(SLOT)));
    }

    @Test
    void theSlotStaysAvailableWhileTheTargetHasNoKnownLeader() {
        try (LocalCluster cluster = twoShards().nodes(1).startAndAwaitReady()) {
            EmbeddedNode node = leader(cluster, 1);
            awaitVersion(node, ClusterVersion.CURRENT);
            fill(node.store(), 10, 100_000);
            long epoch = replica(node, 1).ownership().epoch();
            var give = new OwnershipProtocol.Give(1, epoch, epoch + 1, KeySlot.COUNT / 2, SLOT, 0, "");

            assertThat(node.control()
                            .give(node.name(), give, SplitCluster.deadline())
                            .text())
                    .contains("no known leader");
            assertThat(node.store().get(key(0))).isPresent();
        }
    }

    @Test
    @Tag("extended")
    void theSlotIsRefusedUntilClusterVersion3IsActive() {
        AtomicInteger version = new AtomicInteger(ClusterVersion.SECOND);
        try (LocalCluster cluster = twoShards()
                .nodes(1)
                .customize((i, builder) -> builder.maxClusterVersion(version.get()))
                .startAndAwaitReady()) {
            fill(cluster.store(0), MANY_KEYS, 1);
            assertThatThrownBy(() -> cluster.node(0).admin().mergeShards(0, PATIENCE))
                    .hasMessageContaining("slot " + SLOT + " is too large to move");
            assertThat(cluster.node(0).cluster().shardOfSlot(SLOT - 1).id()).isZero();

            version.set(ClusterVersion.THIRD);
            cluster.stop(0);
            cluster.restart(0);
            cluster.awaitReady(PATIENCE);
            awaitVersion(cluster.node(0), ClusterVersion.THIRD);
            cluster.node(0).admin().mergeShards(0, PATIENCE);
            assertThat(replica(nodes(cluster).get(0), 0).size()).isEqualTo(MANY_KEYS);
        }
    }

    @Test
    void anUnfinishedCopyIsDiscardedAfterAMinuteWithoutParts() {
        try (LocalCluster cluster = twoShards().nodes(1).startAndAwaitReady()) {
            EmbeddedNode node = leader(cluster, 0);
            sendPart(node, 1, 0);
            Awaitility.await().atMost(PATIENCE).until(() -> replica(node, 0).size() == 1);
            cluster.advanceClocks(Duration.ofMinutes(1));
            Awaitility.await().atMost(PATIENCE).until(() -> replica(node, 0).size() == 0);
            assertThat(replica(node, 0).partialCopy()).isNull();
        }
    }

    @Test
    void aSenderCanReplaceItsOwnCopyWithoutWaiting() {
        try (LocalCluster cluster = twoShards().nodes(1).startAndAwaitReady()) {
            EmbeddedNode node = leader(cluster, 0);
            for (int number = 0; number < 20; number++) {
                sendPart(node, 1, number);
            }
            awaitCopy(node, copy -> copy.parts() == 20);
            // Both attempts belong to the same Raft term, and therefore to the same sender.
            sendPart(node, 2, 0);
            awaitCopy(node, copy -> copy.id().attempt() == 2);
        }
    }

    /**
     * Waits until the node's partial copy of a slot meets the condition. The timeout is less than a minute, because the
     * node discards an unfinished copy after a minute.
     */
    private static void awaitCopy(EmbeddedNode node, Predicate<PartialCopy> expected) {
        Awaitility.await()
                .atMost(SplitCluster.PATIENCE)
                .until(() -> replica(node, 0).partialCopy(), copy -> copy != null && expected.test(copy));
    }

    /** Sends a part with one entry to shard 0, and waits up to a second for the response. */
    private static void sendPart(EmbeddedNode node, long attempt, int number) {
        MergeChunk.Entry entry = new MergeChunk.Entry(key(number).toByteArray(), new StoredValue(new byte[1], 1, 0));
        Command part = new OwnershipCommand.CopyPart(
                new CopyId(1, 2, KeySlot.COUNT / 2, SLOT, attempt),
                number,
                false,
                List.of(),
                List.of(),
                new MergeChunk(0, 0, List.of(entry), List.of()));
        byte[] request = ByteWriter.encode(out -> out.putInt(0).putRaw(CommandCodec.encode(Envelope.of(part))));
        node.control().ask(node.name(), RpcMethods.MERGE_TAKE_IN, request, SplitCluster.deadline());
    }

    @Test
    void theMergeFailsAndTheSlotStaysAvailableIfASecondCopyDoesNotFit() {
        long memoryBytes = 256 << 20;
        int valueBytes = 100_000;
        try (LocalCluster cluster = twoShards()
                .nodes(1)
                .customize((i, builder) -> builder.memoryLimit(memoryBytes))
                .startAndAwaitReady()) {
            awaitVersion(cluster.node(0), ClusterVersion.CURRENT);
            long freeBytes = HeapBudget.maxDataBytes(memoryBytes) - StoredBytes.HEAP.total();
            int keys = (int) (0.65 * freeBytes / valueBytes);
            fill(cluster.store(0), keys, valueBytes);
            assertThatThrownBy(() -> cluster.node(0).admin().mergeShards(0, PATIENCE))
                    .hasMessageContaining("there is not enough free memory");
            assertThat(cluster.node(0).cluster().shardOfSlot(SLOT).id()).isEqualTo(1);
            cluster.store(0).put(key(keys), Bytes.utf8("value"));
            assertThat(cluster.store(0).size()).isEqualTo(keys + 1);
        }
    }
}
