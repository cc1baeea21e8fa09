package io.elastickv.embedded.it.store;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DefaultPolicyIT {
    private static final MapPolicy DEFAULT =
            MapPolicy.none().withTimeToLive(Duration.ofHours(1)).withMaxSize(10);
    private static final MapPolicy OWN = MapPolicy.none().withMaxSize(1_000);

    @AutoClose
    private final LocalCluster cluster = LocalCluster.builder()
            .nodes(1)
            .shards(1)
            .customize((i, builder) -> {
                if (i == 0) {
                    builder.defaultMapPolicy(DEFAULT).mapPolicy("own", OWN).mapPolicy("unlimited", MapPolicy.none());
                }
            })
            .startAndAwaitReady();

    private final ElastickvNode node = cluster.node(0);

    private static boolean expires(DistributedMap<String, Long> map) {
        map.put("k", 1L);
        return map.getVersioned("k").orElseThrow().expiresAt().isPresent();
    }

    private static void awaitDefault(ElastickvNode through, MapPolicy policy) {
        await().atMost(PATIENCE).until(() -> numbers(through, "plain").policy().equals(policy));
    }

    @Test
    void allNodesApplyTheLatestDefaultToMapsWithoutAPolicy() {
        assertThat(expires(numbers(node, "plain"))).isTrue();
        numbers(node, "opted-out").setPolicy(MapPolicy.none());
        ElastickvNode client = cluster.startClient("without-the-setting");
        awaitDefault(client, DEFAULT);
        numbers(client, "exempt").exemptFromDefaultPolicy();
        assertThat(List.of(
                        "own", "unlimited", "opted-out", "exempt", "ekv.a", "spring.cache.a", "jcache|a", "jcache.a"))
                .noneMatch(name -> expires(numbers(client, name)));
        assertThat(numbers(client, "own").exemptFromDefaultPolicy().policy()).isEqualTo(OWN);
        await().atMost(PATIENCE).until(() -> !expires(numbers(node, "exempt")));

        var bounded = numbers(client, "bounded");
        LongStream.range(0, 30).forEach(i -> bounded.put("k" + i, i));
        await().atMost(PATIENCE).until(() -> bounded.size() <= 10);

        try (var later = cluster.clientBuilder("later")
                .defaultMapPolicy(MapPolicy.none())
                .start()) {
            awaitDefault(node, MapPolicy.none());
            assertThat(expires(numbers(node, "plain"))).isFalse();
        }

        numbers(node, "opted-out-early").setPolicy(MapPolicy.none());
        try (var last = cluster.clientBuilder("last").defaultMapPolicy(DEFAULT).start()) {
            awaitDefault(node, DEFAULT);
            assertThat(expires(numbers(last, "opted-out-early"))).isFalse();
        }
    }

    @Test
    void anImportDoesNotBringTheDefaultOfAnotherCluster(@TempDir Path directory) {
        try (var client = cluster.startClient("client")) {
            awaitDefault(client, DEFAULT);
        }
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        cluster.stop(0);
        try (var target = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady()) {
            target.node(0).backups().importFrom(directory.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE);
            assertThat(numbers(target.node(0), "own").policy()).isEqualTo(OWN);
            assertThat(expires(numbers(target.node(0), "plain"))).isFalse();
        }
    }
}
