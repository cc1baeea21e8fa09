package io.elastickv.embedded.internal.placement.plan.model;

/**
 * A replica of a shard.
 *
 * @param node the name of the replica's node
 * @param voter true for a voter, false for a learner
 * @param caughtUp whether the replica is up to date enough to take over the leadership without a pause; only the
 *     leader's newest log entries may be missing
 */
public record ReplicaState(String node, boolean voter, boolean caughtUp) {

    /** Returns a voter that has caught up. */
    public static ReplicaState voter(String node) {
        return new ReplicaState(node, true, true);
    }
}
