package io.elastickv.libraries;

import static io.elastickv.libraries.RedisCluster.NODES;
import static io.elastickv.libraries.RedisCluster.concurrently;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.ByteArrayCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests Bucket4j's Redis backend, with one connection to each node. */
@ExtendWith(RedisCluster.Shared.class)
final class Bucket4jIT {

    @Test
    void allNodesTogetherGrantExactlyTheCapacity(RedisCluster cluster) throws Exception {
        BucketConfiguration configuration = BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(50).refillIntervally(50, Duration.ofDays(1)))
                .build();
        try (RedisClient client = RedisClient.create()) {
            List<Bucket> buckets = new ArrayList<>();
            for (int node = 0; node < NODES; node++) {
                var connection = client.connect(ByteArrayCodec.INSTANCE, RedisURI.create(cluster.url(node)));
                buckets.add(Bucket4jLettuce.casBasedBuilder(connection)
                        .build()
                        .getProxy("bucket".getBytes(UTF_8), () -> configuration));
            }

            List<Boolean> granted = concurrently(90, node -> buckets.get(node).tryConsume(1));

            assertThat(granted).filteredOn(Boolean::booleanValue).hasSize(50);
        }
    }
}
