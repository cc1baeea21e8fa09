package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RedisLeaseReadsIT {
    @Test
    void aFollowerAnswersReadsItselfAndKeepsTheOrderOfAPipeline() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .customize((i, node) -> node.leaseReads())
                .startAndAwaitReady()) {
            String leader = cluster.node(0).cluster().shards().get(0).leader().orElse("n1");
            ElastickvNode follower = cluster.node((LocalCluster.numberOf(leader) + 1) % 3);
            await().atMost(SharedNode.TIMEOUT).until(NodeInternals.of(follower)::supportsCollections);
            try (RedisAdapter adapter = RedisAdapter.builder(follower)
                            .bind("127.0.0.1", 0)
                            .timeout(SharedNode.TIMEOUT)
                            .start();
                    RawClient client = new RawClient(adapter.address())) {
                assertThat(client.inline("HSET hash field v")).isEqualTo(":1\r\n");
                List<ElastickvNode> others = cluster.running().stream()
                        .filter(node -> !node.equals(follower))
                        .toList();
                others.forEach(node -> node.functions().registerTransaction("elastickv.redis", (tx, keys, argument) -> {
                    throw new IllegalStateException("forwarded");
                }));
                await().atMost(SharedNode.TIMEOUT)
                        .until(() -> client.inline("HGET hash field").equals("$1\r\nv\r\n"));
                await().atMost(SharedNode.TIMEOUT)
                        .until(() -> client.inline("MGET a hash").equals("*2\r\n$-1\r\n$-1\r\n"));

                // An empty result makes the calling node run the commands.
                others.forEach(node ->
                        node.functions().registerTransaction("elastickv.redis", (tx, keys, argument) -> Bytes.empty()));
                for (int i = 0; i < 10; i++) {
                    String value = "$1\r\n" + i + "\r\n";
                    client.send("SET a " + i + "\r\nGET a\r\nGET none\r\nGET hash\r\nGET a\r\n");
                    assertThat(client.reply() + client.reply() + client.reply())
                            .isEqualTo("+OK\r\n" + value + "$-1\r\n");
                    assertThat(client.reply()).startsWith("-WRONGTYPE");
                    assertThat(client.reply()).isEqualTo(value);
                    assertThat(client.inline("MGET a none a")).isEqualTo("*3\r\n" + value + "$-1\r\n" + value);
                }
            }
        }
    }

    @Test
    void aGetUnderALeaseObeysTheStateOfItsConnectionAndIsCounted() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder()
                        .nodes(3)
                        .shards(1)
                        .customize((i, node) -> node.leaseReads())
                        .startAndAwaitReady();
                RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .user("admin", "on >pw ~* &* +@all")
                        .user("app", "on >pw ~a +get")
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            NodeInternals node = NodeInternals.of(cluster.node(0));
            await().atMost(SharedNode.TIMEOUT).until(node::supportsCollections);
            String value = "$1\r\n1\r\n";
            String large = "x".repeat(100_000);
            assertThat(underLease(node, client, "GET a")).startsWith("-NOAUTH");
            client.inline("AUTH admin pw");
            client.command("MSET", "a", "1", "large", large);

            client.inline("CONFIG RESETSTAT");
            assertThat(underLease(node, client, "GET a", "GET a", "GET none", "INFO all"))
                    .startsWith(value + value + "$-1\r\n")
                    .contains("cmdstat_get:calls=3,", "keyspace_hits:2\r", "keyspace_misses:1\r");
            assertThat(underLease(node, client, "GET a", "GET a a")).startsWith(value + "-ERR wrong number");
            assertThat(underLease(node, client, "GET \"\"")).startsWith("-ERR invalid key");
            // These replies exceed the output that the channel accepts at once.
            assertThat(underLease(
                            node, client, Collections.nCopies(30, "GET large").toArray(String[]::new)))
                    .isEqualTo(("$100000\r\n" + large + "\r\n").repeat(30));

            client.inline("MULTI");
            assertThat(underLease(node, client, "GET a", "DISCARD")).isEqualTo("+QUEUED\r\n+OK\r\n");
            client.inline("PING\r\nCLIENT REPLY SKIP");
            assertThat(underLease(node, client, "GET a\r\nPING")).isEqualTo("+PONG\r\n");
            client.inline("SELECT 1");
            assertThat(underLease(node, client, "GET a", "SELECT 0")).isEqualTo("$-1\r\n+OK\r\n");
            client.inline("SUBSCRIBE news");
            assertThat(underLease(node, client, "GET a", "UNSUBSCRIBE")).startsWith("-ERR Can't execute 'get'");
            client.inline("HELLO 3");
            assertThat(underLease(node, client, "GET none", "GET a")).isEqualTo("_\r\n" + value);

            cluster.node(1).store().delete(Bytes.utf8("a"));
            assertThat(underLease(node, client, "GET a", "SET a 1", "GET a")).isEqualTo("_\r\n+OK\r\n" + value);
            client.inline("AUTH app pw");
            assertThat(underLease(node, client, "GET a", "GET large")).startsWith(value + "-NOPERM");
            client.send("GET a\r\n");
            client.end();
            assertThat(client.rest()).isEqualTo(value);
        }
    }

    @Test
    void getsOnANodeWithoutAReplicaEarnAKeyLeaseAndSeeEveryChange() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder()
                        .nodes(1)
                        .shards(1)
                        .customize((i, node) -> node.leaseReads())
                        .startAndAwaitReady();
                ElastickvNode holder =
                        cluster.clientBuilder("holder").leaseReads().start();
                RedisAdapter adapter = RedisAdapter.builder(holder)
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            await().atMost(SharedNode.TIMEOUT).until(NodeInternals.of(holder)::supportsCollections);
            getUntilLocal(holder, client, "$-1\r\n");
            cluster.store(0).put(Bytes.utf8("a"), Bytes.utf8("1"));
            getUntilLocal(holder, client, "$1\r\n1\r\n");

            client.send("GET a\r\nINCR a\r\nGET a\r\n");
            assertThat(client.reply() + client.reply() + client.reply()).isEqualTo("$1\r\n1\r\n:2\r\n$1\r\n2\r\n");
            getUntilLocal(holder, client, "$1\r\n2\r\n");

            client.inline("FLUSHALL");
            getUntilLocal(holder, client, "$-1\r\n");
            client.inline("HSET a field v");
            assertThat(client.inline("GET a")).startsWith("-WRONGTYPE");
        }
    }

    /** Repeats {@code GET a} until a lease has answered several times. Every reply must be the expected one. */
    private static void getUntilLocal(ElastickvNode node, RawClient client, String expected) {
        long enough = node.statistics().leaseReads() + 10;
        await().atMost(SharedNode.TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
            assertThat(client.inline("GET a")).isEqualTo(expected);
            return node.statistics().leaseReads() >= enough;
        });
    }

    /** Waits until the node holds a lease, sends the commands as one pipeline, and returns their replies. */
    private static String underLease(NodeInternals node, RawClient client, String... commands) throws IOException {
        await().atMost(SharedNode.TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
            // Only an ordinary read makes the replica acquire a lease.
            node.directStore().get(Bytes.utf8("a")).join();
            return node.getUnderLease(Bytes.utf8("a")) != null;
        });
        client.send(String.join("\r\n", commands) + "\r\n");
        StringBuilder replies = new StringBuilder();
        for (int i = 0; i < commands.length; i++) {
            replies.append(client.reply());
        }
        return replies.toString();
    }
}
