package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.Operation.OfReplicas;
import io.elastickv.embedded.internal.placement.plan.ReplicaState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Corrects the observed replicas of shards whose replicas have just been changed.
 *
 * <p>A shard's leader reports that a move is complete directly to the placement driver. The shard's new list of
 * replicas reaches the driver separately, and may arrive later. With the old list, the planner would see four replicas
 * instead of three, and would remove a replica that the shard needs.
 */
final class RecentReplicaChanges {

    /** The time after an operation for which its result is trusted more than the observed replicas. */
    private static final long TRUSTED_MILLIS = 10_000;

    /** The latest change of each shard's replicas, if that change was completed recently. */
    private final Map<Integer, OfReplicas> changes = new HashMap<>();

    RecentReplicaChanges(DriverContext context) {
        for (PastOperation past : context.catalog().past()) {
            if (past.operation() instanceof OfReplicas change) {
                boolean trusted = past.outcome() == PastOperation.Outcome.DONE
                        && context.now() - context.period().endOf(past) < TRUSTED_MILLIS;
                changes.compute(change.shard(), (shard, earlier) -> trusted ? change : null);
            }
        }
        context.catalog()
                .running()
                .values()
                .forEach(running -> running.operation().groups().forEach(changes::remove));
    }

    /** Returns the observed replicas of the shard, with the result of a recent change applied to them. */
    ReplicaSet correct(int shard, ReplicaSet observed) {
        OfReplicas change = changes.get(shard);
        if (change == null) {
            return observed;
        }
        String removed = change.removes();
        String added = change.adds();
        List<ReplicaState> replicas = new ArrayList<>(observed.replicas());
        replicas.removeIf(
                replica -> replica.node().equals(removed) || (replica.node().equals(added) && !replica.voter()));
        if (added != null
                && replicas.stream().noneMatch(replica -> replica.node().equals(added))) {
            replicas.add(ReplicaState.voter(added));
        }
        String leader = observed.leader();
        return new ReplicaSet(
                replicas,
                leader == null || leader.equals(removed) ? null : leader,
                observed.version(),
                observed.term());
    }
}
