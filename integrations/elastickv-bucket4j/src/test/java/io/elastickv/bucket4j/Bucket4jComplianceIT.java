package io.elastickv.bucket4j;

import io.elastickv.api.Codecs;
import io.elastickv.embedded.LocalCluster;
import io.github.bucket4j.tck.AbstractDistributedBucketTest;
import io.github.bucket4j.tck.ProxyManagerSpec;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("extended")
class Bucket4jComplianceIT extends AbstractDistributedBucketTest {
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(2).shards(2).startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeAll
    static void describe() {
        specs = List.of(new ProxyManagerSpec<>(
                        "Elastickv",
                        () -> UUID.randomUUID().toString(),
                        () -> ElastickvProxyManager.builder(cluster.node(0), "buckets", Codecs.utf8()))
                .checkExpiration());
    }
}
