package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Topic;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/** Tests messages between Redis clients and Java code on three nodes. The last test kills a node. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RedisPubSubOnClusterIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<RedisAdapter> ADAPTERS = new ArrayList<>();
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(3).shards(2).drivesPlacement().startAndAwaitReady();
        for (int i = 0; i < 3; i++) {
            await().atMost(TIMEOUT).until(NodeInternals.of(cluster.node(i))::supportsCollections);
            ADAPTERS.add(RedisAdapter.builder(cluster.node(i))
                    .bind("127.0.0.1", 0)
                    .timeout(TIMEOUT)
                    .start());
        }
    }

    @AfterAll
    static void stop() {
        ADAPTERS.forEach(RedisAdapter::close);
        cluster.close();
    }

    private static RawClient connect(int node) throws IOException {
        return new RawClient(ADAPTERS.get(node % 3).address());
    }

    private static void awaitReply(RawClient client, String command, String end) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(client.inline(command)).endsWith(end + "\r\n"));
    }

    @Test
    @Order(1)
    void notificationsHoldForAllNodesAndEachExpiryIsReportedOnce() throws IOException {
        try (RawClient first = connect(0);
                RawClient second = connect(1);
                RawClient subscriber = connect(2)) {
            assertThat(first.inline("CONFIG SET notify-keyspace-events Egx")).isEqualTo("+OK\r\n");
            awaitReply(second, "CONFIG GET notify-keyspace-events", "gxE");
            awaitReply(subscriber, "CONFIG GET notify-keyspace-events", "gxE");
            subscriber.inline("PSUBSCRIBE __keyevent@*");
            for (String database : List.of("0", "5")) {
                String channel = "__keyevent@" + database + "__:";
                second.inline("SELECT " + database);
                second.inline("SET session v PX 500");
                for (String event : List.of("expire", "expired")) {
                    assertThat(subscriber.reply())
                            .isEqualTo(RawClient.array("pmessage", "__keyevent@*", channel + event, "session"));
                }
                second.inline("SET session v");
                second.inline("DEL session");
                assertThat(subscriber.reply())
                        .isEqualTo(RawClient.array("pmessage", "__keyevent@*", channel + "del", "session"));
            }
        }
    }

    @Test
    @Order(2)
    void allSubscribersSeeOneOrderAcrossASplitAndAKilledLeader() throws Exception {
        Bytes name = Bytes.utf8("orders");
        int leader = cluster.awaitLeaderOf(name);
        List<String> received = new CopyOnWriteArrayList<>();
        Topic<String> topic = cluster.node((leader + 1) % 3).topic("orders", Codecs.utf8());
        topic.subscribe(received::add, failure -> received.add("error"), () -> received.add("gap"));
        try (RawClient doomed = connect(leader);
                RawClient subscriber = connect(leader + 2);
                RawClient publisher = connect(leader + 1)) {
            doomed.inline("SUBSCRIBE orders");
            subscriber.inline("SUBSCRIBE orders");
            awaitReply(publisher, "PUBSUB NUMSUB orders", ":3");
            List<CompletableFuture<?>> published = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                publisher.send("PUBLISH orders redis-" + i + "\r\n");
                published.add(topic.publishAsync("java-" + i));
                if (i == 100) {
                    cluster.node(leader).admin().splitShard(cluster.shardOf(name), KeySlot.of(name), TIMEOUT);
                } else if (i == 200) {
                    cluster.crash(leader);
                }
            }
            List<String> confirmed = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                if (publisher.reply().startsWith(":")) {
                    confirmed.add("redis-" + i);
                }
            }
            List<Integer> confirmedInJava = IntStream.range(0, 300)
                    .filter(i -> published
                            .get(i)
                            .handle((done, failure) -> failure == null)
                            .join())
                    .boxed()
                    .toList();
            await().atMost(TIMEOUT)
                    .until(() -> publisher.inline("PUBLISH orders end").startsWith(":"));
            await().atMost(TIMEOUT).until(() -> received.contains("end"));

            List<String> all = List.copyOf(received);
            all = all.subList(0, all.indexOf("end"));
            assertThat(confirmed).isNotEmpty();
            assertThat(all)
                    .doesNotHaveDuplicates()
                    .doesNotContain("gap", "error")
                    .containsSubsequence(confirmed);
            assertThat(all)
                    .containsAll(confirmedInJava.stream().map(i -> "java-" + i).toList());
            for (String message : all) {
                assertThat(subscriber.reply()).isEqualTo(RawClient.array("message", "orders", message));
            }
            awaitReply(publisher, "PUBSUB NUMSUB orders", ":2");
        }
    }
}
