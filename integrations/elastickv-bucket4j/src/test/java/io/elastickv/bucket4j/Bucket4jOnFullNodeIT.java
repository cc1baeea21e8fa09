package io.elastickv.bucket4j;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.Ballast;
import io.github.bucket4j.BucketConfiguration;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class Bucket4jOnFullNodeIT {
    @Test
    void bucketsAreRemoved() {
        try (var cluster = Ballast.smallCluster(1)) {
            var buckets = ElastickvProxyManager.builder(cluster.node(0), "buckets", Codecs.utf8())
                    .build();
            var limits = BucketConfiguration.builder()
                    .addLimit(limit -> limit.capacity(5).refillIntervally(5, Duration.ofDays(1)))
                    .build();
            buckets.getProxy("a", () -> limits).tryConsume(1);
            buckets.getProxy("b", () -> limits).tryConsume(1);
            Ballast.fill(cluster);

            buckets.removeProxy("a");
            buckets.asAsync().removeProxy("b").join();

            assertThat(buckets.getProxyConfiguration("a")).isEmpty();
            assertThat(buckets.getProxyConfiguration("b")).isEmpty();
        }
    }
}
