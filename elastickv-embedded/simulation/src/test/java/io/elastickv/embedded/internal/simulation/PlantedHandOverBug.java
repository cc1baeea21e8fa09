package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.ObservedNode;
import io.elastickv.embedded.internal.placement.driver.ReplicaSet;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The deliberate bugs in the hand-over of disposable nodes that the simulation must detect. */
enum PlantedHandOverBug {
    /** The driver overlooks the followers on a stopping node, and releases the node while it still has replicas. */
    A_NODE_IS_RELEASED_WITH_ITS_FOLLOWERS(HandOverChecks.RELEASE, new WrongView() {
        @Override
        List<ReplicaState> replicas(RealNode host, int group, ReplicaSet real) {
            return real.replicas().stream()
                    .filter(replica -> group == Catalog.GROUP
                            || replica.node().equals(real.leader())
                            || !isDraining(host, replica.node()))
                    .toList();
        }
    }),

    /** A replica that is still catching up counts as a voter that stays. */
    LEARNERS_COUNT_AS_STAYING(HandOverChecks.REDUNDANCY, new WrongView() {
        @Override
        List<ReplicaState> replicas(RealNode host, int group, ReplicaSet real) {
            return real.replicas().stream()
                    .map(replica -> new ReplicaState(replica.node(), true, replica.caughtUp()))
                    .toList();
        }

        @Override
        Actions actions(Actions real) {
            return new ForwardingActions(real) {
                @Override
                public Answer addReplica(int shard, String node) {
                    Answer answer = super.addReplica(shard, node);
                    return answer.text().contains("is catching up") ? Answer.DONE : answer;
                }
            };
        }
    }),

    /** The driver forgets that a node is disposable when the node stops answering, and waits minutes for its return. */
    A_CRASHED_NODE_IS_AWAITED(
            "liveness: the cluster has not settled 120 s after the last fault: the dead nodes", new WrongView() {
                @Override
                ObservedNode node(ObservedNode real) {
                    return real.up()
                            ? real
                            : new ObservedNode(false, real.sinceMillis(), real.zone(), real.freeBytes(), null);
                }
            });

    /** The beginning of the violation that the bug must cause. */
    final String symptom;

    @SuppressWarnings("ImmutableEnumChecker") // Mutations are stateless.
    final Mutation mutation;

    PlantedHandOverBug(String symptom, Mutation mutation) {
        this.symptom = symptom;
        this.mutation = mutation;
    }

    private static boolean isDraining(RealNode host, String node) {
        CatalogNode member = host.catalog().nodes().get(node);
        return member != null && member.lifecycle() == NodeState.Lifecycle.DRAINING;
    }

    /** A bug that changes what the placement driver sees. */
    private static class WrongView extends Mutation {

        List<ReplicaState> replicas(RealNode host, int group, ReplicaSet real) {
            return real.replicas();
        }

        ObservedNode node(ObservedNode real) {
            return real;
        }

        @Override
        Observations observations(RealNode host, Observations real) {
            return new RecordingObservations(real) {
                @Override
                public Map<Integer, ReplicaSet> members() {
                    Map<Integer, ReplicaSet> members = new TreeMap<>(real.members());
                    members.replaceAll((group, set) ->
                            new ReplicaSet(replicas(host, group, set), set.leader(), set.version(), set.term()));
                    return members;
                }

                @Override
                public Map<String, ObservedNode> nodes() {
                    Map<String, ObservedNode> nodes = new TreeMap<>(real.nodes());
                    nodes.replaceAll((name, seen) -> node(seen));
                    return nodes;
                }
            };
        }
    }
}
