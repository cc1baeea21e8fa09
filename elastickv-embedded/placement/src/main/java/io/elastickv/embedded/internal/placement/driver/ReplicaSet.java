package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of a group, according to the newest configuration that this node knows.
 *
 * @param leader the name of the leader's node, or null if no leader is known
 * @param version the version of the configuration
 * @param term the leader's Raft term
 */
public record ReplicaSet(
        List<ReplicaState> replicas, @Nullable String leader, long version, long term) {

    public ReplicaSet {
        replicas = List.copyOf(replicas);
    }

    /** Returns the replica on {@code node}, or null if there is none. */
    public @Nullable ReplicaState on(String node) {
        for (ReplicaState replica : replicas) {
            if (replica.node().equals(node)) {
                return replica;
            }
        }
        return null;
    }

    /** Returns the names of the nodes that have a replica. */
    public List<String> nodes() {
        return replicas.stream().map(ReplicaState::node).toList();
    }
}
