package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.PATIENCE;
import static io.elastickv.embedded.internal.node.SplitCluster.assertCounts;
import static io.elastickv.embedded.internal.node.SplitCluster.deadline;
import static io.elastickv.embedded.internal.node.SplitCluster.leader;
import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static io.elastickv.embedded.internal.node.SplitCluster.owned;
import static io.elastickv.embedded.internal.node.SplitCluster.split;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol.Absorb;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol.Give;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests moving slots from a shard to its left neighbor on real nodes, under load and across crashes. */
final class MergeIT {

    /** Repeats the request until it succeeds. */
    private static void until(String what, Supplier<Answer> step) {
        Awaitility.await(what)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> {
                    Answer changed = step.get();
                    assertThat(changed == null ? State.LATER : changed.state())
                            .as("%s: %s", what, changed)
                            .isNotEqualTo(State.REFUSED);
                    return changed != null && changed.isDone();
                });
    }

    private static void give(LocalCluster cluster, int right, int left, long epoch, int last) {
        give(cluster, right, left, epoch, last, () -> "");
    }

    private static void give(
            LocalCluster cluster, int right, int left, long epoch, int last, Supplier<String> leaderOfLeft) {
        Ownership before = owned(cluster, right);
        int first = before.slots().get(0).first();
        until("slots are given", () -> {
            EmbeddedNode leader = leader(cluster, right);
            Give request = new Give(right, before.epoch(), epoch, first, last, left, leaderOfLeft.get());
            return leader.control().give(leader.name(), request, deadline());
        });
    }

    private static void absorb(LocalCluster cluster, int right, int left) {
        Ownership gave = owned(cluster, right);
        until("slots are taken in", () -> {
            EmbeddedNode from = leader(cluster, right);
            Absorb request = new Absorb(
                    right,
                    left,
                    gave.given().epoch(),
                    gave.given().slots().first(),
                    gave.given().slots().last(),
                    leader(cluster, left).name());
            return from.control().absorb(from.name(), request, deadline());
        });
    }

    private static void drop(LocalCluster cluster, int right, long epoch) {
        until("slots are deleted", () -> {
            EmbeddedNode leader = leader(cluster, right);
            return leader.control().drop(leader.name(), right, epoch, deadline());
        });
    }

    private static void remove(LocalCluster cluster, int shard) {
        for (EmbeddedNode node : nodes(cluster)) {
            until("no replica on " + node.name(), () -> node.control().removeShard(node.name(), shard, deadline()));
            assertThat(node.hosts()).doesNotContainKey(shard);
        }
    }

    private static void crashAll(LocalCluster cluster) {
        for (int i = 0; i < cluster.size(); i++) {
            cluster.crash(i);
        }
        for (int i = 0; i < cluster.size(); i++) {
            cluster.restart(i);
        }
    }

    @Test
    void aShardGoesOverToItsNeighbourPieceByPieceUnderLoad() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(4).shards(2).startAndAwaitReady();
                SplitLoad load = new SplitLoad(() -> nodes(cluster), 6)) {
            load.awaitProgress(300);
            long epoch = 1;
            for (int last : List.of(9000, 12000, 16383)) {
                int first = owned(cluster, 1).slots().get(0).first();
                until("it is measured", () -> {
                    EmbeddedNode leader = leader(cluster, 1);
                    return leader.control().measure(leader.name(), 1, first, deadline());
                });
                give(cluster, 1, 0, ++epoch, last);
                absorb(cluster, 1, 0);
                load.awaitProgress(100);
                drop(cluster, 1, epoch);
                load.awaitProgress(100);
            }
            Ownership taking = owned(cluster, 0);
            assertThat(taking.epoch()).isEqualTo(epoch);
            assertThat(taking.slots()).containsExactly(new SlotRange(0, 16383));
            assertThat(taking.given()).isNull();
            assertThat(owned(cluster, 1).slots()).isEmpty();
            remove(cluster, 1);
            load.awaitProgress(100);
            Map<String, AtomicLong> counts = load.stop();
            assertOwnersCount(cluster, counts);
            crashAll(cluster);
            assertOwnersCount(cluster, counts);
            assertThat(nodes(cluster))
                    .allSatisfy(node -> assertThat(node.hosts()).doesNotContainKey(1));
        }
    }

    @Test
    void allNodesCrashBetweenTheSteps() {
        try (LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady()) {
            SplitLoad load = new SplitLoad(() -> nodes(cluster), 4);
            load.awaitProgress(200);
            split(cluster, 0, 1, 8192, 1);
            load.awaitProgress(200);
            Map<String, AtomicLong> counts = load.stop();
            give(cluster, 1, 0, 3, 11000);
            crashAll(cluster);
            absorb(cluster, 1, 0);
            crashAll(cluster);
            assertOwnersCount(cluster, counts);
            for (EmbeddedNode node : nodes(cluster)) {
                // Wait for checkpoints of both shards, so that the next restart loads the merged entries from a
                // checkpoint instead of replaying the log. Loading must cope with entries whose versions, assigned by
                // their old shard, are higher than the log index of their new shard.
                awaitCheckpoint(node, 0);
                awaitCheckpoint(node, 1);
            }
            crashAll(cluster);
            assertThat(owned(cluster, 1).given()).isNotNull();
            drop(cluster, 1, 3);
            give(cluster, 1, 0, 4, 16383);
            for (EmbeddedNode node : nodes(cluster)) {
                awaitCheckpoint(node, 1);
            }
            crashAll(cluster);
            absorb(cluster, 1, 0);
            drop(cluster, 1, 4);
            crashAll(cluster);
            leader(cluster, 1);
            remove(cluster, 1);
            assertCounts(cluster, counts);
            // The merged shard can be split again.
            split(cluster, 0, 4, 10000, 2);
            assertCounts(cluster, counts);
        }
    }

    /**
     * Tests that a shard which gives up slots in a merge immediately sends their data to the receiving shard. The slots
     * are unavailable until the data arrives, so the shard must not wait for a further request from the merge's
     * coordinator (the placement driver).
     */
    @Test
    void whatIsGivenIsSentAtOnceToWhoTakesItIn() {
        // The slots are sent only once, so the leaders must keep their roles even if the machine stalls.
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(2)
                .electionTimeout(Duration.ofSeconds(5))
                .startAndAwaitReady()) {
            give(cluster, 1, 0, 2, 12000, () -> leader(cluster, 0).name());
            Awaitility.await("the slots are taken in")
                    .atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(5))
                    .untilAsserted(
                            () -> assertThat(owned(cluster, 0).slots()).containsExactly(new SlotRange(0, 12000)));
            absorb(cluster, 1, 0); // A repeated request reports that the step is done.
            drop(cluster, 1, 2);
            assertThat(owned(cluster, 1).slots()).containsExactly(new SlotRange(12001, 16383));
        }
    }

    /** The callers use the store of any node, which finds the current owner automatically. */
    @Test
    void callersGoOnWhileSlotsMove() throws InterruptedException {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(4)
                .shards(2)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady()) {
            AtomicLong done = new AtomicLong();
            AtomicBoolean stop = new AtomicBoolean();
            AtomicReference<Throwable> failure = new AtomicReference<>();
            List<Thread> callers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                int number = i;
                Thread caller = new Thread(() -> {
                    try {
                        for (int n = number; !stop.get(); n += 4) {
                            cluster.store(number).increment(Bytes.utf8("key-" + n % 100), 1);
                            done.incrementAndGet();
                        }
                    } catch (Throwable e) {
                        failure.compareAndSet(null, e);
                    }
                });
                callers.add(caller);
                caller.start();
            }
            awaitMore(done, failure);
            give(cluster, 1, 0, 2, 12000);
            absorb(cluster, 1, 0);
            drop(cluster, 1, 2);
            awaitMore(done, failure);
            give(cluster, 1, 0, 3, 16383);
            absorb(cluster, 1, 0);
            awaitMore(done, failure);
            remove(cluster, 1);
            awaitMore(done, failure);
            stop.set(true);
            for (Thread caller : callers) {
                caller.join();
            }
            assertThat(failure.get()).isNull();
            long sum = 0;
            for (int n = 0; n < 100; n++) {
                sum += cluster.store(1)
                        .get(Bytes.utf8("key-" + n))
                        .map(value -> Long.parseLong(value.value().toUtf8()))
                        .orElse(0L);
            }
            assertThat(sum).isEqualTo(done.get());
        }
    }

    /**
     * Tests that a node which was down during a merge learns from its peers that the absorbed shard no longer exists.
     * That shard has no leader left that could tell the node. The node cannot rely on the leader of the catalog (the
     * cluster's metadata) either. That leader notifies only the members of the shard's Raft group, and a node that is
     * down may have been removed from the group.
     */
    @Test
    void aNodeThatWasAwayLearnsFromTheOthersThatAShardIsGone() {
        try (LocalCluster cluster = LocalCluster.builder().shards(2).startAndAwaitReady()) {
            int away = (cluster.running().indexOf(leader(cluster, 1)) + 1) % cluster.size();
            cluster.crash(away);
            give(cluster, 1, 0, 2, 16383);
            absorb(cluster, 1, 0);
            drop(cluster, 1, 2);
            remove(cluster, 1);
            EmbeddedNode back = (EmbeddedNode) cluster.restart(away);
            Awaitility.await("no replica on " + back.name())
                    .atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> back.hosts().containsKey(0) && !back.hosts().containsKey(1));
        }
    }

    private static void awaitMore(AtomicLong done, AtomicReference<Throwable> failure) {
        long goal = done.get() + 100;
        Awaitility.await("callers get on")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> done.get() >= goal || failure.get() != null);
        assertThat(failure.get()).isNull();
    }

    private static void awaitCheckpoint(EmbeddedNode node, int shard) {
        Awaitility.await("a checkpoint of shard " + shard + " on " + node.name())
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    var status = node.hosts().get(shard).group().status();
                    node.storage().checkpoints().require(shard);
                    return !status.checkpoints().isEmpty()
                            && status.checkpoints().get(0).index() == status.appliedIndex()
                            && status.leader() != null
                            && status.appliedIndex() == status.lastIndex();
                });
    }

    /**
     * Asserts each counter's value on the leader of the owning shard, because not every node has a replica of every
     * shard.
     */
    private static void assertOwnersCount(LocalCluster cluster, Map<String, AtomicLong> counts) {
        Awaitility.await("the counters")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(() ->
                        counts.forEach((key, count) -> assertThat(SplitCluster.countAtOwner(nodes(cluster), key))
                                .as(key)
                                .isEqualTo(count.get())));
    }
}
