package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests how the HyperLogLog commands work with transactions, notifications, users and cluster versions. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisHyperLogLogTest {

    @Test
    void aTransactionCountsItsOwnElements() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("MULTI");
            client.inline("PFADD one a b c");
            client.inline("PFADD two c d");
            client.inline("PFMERGE all one two");
            client.inline("PFCOUNT all");
            client.inline("PFADD all a");
            assertThat(client.inline("EXEC")).isEqualTo("*5\r\n:1\r\n:1\r\n+OK\r\n:4\r\n:0\r\n");
        }
    }

    @Test
    void onlyChangesOfTheElementsReportEvents() throws IOException {
        String channel = "__keyspace@0__:k";
        try (RawClient client = SharedNode.connectAndFlush();
                RawClient subscriber = SharedNode.connect()) {
            client.command("CONFIG", "SET", "notify-keyspace-events", "Kg$");
            try {
                subscriber.command("SUBSCRIBE", channel);
                for (String command :
                        new String[] {"PFADD k a", "PFADD k a", "PFCOUNT k", "PFMERGE k other", "DEL k"}) {
                    assertThat(client.inline(command)).doesNotStartWith("-");
                }
                for (String event : new String[] {"pfadd", "pfadd", "del"}) {
                    assertThat(subscriber.reply()).isEqualTo(RawClient.array("message", channel, event));
                }
            } finally {
                client.command("CONFIG", "SET", "notify-keyspace-events", "");
            }
        }
    }

    @Test
    void aReaderMayCountButNotAdd() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(SharedNode.node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .user("default", "on nopass %R~* ~mine +@hyperloglog")
                        .start();
                RawClient owner = SharedNode.connectAndFlush();
                RawClient reader = new RawClient(adapter.address())) {
            owner.inline("PFADD theirs a b");
            assertThat(reader.inline("PFCOUNT theirs")).isEqualTo(":2\r\n");
            assertThat(reader.inline("PFMERGE mine theirs")).isEqualTo("+OK\r\n");
            assertThat(reader.inline("PFADD theirs c")).startsWith("-NOPERM");
            assertThat(reader.inline("PFMERGE theirs mine")).startsWith("-NOPERM");
            assertThat(reader.inline("GET mine")).startsWith("-NOPERM");
        }
    }

    @Test
    void theCommandsNeedVersionFourAndTheirRefusalSparesTheRestOfAPipeline() throws IOException {
        try (LocalCluster cluster = LocalCluster.builder()
                        .nodes(1)
                        .shards(1)
                        .customize((i, builder) -> builder.maxClusterVersion(3))
                        .startAndAwaitReady();
                RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            await().atMost(SharedNode.TIMEOUT).until(NodeInternals.of(cluster.node(0))::supportsCollections);
            client.send("APPEND k a\r\nAPPEND k b\r\nPFADD k a\r\nAPPEND k c\r\n");
            assertThat(client.reply() + client.reply()).isEqualTo(":1\r\n:2\r\n");
            assertThat(client.reply()).startsWith("-ERR the command 'pfadd' needs cluster version 4");
            assertThat(client.reply()).isEqualTo(":3\r\n");

            client.inline("MULTI");
            client.inline("DEL k");
            client.inline("PFCOUNT k");
            assertThat(client.inline("EXEC")).startsWith("-ERR the command 'pfcount' needs cluster version 4");
            assertThat(client.inline("EXISTS k")).isEqualTo(":1\r\n");
        }
    }
}
