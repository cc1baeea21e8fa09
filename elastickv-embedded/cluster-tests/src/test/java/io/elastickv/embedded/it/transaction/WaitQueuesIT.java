package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Failures;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.client.call.SlotBatch;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how requests wait at the leader for the keys of transactions. The class runs alone, because a starved leader
 * can lose its wait queue in an election.
 */
@Tag("alone")
@Tag("ci")
final class WaitQueuesIT extends ServicesFixture {

    /**
     * A transaction that has prepared a write of 100 to a key, and that commits when {@code close} is called.
     *
     * <p>The cluster aborts a transaction that blocks other requests without making progress, even if its coordinator
     * still sends heartbeats. Preparing a further slot counts as progress. To stay alive, this transaction therefore
     * keeps preparing an empty write in the slot after the key's slot.
     */
    private final class Prepared implements AutoCloseable {
        private final ScheduledExecutorService progress = Executors.newSingleThreadScheduledExecutor();
        private final TransactionId id;
        private final int slot;

        Prepared(Bytes key) {
            slot = KeySlot.of(key);
            id = new TransactionId(1, key.hashCode(), slot, System.currentTimeMillis() + 600_000);
            TransactionCommand.Part part = new TransactionCommand.Part(
                    slot,
                    SlotBatch.of(Batch.builder().put(key, b("100")).build()).command());
            assertThat(NodeInspection.send(node, new TransactionCommand.PrepareSlots(id, List.of(part))))
                    .isEqualTo(new CommandResult.BatchDone(true, List.of()));
            // The cluster periodically aborts transactions that make no progress. Simulate progress every 50 ms, so
            // that this transaction survives the next check even if the log has just stalled.
            var unused = progress.scheduleWithFixedDelay(this::prepareNextSlot, 0, 50, TimeUnit.MILLISECONDS);
        }

        private void prepareNextSlot() {
            TransactionCommand.Part empty =
                    new TransactionCommand.Part(slot + 1, new Command.AtomicBatch(List.of(), List.of()));
            NodeInspection.send(node, new TransactionCommand.PrepareSlots(id, List.of(empty)));
            NodeInspection.send(node, new TransactionCommand.FinishSlots(id, List.of(slot + 1), false));
        }

        @Override
        public void close() {
            NodeInspection.send(node, new TransactionCommand.FinishSlots(id, List.of(slot), true));
            progress.shutdown();
        }
    }

    @Test
    void blockedWritesAreAppliedInArrivalOrderAfterSeveralAttempts() {
        Bytes key = b("order");
        List<CompletableFuture<Long>> increments = new ArrayList<>();
        try (Prepared unused = new Prepared(key)) {
            for (ElastickvNode through : allNodes()) {
                increments.add(through.store().async().increment(key, 1));
                awaitWaiting(key, increments.size());
            }
            long retries = client.callMetrics().retries();
            await().atMost(PATIENCE).until(() -> client.callMetrics().retries() >= retries + 2);
        }
        assertThat(increments).extracting(CompletableFuture::join).containsExactly(101L, 102L, 103L, 104L);
    }

    @Test
    void aWriteThatTimesOutWhileWaitingIsNotAppliedAndLeavesNothingInTheLog() {
        Bytes key = b("timeout");
        Bytes value = Bytes.copyOf(new byte[1 << 20]);
        long logBytes = node.metrics().logBytes();
        try (Prepared unused = new Prepared(key)) {
            List<CompletableFuture<Long>> puts = Stream.of(client, cluster.node(cluster.awaitLeaderOf(key)))
                    .map(through -> through.store().withTimeout(Duration.ofMillis(1_500)))
                    .map(store -> store.async().put(key, value))
                    .toList();
            assertThat(puts)
                    .allSatisfy(put -> assertThat(Failures.of(put))
                            .isInstanceOf(UnavailableException.class)
                            .hasMessageContaining("locked by a transaction"));
        }
        assertThat(client.store().increment(key, 1)).isEqualTo(101);
        assertThat(node.metrics().logBytes() - logBytes).isLessThan(value.length());
    }

    @Test
    void blockedReadsOfAllNodesWaitAtTheLeaderAndSeeTheCommittedValue() {
        Bytes key = b("read");
        List<CompletableFuture<Bytes>> reads = new ArrayList<>();
        try (Prepared unused = new Prepared(key)) {
            allNodes()
                    .forEach(through -> reads.add(inThread(
                            () -> through.store().get(key).orElseThrow().value())));
            awaitWaiting(key, reads.size());
        }
        assertThat(reads).extracting(CompletableFuture::join).containsOnly(b("100"));
    }

    @Test
    void waitersFollowTheirKeyToANewLeaderAndThroughASplitAndAMerge() {
        Bytes key = b("moving");
        int shard = cluster.shardOf(key);
        List<CompletableFuture<Long>> increments = new ArrayList<>();
        try (Prepared unused = new Prepared(key)) {
            allNodes().forEach(through -> increments.add(through.store().async().increment(key, 1)));
            awaitWaiting(key, increments.size());

            int next = (cluster.awaitLeaderOf(shard) + 1) % cluster.size();
            node.admin().transferLeadership(shard, LocalCluster.nameOf(next), PATIENCE);
            awaitWaiting(key, increments.size());

            if (cluster.isElastic()) {
                Runnable merge = cluster.splitAt(key);
                await().atMost(PATIENCE).until(() -> cluster.shardOf(key) != shard);
                awaitWaiting(key, increments.size());
                merge.run();
            }
        }
        assertThat(increments).extracting(CompletableFuture::join).containsExactlyInAnyOrder(101L, 102L, 103L, 104L);
    }

    /**
     * The transactions do not conflict with each other, so they run concurrently. At every moment, each shard therefore
     * has prepared writes of some transaction.
     */
    @Test
    void clearIsNotStarvedByTransactionsThatOnlyWrite() {
        AtomicBoolean running = new AtomicBoolean(true);
        AtomicLong commits = new AtomicLong();
        List<CompletableFuture<Boolean>> writers = IntStream.range(0, 24)
                .mapToObj(writer -> inThread(() -> {
                    while (running.get()) {
                        cluster.store(writer % 3).transact(tx -> {
                            IntStream.range(0, 8).forEach(i -> tx.put(b("blind " + writer + " " + i), b("value")));
                            return true;
                        });
                        commits.incrementAndGet();
                    }
                    return true;
                }))
                .toList();
        try {
            for (int round = 0; round < 3; round++) {
                long before = commits.get();
                await().atMost(PATIENCE).until(() -> commits.get() > before + 24);
                client.store().put(b("doomed"), b("value"));
                client.store().clear();
                assertThat(client.store().get(b("doomed"))).isEmpty();
            }
        } finally {
            running.set(false);
            writers.forEach(CompletableFuture::join);
        }
    }

    private List<ElastickvNode> allNodes() {
        return Stream.concat(cluster.running().stream(), Stream.of(client)).toList();
    }

    private void awaitWaiting(Bytes key, int requests) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).until(() -> {
            int shard = cluster.shardOf(key);
            LocalShard host = NodeInspection.shards(cluster.node(cluster.awaitLeaderOf(shard)))
                    .get(shard);
            return host != null
                    && CompletableFuture.supplyAsync(host.endpoint()::waitingRequests, host.loop())
                                    .join()
                            == requests;
        });
    }
}
