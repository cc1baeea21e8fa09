package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IdleMoveTest {

    private static ShardInfo shard(int id, int firstSlot, int lastSlot) {
        return new ShardInfo(
                id,
                List.of(new SlotRange(firstSlot, lastSlot)),
                1,
                List.of("n1", "n2", "n3"),
                Optional.of("n1"),
                1,
                ShardInfo.State.SERVING);
    }

    @Test
    void aFollowerOfAShardOutsideTheHotSlotsMovesToANodeWithoutThatShard() {
        ShardInfo hot = shard(0, 0, 99);
        ShardInfo idle = shard(1, 100, 199);
        List<ShardInfo> shards = List.of(shard(0, 0, 49), shard(8, 50, 99), idle);
        assertThat(IdleMove.choose(shards, hot, List.of("n1", "n2", "n3", "n4")))
                .contains(new IdleMove(idle, "n2", "n4"));
        assertThat(IdleMove.choose(shards, hot, List.of("n1", "n2", "n3"))).isEmpty();
    }
}
