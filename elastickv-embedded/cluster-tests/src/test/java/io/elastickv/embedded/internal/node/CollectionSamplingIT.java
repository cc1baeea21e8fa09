package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.CollectionInfo;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.CollectionSampler;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CollectionSamplingIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static boolean isAsleep(LocalCluster cluster) {
        return nodes(cluster).stream()
                .allMatch(node -> node.hosts().get(0).group().isQuiescent());
    }

    @Test
    void aShardFallsAsleepWhileItsSetsAreSampled() {
        try (LocalCluster cluster = LocalCluster.builder()
                .shards(1)
                .electionTimeout(Duration.ofMillis(500))
                .requestTimeout(PATIENCE)
                .startAndAwaitReady()) {
            cluster.node(0).set("tags", Codecs.utf8()).add("tea");
            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).untilAsserted(() -> {
                for (int i = 0; i < 3; i++) {
                    CollectionSampler sampler =
                            (CollectionSampler) cluster.node(i).admin();
                    assertThat(sampler.sampleCollections(10, PATIENCE))
                            .extracting(CollectionInfo::size)
                            .containsExactly(1L);
                }
                assertThat(isAsleep(cluster)).isTrue();
            });
        }
    }
}
