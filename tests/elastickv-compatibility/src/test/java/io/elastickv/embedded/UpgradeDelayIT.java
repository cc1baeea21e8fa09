package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.redis.RedisAdapter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what ends the delay between a rollout and the activation of its cluster version. */
@Tag("ci")
@Timeout(120)
final class UpgradeDelayIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static TestEngine engine(boolean builtIn) {
        return builtIn ? TestEngine.BUILT_IN : new JGroupsEngine();
    }

    private static LocalCluster upgraded(TestEngine engine, int from, Consumer<Elastickv> newSettings) {
        AtomicReference<Consumer<Elastickv>> settings =
                new AtomicReference<>(builder -> builder.maxClusterVersion(from));
        LocalCluster cluster = LocalCluster.builder()
                .engine(engine)
                .nodes(1)
                .shards(1)
                .customize((i, builder) -> settings.get().accept(builder))
                .startAndAwaitReady();
        cluster.stop(0);
        settings.set(newSettings);
        cluster.restart(0).awaitReady(PATIENCE);
        return cluster;
    }

    private static LocalCluster upgraded(TestEngine engine) {
        return upgraded(engine, ClusterVersion.THIRD, builder -> {});
    }

    private static int active(LocalCluster cluster) {
        return cluster.node(0).admin().upgradeStatus(PATIENCE).activeVersion();
    }

    private static void awaitActivation(LocalCluster cluster) {
        await().until(() -> active(cluster) == ClusterVersion.CURRENT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyANewCallOfAStoragelessNodeActivatesTheVersion(boolean builtIn) {
        try (LocalCluster cluster = upgraded(engine(builtIn))) {
            DistributedQueue<String> queue = cluster.startClient("client").queue("jobs", Codecs.utf8());
            long id = queue.enqueue("job");
            await().during(Duration.ofMillis(600)).until(() -> active(cluster) == ClusterVersion.THIRD);
            assertThat(queue.cancel(id)).isTrue();
            awaitActivation(cluster);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aToolThatResumesAndEndsActivatesTheVersion(boolean builtIn) {
        try (LocalCluster cluster = upgraded(engine(builtIn))) {
            try (ElastickvNode tool = cluster.startClient("tool")) {
                tool.awaitReady(PATIENCE);
                tool.admin().resumeUpgrade(PATIENCE);
            }
            awaitActivation(cluster);
        }
    }

    @Test
    void aHoldWinsOverACall() {
        try (LocalCluster cluster = upgraded(TestEngine.BUILT_IN)) {
            ElastickvNode node = cluster.node(0);
            node.admin().holdUpgrade(PATIENCE);
            try (ElastickvNode client = cluster.clientBuilder("client")
                    .requestTimeout(Duration.ofSeconds(1))
                    .start()) {
                client.awaitReady(PATIENCE);
                assertThatThrownBy(() -> client.queue("jobs", Codecs.utf8()).cancel(1))
                        .isInstanceOf(UnavailableException.class);
            }
            assertThat(active(cluster)).isEqualTo(ClusterVersion.THIRD);
            node.admin().resumeUpgrade(PATIENCE);
            assertThat(active(cluster)).isEqualTo(ClusterVersion.CURRENT);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PFADD k a", "EVAL return(redis.call('PFADD',KEYS[1],'a')) 1 k"})
    void aNewRedisCommandActivatesTheVersion(String command) {
        try (LocalCluster cluster = upgraded(TestEngine.BUILT_IN);
                RedisSession redis = new RedisSession(cluster.node(0), InstantSource.system())) {
            assertThat(redis.call("SADD set a")).isEqualTo("1");
            assertThat(active(cluster)).isEqualTo(ClusterVersion.THIRD);
            assertThat(redis.call(command)).isEqualTo("1");
        }
    }

    @Test
    void anEvictionPolicyActivatesTheVersion() {
        try (LocalCluster cluster = upgraded(TestEngine.BUILT_IN)) {
            RedisAdapter.builder(cluster.node(0))
                    .bind("127.0.0.1", 0)
                    .maxmemoryPolicy("allkeys-lru")
                    .start()
                    .close();
            awaitActivation(cluster);
        }
    }

    @Test
    void waitingForTheMeetingPlaceActivatesTheVersion(@TempDir Path place) {
        try (LocalCluster cluster = upgraded(
                TestEngine.BUILT_IN,
                ClusterVersion.FOURTH,
                builder -> builder.meetingPlace(MeetingPlace.directory(place))
                        .waitForMeetingPlace(MeetingPlaceWait.ALWAYS))) {
            awaitActivation(cluster);
        }
    }
}
