package io.elastickv.redis.internal.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.redis.fake.FakeCluster;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TopologyTest {

    private static final String ATTRIBUTE = "redis.address";

    private final FakeCluster cluster = new FakeCluster(3, 6, InstantSource.system());

    @AfterEach
    void close() {
        cluster.close();
    }

    private Topology topology(int node) {
        return Topology.of(cluster.node(node).cluster(), ATTRIBUTE, "127.0.0.1", 7000 + node);
    }

    private void publish(int node, String address) {
        ElastickvNode each = cluster.node(node);
        each.cluster().setAttribute(ATTRIBUTE, address);
    }

    private static ShardInfo shard(int id, int first, int last, String leader, String... replicas) {
        return new ShardInfo(
                id,
                List.of(new SlotRange(first, last)),
                1,
                List.of(replicas),
                Optional.ofNullable(leader),
                id + 1,
                leader == null ? ShardInfo.State.NO_LEADER : ShardInfo.State.SERVING);
    }

    @Test
    void idsAreFortyHexadecimalDigitsAndStable() {
        assertThat(Topology.id("n1")).matches("[0-9a-f]{40}").isEqualTo(Topology.id("n1"));
        assertThat(Topology.id("n1")).isEqualTo("40b3eab63f3f1d4fa48e09559401c5ed4efceaa6");
    }

    @Test
    void everyLeaderIsAMasterOfItsMergedSlots() {
        for (int i = 0; i < 3; i++) {
            publish(i, "127.0.0.1:" + (7000 + i));
        }
        cluster.shards(List.of(
                shard(0, 0, 99, "n1", "n1", "n2", "n3"),
                shard(1, 100, 199, "n1", "n1", "n2", "n3"),
                shard(2, 200, 16383, "n2", "n1", "n2", "n3")));
        Topology topology = topology(0);
        assertThat(topology.nodes()).hasSize(3);
        assertThat(topology.self().slots()).containsExactly(new SlotRange(0, 199));
        assertThat(topology.nodes().get(2).master()).contains(Topology.id("n1"));
        assertThat(topology.complete()).isTrue();
        assertThat(topology.shards()).hasSize(3);
        assertThat(topology.shards().get(0).replicas())
                .extracting(Topology.Node::name)
                .containsExactly("n3");
    }

    /**
     * Tests that no node ID appears as both a master and a replica. Real Redis never reports that combination, and some
     * clients reject it. A node that leads one shard and follows another must therefore use a second ID for its entry
     * as a replica.
     */
    @Test
    void mastersAreReplicasOnlyUnderAnotherId() {
        for (int i = 0; i < 3; i++) {
            publish(i, "127.0.0.1:" + (7000 + i));
        }
        cluster.shards(List.of(shard(0, 0, 99, "n1", "n1", "n2", "n3"), shard(1, 100, 16383, "n2", "n1", "n2", "n3")));
        Topology topology = topology(0);
        assertThat(topology.shards().get(1).replicas()).isEmpty();
        assertThat(topology.followers())
                .extracting(Topology.Node::name, node -> node.master().orElseThrow())
                .containsExactlyInAnyOrder(
                        tuple("n1", Topology.id("n2")), tuple("n2", Topology.id("n1")), tuple("n3", Topology.id("n2")));
        assertThat(Stream.concat(topology.nodes().stream(), topology.followers().stream()))
                .extracting(Topology.Node::id)
                .doesNotHaveDuplicates();
    }

    @Test
    void slotsWithoutAKnownMasterAreOneNodesInTheEyesOfAll() {
        publish(1, "127.0.0.1:7001");
        publish(2, "garbage");
        cluster.shards(List.of(
                shard(0, 0, 99, null, "n1", "n2", "n3"),
                shard(1, 100, 199, "n3", "n1", "n2", "n3"),
                shard(2, 200, 16383, "n2", "n1", "n2", "n3")));
        publish(0, "127.0.0.1:7000");
        for (Topology each : List.of(topology(0), topology(1))) {
            assertThat(each.nodes()).extracting(Topology.Node::name).containsExactly("n1", "n2");
            assertThat(each.nodes().get(0).slots()).containsExactly(new SlotRange(0, 99));
            assertThat(each.nodes().get(1).slots()).containsExactly(new SlotRange(100, 16383));
        }
        Topology topology = topology(0);
        assertThat(topology.complete()).isFalse();
        assertThat(topology.servedSlots()).isEqualTo(16284);
        assertThat(topology.assignedSlots()).isEqualTo(16384);
        assertThat(topology.shards().get(2).master().port()).isEqualTo(7001);
    }

    @Test
    void anIpv6AddressHasNoBrackets() {
        publish(1, "[fd00::5]:7001");
        publish(2, "fd00::6:7002");
        assertThat(topology(0).nodes())
                .extracting(Topology.Node::host)
                .containsExactly("127.0.0.1", "fd00::5", "fd00::6");
    }
}
