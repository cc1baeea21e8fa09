package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.lifecycle.membership.LossWitnesses.Objection;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.Reach;
import io.elastickv.embedded.internal.replicas.control.Survivors.Replica;
import io.elastickv.embedded.internal.replicas.control.Survivors.Report;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LossWitnessesTest {

    private static final List<Replica> OF_SHARD_0 =
            List.of(new Replica(0, 1, 1, 0, true, false, Configuration.of(List.of("n1@1", "n2@1", "n3@1"))));

    private static @Nullable Objection objection(Report ofN3, Map<Integer, NodeStatus.Shard> listed) {
        NodeStatus status = new NodeStatus(
                "h:1", "id", false, "", 1, Map.of(), List.of(), listed, 2, NodeStatus.NO_CLOCK, false, "", null);
        return new LossWitnesses(Map.of("n3", ofN3), node -> status).objection(Set.of("n1", "n2"), Set.of(0));
    }

    private static @Nullable Objection objection(Reach reach) {
        return objection(new Report(OF_SHARD_0, reach), Map.of());
    }

    @Test
    void aSurvivorConfirmsTheLossOnlyIfItHasSettledAndReachesNoneOfTheNodes() {
        assertThat(objection(new Reach(true, List.of("n4"), List.of("n5")))).isNull();
        assertThat(objection(new Reach(true, List.of("n2"), List.of()))).returns(true, Objection::refutes);
        assertThat(objection(new Reach(true, List.of(), List.of("n2")))).returns(false, Objection::refutes);
        assertThat(objection(new Reach(false, List.of(), List.of()))).returns(false, Objection::refutes);
    }

    @Test
    void aSurvivorOfAnEarlierReleaseConfirmsTheLossByKnowingNoLeader() {
        Report report = new Report(OF_SHARD_0, null);
        assertThat(objection(report, Map.of(0, new NodeStatus.Shard(1, false, null))))
                .isNull();
        assertThat(objection(report, Map.of(0, new NodeStatus.Shard(1, true, null))))
                .returns(true, Objection::refutes);
        assertThat(objection(report, Map.of()).text())
                .contains("[n1, n2] were declared lost, but node n3 still knows a leader of shard 0");
    }

    @Test
    void aSurvivorOfAnEarlierReleaseWithoutAnAffectedReplicaConfirmsNothing() {
        assertThat(objection(new Report(List.of(), null), Map.of()).text()).contains("Update one of them");
    }
}
