package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which eviction policy a cluster has after all its nodes have been restarted. */
class StoredEvictionPolicyIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private LocalCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = LocalCluster.builder().nodes(3).shards(2).startAndAwaitReady();
        assertThat(command(0, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru"))
                .isEqualTo("+OK\r\n");
        awaitStoredSettings(1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void thePolicyOfConfigSetSurvivesARestart() {
        restartAll();

        awaitPolicy("allkeys-lru");
    }

    @Test
    void thePolicyOfANodeWithoutReplicasSurvivesAClear() {
        try (ElastickvNode client = cluster.startClient("client")) {
            client.awaitReady(PATIENCE);
            KeyEviction.of(client).change(EvictionPolicy.parse("volatile-ttl")).join();
            client.store().clear();
        }
        awaitStoredSettings(1);

        restartAll();

        awaitPolicy("volatile-ttl");
    }

    @Test
    void aLaterChoiceOfABuilderIsNotStoredAndRevokesTheStoredPolicy() {
        adapter(1).maxmemoryPolicy("volatile-ttl").start().close();

        awaitStoredSettings(0);
        awaitPolicy("volatile-ttl");
    }

    @Test
    void evictionCanBeTurnedOffWhileTheEntryIsUnavailable() throws IOException {
        cluster.stop(1);
        cluster.stop(2);
        assertThat(command(0, "CONFIG", "SET", "maxmemory-policy", "noeviction"))
                .isEqualTo("+OK\r\n");
        cluster.restart(1);
        cluster.restart(2);
        cluster.awaitReady();

        awaitStoredSettings(0);
        awaitPolicy("noeviction");
    }

    @Test
    void anImportDoesNotBringThePolicy(@TempDir Path directory) {
        cluster.store(0).put(Bytes.utf8("key"), Bytes.utf8("value"));
        Path file = directory.resolve("backup");
        cluster.node(0).backups().exportTo(file, PATIENCE);
        cluster.close();
        cluster = LocalCluster.builder().nodes(1).startAndAwaitReady();

        cluster.node(0).backups().importFrom(file, ImportMode.INTO_EMPTY, PATIENCE);

        assertThat(cluster.store(0).size()).isEqualTo(1);
        assertThat(NodeInternals.of(cluster.node(0)).size(HiddenKeys.SETTING).join())
                .isZero();
    }

    private void restartAll() {
        for (int i = 0; i < cluster.size(); i++) {
            cluster.stop(i);
        }
        for (int i = 0; i < cluster.size(); i++) {
            cluster.restart(i);
        }
        cluster.awaitReady();
    }

    private void awaitStoredSettings(long count) {
        await().atMost(PATIENCE)
                .until(() -> NodeInternals.of(cluster.node(0))
                                .size(HiddenKeys.SETTING)
                                .join()
                        == count);
    }

    private void awaitPolicy(String policy) {
        await().atMost(PATIENCE)
                .until(() -> command(2, "CONFIG", "GET", "maxmemory-policy").contains(policy));
    }

    private RedisAdapter.Builder adapter(int node) {
        return RedisAdapter.builder(cluster.node(node)).bind("127.0.0.1", 0).timeout(PATIENCE);
    }

    private String command(int node, String... words) throws IOException {
        try (RedisAdapter adapter = adapter(node).start();
                RawClient client = new RawClient(adapter.address())) {
            return client.command(words);
        }
    }
}
