package io.elastickv.embedded.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol.Split;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;

/** Cluster operations and assertions for tests of splits. */
public final class SplitCluster {

    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private SplitCluster() {}

    public static List<EmbeddedNode> nodes(LocalCluster cluster) {
        List<EmbeddedNode> nodes = new ArrayList<>();
        cluster.running().forEach(node -> nodes.add((EmbeddedNode) node));
        return nodes;
    }

    static EmbeddedNode node(LocalCluster cluster, int i) {
        return (EmbeddedNode) cluster.node(i);
    }

    public static EmbeddedNode leader(LocalCluster cluster, int shard) {
        return Awaitility.await("a leader of shard " + shard)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .until(
                        () -> nodes(cluster).stream()
                                .filter(node -> {
                                    ShardHost host = node.hosts().get(shard);
                                    return host != null && host.group().status().role() == Role.LEADER;
                                })
                                .findFirst()
                                .orElse(null),
                        found -> found != null);
    }

    public static long deadline() {
        return System.nanoTime() + 1_000_000_000L;
    }

    /** Reads the slots of a shard from its current leader, and repeats the request until a leader answers. */
    static Ownership owned(LocalCluster cluster, int shard) {
        return Awaitility.await("what shard " + shard + " owns")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .until(
                        () -> {
                            EmbeddedNode leader = leader(cluster, shard);
                            return leader.control().ownership(leader.name(), shard, deadline());
                        },
                        found -> found != null);
    }

    /** Repeats the split request until it succeeds. */
    static void split(LocalCluster cluster, int shard, long epoch, int firstSlot, int child) {
        Awaitility.await("shard " + shard + " is split")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> {
                    EmbeddedNode leader = leader(cluster, shard);
                    Split request = new Split(shard, epoch, epoch + 1, firstSlot, child, epoch + 1);
                    Answer changed = leader.control().split(leader.name(), request, deadline());
                    assertThat(changed == null ? State.LATER : changed.state())
                            .as("%s", changed)
                            .isNotEqualTo(State.REFUSED);
                    return changed != null && changed.isDone();
                });
    }

    /**
     * Waits until every node has a replica of each given shard. Each replica must have joined its Raft group, and must
     * be able to recover without the parent shard from which it was split.
     */
    static void awaitSafe(LocalCluster cluster, int... shards) {
        for (EmbeddedNode node : nodes(cluster)) {
            for (int shard : shards) {
                Awaitility.await("shard " + shard + " on " + node.name())
                        .atMost(PATIENCE)
                        .pollInterval(Duration.ofMillis(10))
                        .untilAsserted(() -> {
                            ShardHost host = node.hosts().get(shard);
                            assertThat(host).isNotNull();
                            assertThat(host.group().status().failed()).isFalse();
                            assertThat(host.group().status().leader()).isNotNull();
                            assertThat(host.group().status().stateLost()).isFalse();
                            assertThat(host.stateMachine().unsafeChildren()).isEmpty();
                            if (host.origin().isSplitOff()) {
                                assertThat(host.checkpoints().isSound()).isTrue();
                            }
                        });
            }
        }
    }

    /** Asserts each counter's value on every replica of the owning shard. */
    static void assertCounts(LocalCluster cluster, Map<String, AtomicLong> counts) {
        for (EmbeddedNode node : nodes(cluster)) {
            Awaitility.await("the counters on " + node.name())
                    .atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(10))
                    .untilAsserted(() -> counts.forEach((key, count) ->
                            assertThat(count(node, key.getBytes(UTF_8))).as(key).isEqualTo(count.get())));
        }
    }

    static long count(EmbeddedNode node, byte[] key) {
        int slot = KeySlot.of(key);
        for (ShardHost host : node.hosts().values()) {
            if (host.group().groupId() < 1 << 30
                    && host.stateMachine().ownership().slots().contains(slot)) {
                QueryResult result = host.stateMachine().queryLocal(new Query.Get(key), 0);
                if (result instanceof QueryResult.Value value && value.value() != null) {
                    return Long.parseLong(new String(value.value().value(), UTF_8));
                }
            }
        }
        return 0;
    }

    /** Returns the counter's value on the leader of the owning shard, or -1 if that shard has no leader. */
    static long countAtOwner(List<EmbeddedNode> nodes, String key) {
        byte[] bytes = key.getBytes(UTF_8);
        ShardHost owner = SplitLoad.owner(nodes, KeySlot.of(bytes));
        if (owner == null) {
            return -1;
        }
        QueryResult result = owner.stateMachine().queryLocal(new Query.Get(bytes), 0);
        return result instanceof QueryResult.Value value && value.value() != null
                ? Long.parseLong(new String(value.value().value(), UTF_8))
                : 0;
    }
}
