package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Replays the recorded Redis commands on a cluster that is still at cluster version 1, as during an upgrade. At that
 * version, a transaction of the store must list in advance all keys that it reads.
 */
@Timeout(180)
class RedisOnFirstVersionIT extends RedisCommandsContract {

    private static LocalCluster cluster;

    @BeforeAll
    static void startCluster() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .customize((i, builder) -> builder.maxClusterVersion(1))
                .startAndAwaitReady();
    }

    @AfterAll
    static void closeCluster() {
        cluster.close();
    }

    @Override
    ElastickvNode node() {
        return cluster.node(0);
    }

    @Test
    void configuredNotificationsDoNotPreventWrites() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .notifyKeyspaceEvents("KEA")
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            assertThat(client.inline("SET notified 1")).isEqualTo("+OK\r\n");
            assertThat(client.inline("APPEND notified 2")).isEqualTo(":2\r\n");
            assertThat(client.inline("DEL notified")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void commandsOnSeveralSlotsAndFlushesWork() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            client.inline("SET p 1");
            client.inline("SET q 2");
            client.inline("SET r 3");
            assertThat(client.inline("DEL p q")).isEqualTo(":2\r\n");
            assertThat(client.inline("EXISTS p q r")).isEqualTo(":1\r\n");
            assertThat(client.inline("FLUSHALL")).isEqualTo("+OK\r\n");
            assertThat(client.inline("DBSIZE")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void otherDatabasesNeedTheUpgrade() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            client.inline("SET kept 1");
            assertThat(client.inline("SELECT 1")).contains("needs cluster version 3");
            assertThat(client.inline("MOVE kept 1")).contains("needs cluster version 3");
            assertThat(client.inline("GET kept")).isEqualTo("$1\r\n1\r\n");
        }
    }

    @Test
    void aTransactionReadsAKeyThatOnlyMattersIfAnotherKeyExists() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            client.inline("MSET {first}a 1 {first}b 2");
            client.inline("MULTI");
            client.inline("RENAMENX {first}a {first}b");
            assertThat(client.inline("EXEC")).isEqualTo("*1\r\n:0\r\n");
        }
    }
}
