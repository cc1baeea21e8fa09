package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the recorded commands, and client sessions that span several nodes, on a cluster of three real nodes. */
@Timeout(180)
class RedisOnClusterIT extends RedisCommandsContract {

    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.builder().nodes(3).shards(4).startAndAwaitReady();
        cluster.running()
                .forEach(node -> await().atMost(SharedNode.TIMEOUT).until(NodeInternals.of(node)::supportsCollections));
    }

    @AfterAll
    static void closeCluster() {
        cluster.close();
    }

    @Override
    ElastickvNode node() {
        return cluster.node(1);
    }

    @Test
    void transactionsAtSeveralNodesAreSerializable() throws Exception {
        List<RedisAdapter> adapters = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                adapters.add(RedisAdapter.builder(cluster.node(i))
                        .bind("127.0.0.1", 0)
                        .timeout(TIMEOUT)
                        .start());
            }
            TransactionHistory.check(
                    adapters.stream().map(RedisAdapter::address).toList(), 6, 100);
        } finally {
            adapters.forEach(RedisAdapter::close);
        }
    }

    @Test
    void aReaderNeverSeesHalfOfAWriteAcrossSlots() throws Exception {
        try (RedisAdapter first = start(0);
                RedisAdapter second = start(2);
                RawClient writer = new RawClient(first.address());
                RawClient reader = new RawClient(second.address())) {
            writer.inline("MSET a 0 b 0 c 0 d 0");
            int rounds = 40;
            for (int i = 1; i <= rounds; i++) {
                writer.send(
                        i % 2 == 0
                                ? "MSET a %1$d b %1$d c %1$d d %1$d\r\n".formatted(i)
                                : "MULTI\r\nINCR a\r\nINCR b\r\nINCR c\r\nINCR d\r\nEXEC\r\n");
            }
            await().atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        String reply = reader.inline("MGET a b c d");
                        assertThat(reply).matches("\\*4\r\n(\\$\\d\r\n\\d+\r\n)\\1{3}");
                        return reply.endsWith("\n" + rounds + "\r\n");
                    });
        }
    }

    @Test
    void aTransactionMayHaveARequestAndAReplyThatAreTooLargeForAFunction() throws IOException {
        try (RedisAdapter adapter = start(0);
                RawClient client = new RawClient(adapter.address())) {
            String value = "v".repeat(1 << 20);
            client.command("MSET", "{big}value", value, "{big}count", "0");
            client.send("MULTI\r\nINCR {big}count\r\n" + "GET {big}value\r\n".repeat(17));
            assertThat(exec(client, 19).length()).isGreaterThan(17 << 20);
            client.send("MULTI\r\nINCR {big}count\r\n"
                    + RawClient.array("SET", "{big}value", value).repeat(17));
            assertThat(exec(client, 19)).startsWith("*18\r\n:2\r\n+OK\r\n");
        }
    }

    /** Every shard has one leader, so at least two of the three clients write through another node. */
    @Test
    void theLeaderUsesTheSizeThresholdsOfTheClientsNode() throws IOException {
        try (RedisAdapter first = start(0);
                RedisAdapter second = start(1);
                RedisAdapter third = start(2)) {
            for (RedisAdapter adapter : List.of(first, second, third)) {
                try (RawClient client = new RawClient(adapter.address())) {
                    client.inline("DEL fields");
                    assertThat(client.inline("CONFIG SET hash-max-listpack-entries 2"))
                            .isEqualTo("+OK\r\n");
                    client.inline("HSET fields a 1 b 2");
                    assertThat(client.inline("OBJECT ENCODING fields")).contains("listpack");
                    client.inline("HSET fields c 3");
                    assertThat(client.inline("OBJECT ENCODING fields")).contains("hashtable");
                    client.inline("CONFIG SET hash-max-listpack-entries 512");
                }
            }
        }
    }

    /** Skips the replies to the queued commands, and returns the reply to EXEC. */
    private static String exec(RawClient client, int skipped) throws IOException {
        for (int i = 0; i < skipped; i++) {
            client.reply();
        }
        return client.inline("EXEC");
    }

    private static RedisAdapter start(int node) {
        return RedisAdapter.builder(cluster.node(node))
                .bind("127.0.0.1", 0)
                .timeout(TIMEOUT)
                .start();
    }

    @Test
    void whatOneNodeWritesAllNodesRead() throws IOException {
        List<RedisAdapter> adapters = new ArrayList<>();
        List<RawClient> clients = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                adapters.add(RedisAdapter.builder(cluster.node(i))
                        .bind("127.0.0.1", 0)
                        .timeout(TIMEOUT)
                        .start());
                clients.add(new RawClient(adapters.get(i).address()));
            }
            assertThat(clients.get(0).command("FLUSHALL")).isEqualTo("+OK\r\n");
            for (int i = 0; i < 200; i++) {
                assertThat(clients.get(i % 3).command("SET", "k" + i, "v" + i)).isEqualTo("+OK\r\n");
                assertThat(clients.get((i + 1) % 3).command("GET", "k" + i)).endsWith("\r\nv" + i + "\r\n");
            }
            assertThat(clients.get(2).command("DBSIZE")).isEqualTo(":200\r\n");
            // The state is "fail" while a shard changes its leader.
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(clients.get(0).command("CLUSTER", "INFO"))
                            .contains("cluster_state:ok"));
            assertThat(clients.get(0).command("WAIT", "1", "0")).isEqualTo(":1\r\n");
            clients.get(1).send(RawClient.array("INCR", "n").repeat(1000));
            for (int i = 1; i <= 1000; i++) {
                assertThat(clients.get(1).reply()).isEqualTo(":" + i + "\r\n");
            }
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
            adapters.forEach(RedisAdapter::close);
        }
    }
}
