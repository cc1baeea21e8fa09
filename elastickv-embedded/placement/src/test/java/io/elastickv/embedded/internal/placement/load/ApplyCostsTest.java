package io.elastickv.embedded.internal.placement.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ApplyCostsTest {

    private static ShardLoadStats shard(double writes, double nanosPerWrite) {
        return new ShardLoadStats(
                0, "n1", 0, writes, writes, 0, writes * nanosPerWrite, 0, 0, SlotLoads.UNKNOWN, List.of());
    }

    private static List<Double> costs(ShardLoadStats... shards) {
        return List.of(shards).stream()
                .map(new ApplyCosts(List.of(shards))::nanosPerSecond)
                .toList();
    }

    @Test
    void shardsWithSimilarWritesAreChargedTheSameTimePerWrite() {
        assertThat(costs(shard(100, 3_600), shard(200, 2_700), shard(0, 0))).containsExactly(3e5, 6e5, 0.0);
    }

    @Test
    void expensiveWritesStayExpensive() {
        assertThat(costs(shard(100, 1_000), shard(100, 39_000))).containsExactly(1.3e5, 3e6);
    }

    @Test
    void anIdleClusterHasNoCost() {
        assertThat(costs(shard(0, 0))).containsExactly(0.0);
    }
}
