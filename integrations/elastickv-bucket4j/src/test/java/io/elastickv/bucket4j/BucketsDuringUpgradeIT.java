package io.elastickv.bucket4j;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.github.bucket4j.BucketConfiguration;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BucketsDuringUpgradeIT {
    private static final BucketConfiguration TWO = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(2).refillIntervally(2, Duration.ofDays(1)))
            .build();

    @Test
    void bucketsWorkWhileClusterVersion2IsActive() {
        try (var cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(60))
                .customize((i, builder) -> builder.maxClusterVersion(ClusterVersion.SECOND))
                .startAndAwaitReady()) {
            var buckets = ElastickvProxyManager.builder(cluster.node(0), "buckets", Codecs.utf8())
                    .build();
            var blocking = buckets.getProxy("ann", () -> TWO);
            var async = buckets.asAsync().getProxy("ann", () -> CompletableFuture.completedFuture(TWO));
            assertThat(blocking.tryConsume(1)).isTrue();
            assertThat(async.tryConsume(1).join()).isTrue();
            assertThat(blocking.tryConsume(1)).isFalse();
        }
    }
}
