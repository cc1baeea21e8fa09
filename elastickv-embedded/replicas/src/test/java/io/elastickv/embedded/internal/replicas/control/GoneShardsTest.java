package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.RpcMethods;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GoneShardsTest {

    private final List<String> asked = new ArrayList<>();
    private final GoneShards gone = new GoneShards(
            "n1",
            shard -> shard == 7,
            (node, method, payload, timeoutNanos, callback) -> asked.add(node + " " + method + " " + payload[3]));

    @Test
    void whoHasAReplicaOfAShardThatIsGoneIsAskedToDeleteIt() {
        gone.leaderless("n2", 7);
        assertThat(asked).containsExactly("n2 " + RpcMethods.REMOVE_REPLICA + " 7");
    }

    @Test
    void aShardWithoutALeaderIsNotTakenForOneThatIsGone() {
        gone.leaderless("n2", 8);
        assertThat(asked).isEmpty();
    }
}
