package io.elastickv.embedded.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which features a new cluster has at the moment when it becomes ready. */
@Timeout(120)
final class InitialVersionIT {

    @Test
    void aSingleFounderStartsAtTheNewestVersion() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady()) {
            assertFeaturesOf(ClusterVersion.CURRENT, cluster.node(0));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {ClusterVersion.FIRST, ClusterVersion.THIRD, ClusterVersion.FOURTH})
    void aClusterStartsAtTheVersionOfItsOldestFounder(int oldest) {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .customize((i, builder) -> builder.maxClusterVersion(i == 2 ? oldest : ClusterVersion.CURRENT))
                .startAndAwaitReady()) {
            cluster.running().forEach(node -> assertFeaturesOf(oldest, node));
        }
    }

    private static void assertFeaturesOf(int version, ElastickvNode node) {
        for (ClusterFeature feature : ClusterFeature.values()) {
            assertThat(NodeInternals.of(node).isActive(feature))
                    .as("%s on node %s", feature, node.name())
                    .isEqualTo(feature.version() <= version);
        }
    }
}
