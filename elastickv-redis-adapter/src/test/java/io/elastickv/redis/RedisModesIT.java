package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanIterator;
import io.lettuce.core.cluster.RedisClusterClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests what clients learn about the server, with a standalone adapter and a cluster adapter on each of three nodes.
 */
@Timeout(120)
class RedisModesIT {
    private static final List<String> KEYS =
            IntStream.range(0, 500).mapToObj(i -> "key" + i).toList();
    private static final List<RedisAdapter> STANDALONE = new ArrayList<>();
    private static final List<RedisAdapter> CLUSTERED = new ArrayList<>();

    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() throws IOException {
        cluster = LocalCluster.builder().nodes(3).shards(6).startAndAwaitReady();
        for (ElastickvNode node : cluster.running()) {
            await().atMost(SharedNode.TIMEOUT)
                    .until(() -> NodeInternals.of(node).isActive(ClusterFeature.HYPERLOGLOG));
            CLUSTERED.add(start(node, RedisAdapter.Mode.CLUSTER));
            STANDALONE.add(start(node, RedisAdapter.Mode.STANDALONE));
        }
        try (RawClient client = new RawClient(STANDALONE.get(0).address())) {
            assertThat(client.inline("MSET " + String.join(" v ", KEYS) + " v")).isEqualTo("+OK\r\n");
        }
        // Alternating leaders give each node slots that are not adjacent.
        List<ShardInfo> shards = cluster.node(0).cluster().shards();
        for (int i = 0; i < shards.size(); i++) {
            cluster.node(0)
                    .admin()
                    .transferLeadership(shards.get(i).id(), cluster.node(i % 3).name(), SharedNode.TIMEOUT);
        }
    }

    private static RedisAdapter start(ElastickvNode node, RedisAdapter.Mode mode) {
        return RedisAdapter.builder(node)
                .bind("127.0.0.1", 0)
                .mode(mode)
                .timeout(SharedNode.TIMEOUT)
                .start();
    }

    @AfterAll
    static void closeCluster() {
        STANDALONE.forEach(RedisAdapter::close);
        CLUSTERED.forEach(RedisAdapter::close);
        cluster.close();
    }

    @Test
    void aStandaloneAdapterShowsNoSignOfACluster() throws IOException {
        try (RawClient client = new RawClient(STANDALONE.get(1).address())) {
            assertThat(client.inline("INFO")).contains("redis_mode:standalone", "cluster_enabled:0", "role:master");
            assertThat(client.inline("HELLO")).contains("mode\r\n$10\r\nstandalone");
            assertThat(client.inline("CONFIG GET cluster-enabled")).endsWith("\r\nno\r\n");
            assertThat(client.inline("ROLE")).isEqualTo("*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n");
            for (String command : List.of("CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER INFO", "READONLY", "ASKING")) {
                assertThat(client.inline(command))
                        .as(command)
                        .isEqualTo("-ERR This instance has cluster support disabled\r\n");
            }
            assertThat(client.inline("DBSIZE")).isEqualTo(":500\r\n");
            assertThat(client.inline("KEYS *")).startsWith("*500\r\n");
        }
    }

    @Test
    void aClusterClientSeesEachKeyOnce() throws IOException {
        for (RedisAdapter adapter : CLUSTERED) {
            try (RawClient client = new RawClient(adapter.address())) {
                await().atMost(SharedNode.TIMEOUT)
                        .until(() -> client.inline("CLUSTER INFO").contains("cluster_size:3"));
            }
        }
        await().atMost(SharedNode.TIMEOUT)
                .until(() -> cluster.running().stream()
                                .map(node -> node.cluster().shards().stream()
                                        .map(ShardInfo::leader)
                                        .toList())
                                .distinct()
                                .count()
                        == 1);
        try (RedisClusterClient client = RedisClusterClient.create(
                        RedisURI.create("127.0.0.1", CLUSTERED.get(0).address().getPort()));
                var connection = client.connect()) {
            assertThat(connection.sync().dbsize()).isEqualTo(KEYS.size());
            assertThat(connection.sync().keys("*")).containsExactlyInAnyOrderElementsOf(KEYS);
            assertThat(ScanIterator.scan(connection.sync(), ScanArgs.Builder.limit(37)).stream())
                    .containsExactlyInAnyOrderElementsOf(KEYS);
        }
    }

    @Test
    void infoCountsTheLookupsOfThisAdaptersClientsAsRedisDoes() throws IOException {
        try (RawClient client = new RawClient(STANDALONE.get(2).address())) {
            client.inline("SELECT 1");
            client.inline("SET string v");
            client.inline("CONFIG RESETSTAT");
            for (int i = 0; i < 10; i++) {
                client.inline("HSET hash" + i + " field v");
                client.inline("HGET hash" + i + " absent");
                client.inline("LLEN absent" + i);
            }
            for (String command : List.of(
                    "GET string",
                    "GET absent",
                    "MGET string a b",
                    "EXISTS string a",
                    "TTL absent",
                    "MULTI",
                    "GET string",
                    "HLEN hash0",
                    "EXEC")) {
                client.inline(command);
            }
            long limit = cluster.node(2)
                    .statistics()
                    .memory()
                    .orElseThrow()
                    .limitBytes()
                    .orElseThrow();
            assertThat(client.inline("INFO"))
                    .contains("keyspace_hits:15\r\n", "keyspace_misses:15\r\n", "maxmemory:" + limit + "\r\n")
                    .doesNotContain("expired_keys", "expires=", "instantaneous_ops_per_sec");
            assertThat(client.inline("CONFIG GET maxmemory")).endsWith("\r\n" + limit + "\r\n");
        }
    }
}
