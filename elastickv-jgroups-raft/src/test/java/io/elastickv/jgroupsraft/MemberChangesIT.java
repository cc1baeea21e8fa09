package io.elastickv.jgroupsraft;

import static io.elastickv.jgroupsraft.NamedNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.UnavailableException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class MemberChangesIT {

    private static final Bytes COUNTER = Bytes.utf8("counter");
    private static final Duration BRIEF = Duration.ofMillis(300);

    @TempDir
    Path directory;

    @Test
    void aClusterGrowsFromOneToFiveMembersAndShrinksAgainWithoutAFailedWrite() {
        try (NamedNodes nodes = new NamedNodes(directory, 5)) {
            nodes.found("a");
            String clusterId = nodes.get("a").cluster().clusterId();
            List<ClusterEvent> events = new CopyOnWriteArrayList<>();
            ElastickvNode survivor = nodes.start("e", "a");
            survivor.awaitReady(PATIENCE);
            survivor.cluster().subscribe(events::add);
            AtomicBoolean writing = new AtomicBoolean(true);
            AtomicLong acknowledged = new AtomicLong();
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        while (writing.get()) {
                            assertThat(survivor.store().increment(COUNTER, 1))
                                    .isEqualTo(acknowledged.incrementAndGet());
                        }
                    },
                    task -> new Thread(task, "load").start());
            try {
                for (String name : List.of("b", "c", "d")) {
                    ElastickvNode learner = nodes.start(name, "a");
                    learner.awaitReady(PATIENCE);
                    nodes.awaitContact("e", name); // Otherwise, the event would lack the address.
                    learner.admin().addReplica(0, name, PATIENCE);
                    awaitMoreWrites(acknowledged, load);
                }
                nodes.get("b").admin().addReplica(0, "e", PATIENCE);
                assertThat(nodes.get("b").cluster().shardOfSlot(0).replicas()).containsExactly("a", "b", "c", "d", "e");

                nodes.get("a").admin().removeReplica(0, "a", PATIENCE); // The leader removes itself.
                nodes.stop("a");
                survivor.admin().transferLeadership(0, "b", PATIENCE);
                for (String name : List.of("b", "c", "d")) {
                    survivor.admin().drainNode(name, PATIENCE);
                    nodes.stop(name);
                    awaitMoreWrites(acknowledged, load);
                }
            } finally {
                writing.set(false);
            }
            load.join();

            assertThatThrownBy(() -> survivor.admin().removeReplica(0, "e", PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("only member");
            await().untilAsserted(() -> assertThat(events)
                    .contains(new ClusterEvent.MemberAdded("d", "127.0.0.1:" + nodes.portOf("d")))
                    .filteredOn(ClusterEvent.MemberRemoved.class::isInstance)
                    .extracting("node")
                    .containsExactly("a", "b", "c", "d"));

            nodes.stop("e");
            ElastickvNode restarted = nodes.start("e", "a");
            assertThat(restarted.store().increment(COUNTER, 0)).isEqualTo(acknowledged.get());
            assertThat(restarted.cluster().clusterId()).isEqualTo(clusterId);
            assertThat(restarted.cluster().nodes()).extracting(NodeInfo::name).containsExactly("e");
        }
    }

    private static void awaitMoreWrites(AtomicLong acknowledged, CompletableFuture<Void> load) {
        long before = acknowledged.get();
        await().atMost(PATIENCE).until(() -> acknowledged.get() > before + 5 || load.isDone());
    }

    @Test
    void aStoragelessNodeFollowsTheLeaderAndTheMembers() {
        try (NamedNodes nodes = new NamedNodes(directory, 4)) {
            ElastickvNode client = nodes.startClient("client");
            assertThatThrownBy(() -> client.awaitReady(BRIEF)).hasMessageContaining("no node of a running cluster");
            nodes.found("a", "b", "c");
            assertThat(client.store().increment(COUNTER, 1)).isEqualTo(1);
            assertThat(client.cluster().clusterId())
                    .isEqualTo(nodes.get("a").cluster().clusterId());
            await().atMost(PATIENCE)
                    .until(() -> client.cluster().readiness("client", PATIENCE).isReady());
            await().until(() -> client.cluster().loads(PATIENCE).nodes().size() == 3);
            await().untilAsserted(() -> assertThatThrownBy(() -> client.admin().addReplica(0, "client", BRIEF))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("storage-less"));

            nodes.start("d", "a", "b", "c");
            client.admin().addReplica(0, "d", PATIENCE);
            client.admin().transferLeadership(0, "a", PATIENCE);
            client.admin().drainNode("a", PATIENCE);
            nodes.stop("a");
            assertThat(client.cluster().shardOfSlot(0).replicas()).containsExactly("b", "c", "d");
            assertThat(client.store().increment(COUNTER, 1)).isEqualTo(2);

            nodes.stop("b");
            nodes.stop("c");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> client.awaitReady(BRIEF))
                            .hasMessageContaining("[b, c] are not in the JGroups view"));
        }
    }

    @Test
    void changesThatWouldCostTheMajorityDoNotTakeEffect() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a", "b", "c");
            ElastickvNode a = nodes.get("a");
            a.admin().transferLeadership(0, "a", PATIENCE);
            nodes.stop("c");
            await().until(() -> a.cluster().nodes().get(2).state() == NodeInfo.State.DOWN);

            // The error gives the leader's reason only if the leader has answered within the short timeout.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> a.admin().addReplica(0, "x", BRIEF))
                            .isInstanceOf(UnavailableException.class)
                            .hasMessageContaining("node x is not running"));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThatThrownBy(() -> a.admin().removeReplica(0, "b", BRIEF))
                            .isInstanceOf(UnavailableException.class)
                            .hasMessageContaining("[a, c] would have no majority"));
            assertThatThrownBy(() -> a.admin().addReplica(0, "b", PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("already");
            assertThatThrownBy(() -> a.admin().removeReplica(0, "x", PATIENCE))
                    .isInstanceOf(InvalidRequestException.class);
            assertThat(a.cluster().readiness("b", BRIEF).mayStop()).isFalse();

            a.admin().removeReplica(0, "c", PATIENCE);
            assertThat(a.cluster().shardOfSlot(0).replicas()).containsExactly("a", "b");
            assertThat(a.store().increment(COUNTER, 1)).isEqualTo(1);
        }
    }
}
