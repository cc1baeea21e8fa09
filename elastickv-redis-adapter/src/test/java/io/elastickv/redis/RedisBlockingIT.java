package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests blocking consumers on a cluster of three nodes. */
@Timeout(300)
class RedisBlockingIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<RedisAdapter> ADAPTERS = new ArrayList<>();
    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.builder().nodes(3).shards(4).startAndAwaitReady();
        for (int i = 0; i < 3; i++) {
            await().atMost(TIMEOUT).until(NodeInternals.of(cluster.node(i))::supportsCollections);
            ADAPTERS.add(startAdapter(i));
        }
    }

    private static RedisAdapter startAdapter(int node) {
        return RedisAdapter.builder(cluster.node(node))
                .bind("127.0.0.1", 0)
                .timeout(TIMEOUT)
                .start();
    }

    @AfterAll
    static void closeCluster() {
        ADAPTERS.forEach(RedisAdapter::close);
        cluster.close();
    }

    @Test
    void competingConsumersReceiveEachElementOnce() throws Exception {
        int elements = Integer.getInteger("elastickv.elements", 300);
        List<String> commands = List.of("BRPOP q0 q1 q2 q3 0", "BLPOP q3 q2 q1 q0 0.002", "BLMPOP 0 2 q0 q1 LEFT");
        Queue<String> received = new ConcurrentLinkedQueue<>();
        List<String> sent = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RawClient producer = new RawClient(ADAPTERS.get(0).address())) {
            List<Future<?>> consumers = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                RedisAdapter adapter = ADAPTERS.get(i % 3);
                String command = commands.get(i / 3);
                consumers.add(threads.submit(() -> consume(adapter, command, received)));
            }
            for (int i = 0; i < elements; i += 3) {
                sent.addAll(List.of("job" + i, "job" + (i + 1), "job" + (i + 2)));
                assertThat(producer.inline("LPUSH q" + i % 4 + " " + String.join(" ", sent.subList(i, i + 3))))
                        .startsWith(":");
            }
            await().atMost(TIMEOUT).until(() -> received.size() >= sent.size());
            // All consumers listen to q1, and each consumer ends after one stop element.
            producer.inline("LPUSH q1" + " stop".repeat(consumers.size()));
            for (Future<?> consumer : consumers) {
                consumer.get();
            }

            assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
            assertThat(producer.inline("EXISTS q0 q1 q2 q3")).isEqualTo(":0\r\n");
        } finally {
            threads.shutdownNow();
        }
    }

    private static boolean consume(RedisAdapter adapter, String command, Queue<String> received) throws Exception {
        try (RawClient client = new RawClient(adapter.address())) {
            while (true) {
                String reply = client.inline(command);
                assertThat(reply).startsWith("*");
                if (reply.contains("stop")) {
                    return true;
                }
                reply.lines().filter(line -> line.startsWith("job")).forEach(received::add);
            }
        }
    }

    @Test
    void aWaitSurvivesAChangeOfLeader() throws Exception {
        int shard = cluster.shardOf(Bytes.utf8("moving"));
        int leader = cluster.awaitLeaderOf(shard);
        RedisAdapter adapter = ADAPTERS.get((leader + 1) % 3);
        try (RawClient consumer = new RawClient(adapter.address());
                RawClient producer = new RawClient(adapter.address())) {
            consumer.send("BZPOPMIN moving 0\r\n");
            RedisBlockingTest.awaitBlocked(producer, 1);

            cluster.transferLeadership(shard, (leader + 2) % 3);
            producer.inline("ZADD moving 1 x");

            assertThat(consumer.reply()).isEqualTo(RawClient.array("moving", "x", "1"));
        }
    }

    @Test
    void aBlockedClientThatSendsTooMuchIsDisconnected() throws Exception {
        try (RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .timeout(TIMEOUT)
                        .maxUnreadBytes(1 << 20)
                        .start();
                RawClient consumer = new RawClient(adapter.address());
                RawClient observer = new RawClient(adapter.address())) {
            consumer.send("BLPOP flooded 0\r\n");
            RedisBlockingTest.awaitBlocked(observer, 1);

            // The adapter closes the connection only after it has read the last of these bytes.
            consumer.send("\n".repeat((1 << 20) + 1));

            assertThat(consumer.rest()).isEmpty();
            RedisBlockingTest.awaitBlocked(observer, 0);
        }
    }

    @Test
    void closingAnAdapterDisconnectsItsBlockedClients() throws Exception {
        RedisAdapter adapter = startAdapter(0);
        try (RawClient consumer = new RawClient(adapter.address());
                RawClient observer = new RawClient(adapter.address());
                RawClient producer = new RawClient(ADAPTERS.get(0).address())) {
            consumer.send("BLPOP closing 0\r\n");
            RedisBlockingTest.awaitBlocked(observer, 1);

            adapter.close();

            assertThat(consumer.rest()).isEmpty();
            producer.inline("RPUSH closing x");
            assertThat(producer.inline("BLPOP closing 0")).isEqualTo(RawClient.array("closing", "x"));
        } finally {
            adapter.close();
        }
    }
}
