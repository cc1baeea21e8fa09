package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeStatistics.Replica;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShardMetersTest {

    private final MeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void seriesFollowTheShardsAndTheirLeadership() {
        registry.config().commonTags("application", "shop");
        ShardMeters meters = new ShardMeters(registry, Tags.of("node", "n0"));
        meters.update(
                List.of(new Replica(1, true, 10, 20, 30, Map.of("n1", 7L)), new Replica(2, false, 1, 2, 3, Map.of())));
        assertThat(registry.get("elastickv.replica.lag")
                        .tags("node", "n0", "shard", "1", "follower", "n1")
                        .gauge()
                        .value())
                .isEqualTo(7);

        meters.update(List.of(new Replica(1, false, 11, 22, 33, Map.of())));
        assertThat(registry.getMeters())
                .extracting(
                        meter -> meter.getId().getName() + " " + meter.getId().getTag("shard") + " "
                                + meter.measure().iterator().next().getValue())
                .containsExactlyInAnyOrder(
                        "elastickv.shard.reads 1 11.0",
                        "elastickv.shard.writes 1 22.0",
                        "elastickv.shard.entries 1 33.0",
                        "elastickv.shard.leader 1 0.0");

        meters.update(List.of());
        assertThat(registry.getMeters()).isEmpty();
    }
}
