package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PolicyLookupIT {
    private static final MapPolicy HOUR = MapPolicy.none().withTimeToLive(Duration.ofHours(1));

    private static LocalCluster start() {
        return LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .customize((i, builder) -> builder.mapPolicies(map -> Optional.of(HOUR)))
                .startAndAwaitReady();
    }

    private static DistributedMap<String, String> open(ElastickvNode node, String name) {
        return node.map(name, Codecs.utf8(), Codecs.utf8());
    }

    private static boolean expiresAfterFunction(ElastickvNode node, Bytes key) {
        node.functions().call("set", key, Bytes.empty());
        return node.store().metadata(key).orElseThrow().expiresAt().isPresent();
    }

    @Test
    void aFunctionObeysThePolicyOfAMapThatItsNodeHasNotOpened() {
        try (LocalCluster cluster = start()) {
            ElastickvNode node = cluster.node(0);
            node.functions().register("set", (entry, value) -> {
                entry.set(value);
                return value;
            });
            assertThat(expiresAfterFunction(node, Bytes.utf8("ekv:map:m:a"))).isTrue();

            var map = open(node, "m");
            map.setPolicy(MapPolicy.none());
            assertThat(expiresAfterFunction(node, map.storeKey("b"))).isFalse();
        }
    }

    @Test
    void openingAMapFailsIfItsPolicyCannotBeStored() {
        try (LocalCluster cluster = start()) {
            ElastickvNode node = cluster.node(0);
            String prefix = "m".repeat(250);

            assertThatThrownBy(() -> IntStream.range(0, 300).forEach(i -> open(node, prefix + i)))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("64 KiB");
            assertThat(open(node, prefix + 0).policy()).isEqualTo(HOUR);
        }
    }
}
