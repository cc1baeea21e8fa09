package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.Planner;
import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a placement operation may begin. The shard or node that the operation changes must meet three conditions:
 *
 * <ul>
 *   <li>It exists.
 *   <li>It has not changed since the operation was planned.
 *   <li>No other operation is using it.
 * </ul>
 */
final class OperationChecks {

    private final DriverContext context;
    private final CatalogState catalog;
    private final Set<Integer> busy;

    OperationChecks(DriverContext context) {
        this.context = context;
        this.catalog = context.catalog();
        this.busy = catalog.busyGroups();
    }

    /**
     * Checks that the operation may start, and marks the Raft groups that the operation changes as busy. From then on,
     * this object refuses any other operation on a group that it has marked.
     *
     * @throws RefusedException if the operation may not start at the moment
     */
    void admit(Operation operation) throws RefusedException {
        if (operation instanceof Operation.ReleaseNode release) {
            admit(release);
            return;
        }
        Operation.OfShard of = (Operation.OfShard) operation;
        CatalogShard shard = shard(of.shard(), of.epoch());
        switch (operation) {
            case Operation.MergeShards merge -> merge(shard, shard(merge.right(), merge.rightEpoch()));
            case Operation.SplitShard split -> split(shard, split);
            case Operation.RelieveKey relieve ->
                require(
                        shard.slots().contains(relieve.slot()),
                        "slot " + relieve.slot() + " does not belong to " + name(shard.id()));
            case Operation.EndRelief end ->
                require(
                        shard.relieved().contains(new RelievedKey(end.slot(), end.key())),
                        "the key in " + name(shard.id()) + " is not under hot-key relief");
            default -> replicas(shard, operation);
        }
        busy.addAll(operation.groups());
    }

    /**
     * Like {@link #admit}, for an operation that an operator has requested. Also checks that the nodes have enough
     * memory, because the planner has not checked this operation.
     */
    void admitRequested(Operation operation, Observations observations) throws RefusedException {
        admit(operation);
        Views views = new Views(context, observations.sizes());
        String shortage = Planner.checkMemory(operation, views.shards(), observations.loads(), context.now());
        require(shortage == null, operation.description() + " is refused because " + shortage);
    }

    private CatalogShard shard(int id, long epoch) throws RefusedException {
        CatalogShard shard = catalog.group(id);
        if (shard == null) {
            throw new RefusedException("there is no shard " + id);
        }
        require(
                shard.epoch() == epoch,
                name(id) + " has changed since the operation was planned: its epoch is " + shard.epoch()
                        + " instead of " + epoch);
        if (busy.contains(id)) {
            throw RefusedException.temporary(name(id) + " is busy: " + doing(id));
        }
        return shard;
    }

    private String doing(int shard) {
        for (Map.Entry<Long, CatalogOperation> running : catalog.running().entrySet()) {
            if (running.getValue().operation().groups().contains(shard)) {
                return running.getValue().operation().description() + " (operation " + running.getKey() + ")";
            }
        }
        return "another operation is about to start on it";
    }

    private void replicas(CatalogShard shard, Operation operation) throws RefusedException {
        int id = shard.id();
        ReplicaSet known = context.members().get(id);
        if (known == null) {
            throw RefusedException.temporary("the replicas of " + name(id) + " are not known yet; try again shortly");
        }
        if (operation instanceof Operation.OfReplicas change) {
            String removes = change.removes();
            String adds = change.adds();
            require(
                    removes == null || context.replica(id, removes) != null,
                    name(id) + " has no replica on " + removes);
            if (adds != null) {
                target(id, adds);
                require(!adds.equals(removes), name(id) + " already has a replica on " + adds);
            } else {
                require(
                        known.replicas().size() > 1,
                        name(id) + " has no other replica; add a replica before removing this one");
            }
        } else if (operation instanceof Operation.TransferLeader transfer) {
            ReplicaState replica = context.replica(id, transfer.to());
            require(
                    replica != null && replica.voter(),
                    name(id) + " has no replica on " + transfer.to() + " that can become the leader");
        }
    }

    private void target(int id, String node) throws RefusedException {
        CatalogNode known = catalog.nodes().get(node);
        require(known != null, "there is no node " + node + " that stores data");
        if (known != null && known.lifecycle() == NodeState.Lifecycle.JOINING) {
            throw RefusedException.temporary("node " + node + " is still joining; try again shortly");
        }
        require(
                known == null || known.lifecycle() == NodeState.Lifecycle.ACTIVE,
                "node " + node + " is draining and accepts no new replicas");
        if (!context.isUp(node)) {
            throw RefusedException.temporary("node " + node + " does not answer");
        }
        ReplicaState replica = context.replica(id, node);
        require(replica == null || !replica.voter(), name(id) + " already has a replica on " + node);
    }

    private static void split(CatalogShard shard, Operation.SplitShard split) throws RefusedException {
        require(shard.id() != Catalog.GROUP, "the catalog cannot be split");
        require(
                split.childSlots().size() == 1,
                "a new shard must get one contiguous range of slots, but the request lists " + split.childSlots());
        SlotRange run = split.childSlots().get(0);
        require(
                shard.slots().contains(run.first())
                        && shard.slots().contains(run.last())
                        && SplitSteps.cut(shard.slots(), run) >= 0,
                name(shard.id()) + " owns " + Descriptions.slots(shard.slots()) + ", and " + Descriptions.slots(run)
                        + " cannot be split off; choose some of the shard's slots, but not all");
    }

    private static void merge(CatalogShard left, CatalogShard right) throws RefusedException {
        require(
                left.slots().last() + 1 == right.slots().first(),
                name(right.id()) + " owns " + Descriptions.slots(right.slots())
                        + ", which do not directly follow the slots of " + name(left.id()) + ", "
                        + Descriptions.slots(left.slots()));
    }

    private void admit(Operation.ReleaseNode release) throws RefusedException {
        CatalogNode node = catalog.nodes().get(release.node());
        require(
                node != null && node.lifecycle() == NodeState.Lifecycle.DRAINING,
                "node " + release.node() + " is not draining");
        for (CatalogOperation running : catalog.running().values()) {
            require(
                    !running.operation().concerns(release.node()),
                    running.operation().description() + " (operation " + running.id() + ")");
        }
        String why = context.whyNotEmpty(release.node());
        require(why == null, "node " + release.node() + " is not empty: " + why);
    }

    private static void require(boolean condition, String otherwise) throws RefusedException {
        if (!condition) {
            throw new RefusedException(otherwise);
        }
    }

    private static String name(int group) {
        return GroupName.of(group);
    }
}
