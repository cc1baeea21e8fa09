package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.CatalogEdit;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogSettings;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.NodeState.Lifecycle;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles a {@link PlacementRequest} in one of three ways: by changing the catalog (the cluster's metadata), by
 * starting a placement operation, or by refusing the request with a reason.
 */
final class RequestHandler {

    private static final int MAX_REPLICAS = 7;

    private final DriverContext context;
    private final CatalogState catalog;
    private final CatalogEdit edit;
    private final boolean stopIsFinal;
    private final List<String> decisions = new ArrayList<>();

    /**
     * Creates a handler for one request.
     *
     * @param stopIsFinal whether no node may join or stay once all members are draining
     */
    RequestHandler(DriverContext context, CatalogEdit edit, boolean stopIsFinal) {
        this.stopIsFinal = stopIsFinal;
        this.context = context;
        this.catalog = context.catalog();
        this.edit = edit;
    }

    /** Returns the decisions that were made, as sentences for operators. */
    List<String> decisions() {
        return decisions;
    }

    /**
     * Detects a retried request, and finds the operation that the original request started. That operation may be
     * running or completed. A requester retries when it gets no answer. The handler must not refuse the retry, and must
     * not start the operation a second time.
     *
     * @return the operation's id, or 0 if there is no such operation
     */
    long known(PlacementRequest request) {
        for (CatalogOperation running : catalog.running().values()) {
            if (running.by().equals(CatalogOperation.OPERATOR) && matches(request, running.operation())) {
                return running.id();
            }
        }
        long known = 0;
        for (PastOperation past : catalog.past()) {
            if (past.by().equals(CatalogOperation.OPERATOR)
                    && past.outcome() == PastOperation.Outcome.DONE
                    && matches(request, past.operation())
                    && isStillInEffect(request)) {
                known = past.id();
            }
        }
        return known;
    }

    private static boolean matches(PlacementRequest request, Operation operation) {
        return switch (request) {
            case PlacementRequest.Split split
            when operation instanceof Operation.SplitShard one ->
                one.shard() == split.shard()
                        && SplitSteps.run(one).first() == split.firstSlot()
                        && one.childLeader() == null;
            case PlacementRequest.Merge merge
            when operation instanceof Operation.MergeShards one ->
                one.shard() == merge.left() && one.right() == merge.right();
            case PlacementRequest.Move move
            when operation instanceof Operation.MoveReplica one ->
                one.shard() == move.shard()
                        && one.from().equals(move.from())
                        && one.to().equals(move.to());
            case PlacementRequest.Transfer transfer
            when operation instanceof Operation.TransferLeader one ->
                one.shard() == transfer.shard() && one.to().equals(transfer.to());
            default -> false;
        };
    }

    /** Returns whether the cluster is still in the state that the request asks for. */
    private boolean isStillInEffect(PlacementRequest request) {
        return switch (request) {
            case PlacementRequest.Split split ->
                catalog.shards().values().stream()
                        .anyMatch(shard -> shard.slots().first() == split.firstSlot() && shard.id() != split.shard());
            case PlacementRequest.Merge merge -> !catalog.shards().containsKey(merge.right());
            case PlacementRequest.Move move -> {
                ReplicaState moved = context.replica(move.shard(), move.to());
                yield moved != null && moved.voter() && context.replica(move.shard(), move.from()) == null;
            }
            case PlacementRequest.Transfer transfer -> transfer.to().equals(context.leaderOf(transfer.shard()));
            default -> false;
        };
    }

    /** Returns the operation that executes the request. */
    Operation operation(PlacementRequest request) throws RefusedException {
        return switch (request) {
            case PlacementRequest.Split split -> {
                CatalogShard shard = shard(split.shard());
                int last = shard.slots().last();
                if (split.firstSlot() <= shard.slots().first() || split.firstSlot() > last) {
                    throw new RefusedException("shard " + shard.id() + " owns " + Descriptions.slots(shard.slots())
                            + "; the new shard must start at one of these slots, but not at the first");
                }
                yield new Operation.SplitShard(
                        shard.id(), shard.epoch(), List.of(new SlotRange(split.firstSlot(), last)), null);
            }
            case PlacementRequest.Merge merge -> {
                CatalogShard left = shard(merge.left());
                for (CatalogShard right : catalog.shards().values()) {
                    boolean meant = merge.right() == CatalogOperation.NO_SHARD || merge.right() == right.id();
                    if (meant && right.slots().first() == left.slots().last() + 1) {
                        yield new Operation.MergeShards(left.id(), left.epoch(), right.id(), right.epoch());
                    }
                }
                if (merge.right() != CatalogOperation.NO_SHARD) {
                    throw new RefusedException("shard " + merge.right() + " does not follow shard " + left.id()
                            + ", which owns " + Descriptions.slots(left.slots()));
                }
                throw new RefusedException(
                        "no shard follows shard " + left.id() + ", which owns " + Descriptions.slots(left.slots()));
            }
            case PlacementRequest.Add add ->
                new Operation.AddReplica(add.shard(), shard(add.shard()).epoch(), add.node());
            case PlacementRequest.Remove remove ->
                new Operation.RemoveReplica(
                        remove.shard(), shard(remove.shard()).epoch(), remove.node());
            case PlacementRequest.Move move ->
                new Operation.MoveReplica(move.shard(), shard(move.shard()).epoch(), move.from(), move.to());
            case PlacementRequest.Transfer transfer -> {
                String leader = context.leaderOf(transfer.shard());
                if (leader == null) {
                    throw RefusedException.temporary(
                            "shard " + transfer.shard() + " has no leader at the moment; try again shortly");
                }
                yield new Operation.TransferLeader(
                        transfer.shard(), shard(transfer.shard()).epoch(), leader, transfer.to());
            }
            default ->
                throw new IllegalArgumentException("the request does not correspond to an operation: " + request);
        };
    }

    private CatalogShard shard(int id) throws RefusedException {
        CatalogShard shard = catalog.group(id);
        if (shard == null) {
            throw new RefusedException("there is no shard " + id);
        }
        return shard;
    }

    void join(PlacementRequest.Join join) throws RefusedException {
        if (join.name().isEmpty() || join.nodeId().isEmpty() || join.host().isEmpty()) {
            throw new RefusedException("a node that joins needs a name, an address and a data directory");
        }
        if (join.version() < catalog.settings().version()) {
            throw new RefusedException(
                    "node " + join.name() + " runs an older version of Elastickv than the cluster's nodes, and does"
                            + " not understand the data that they have written; start it with the version that"
                            + " they run, at least "
                            + ClusterVersion.describe(catalog.settings().version()));
        }
        for (CatalogNode member : catalog.nodes().values()) {
            ObservedNode seen = context.nodes().get(member.name());
            ObservedNode.Address moved = seen == null ? null : seen.moved();
            if (moved != null && (!moved.host().equals(member.host()) || moved.port() != member.port())) {
                throw RefusedException.temporary("node " + member.name()
                        + " has moved, and its new address is still being recorded; try again shortly");
            }
        }
        CatalogNode known = catalog.nodes().get(join.name());
        if (known == null && hasStopped()) {
            throw RefusedException.temporary("node " + join.name()
                    + " cannot join, because all members are stopping; try again when they have ended");
        }
        if (known != null && !known.nodeId().equals(join.nodeId())) {
            awaitDeparture(known, "name");
            throw new RefusedException("a node named " + join.name()
                    + " is already a member with another data directory. If the joining node"
                    + " is that member and has lost its data, start"
                    + " it under the address " + known.toMember().address()
                    + ". Otherwise, drain the member first or choose another name");
        }
        for (CatalogNode other : catalog.nodes().values()) {
            if (other.name().equals(join.name())) {
                continue;
            }
            if (other.nodeId().equals(join.nodeId())) {
                throw new RefusedException("the data directory belongs to node " + other.name() + ", not to "
                        + join.name() + "; start the node under its original name");
            }
            if (!join.discovers() && other.host().equals(join.host()) && other.port() == join.port()) {
                awaitDeparture(other, "address");
                throw new RefusedException("the address " + other.toMember().address() + " belongs to node "
                        + other.name() + "; drain that node first, or choose another address");
            }
        }
        if (known == null) {
            // Make the join time later than every finished operation, even if the clock is wrong. The history may
            // record the removal of an earlier node with the same name. If that removal seemed to come after this join,
            // the new node would count as removed.
            long joined = Math.max(context.now(), catalog.lastEndMillis() + 1);
            edit.put(new CatalogNode(
                    join.name(),
                    join.host(),
                    join.port(),
                    join.nodeId(),
                    join.zone(),
                    joined,
                    Lifecycle.JOINING,
                    context.now(),
                    ShardStamps.NEVER));
            decisions.add("node " + join.name() + " is joining");
        } else {
            CatalogNode now = known.at(join.host(), join.port()).withZone(join.zone());
            if (!now.equals(known)) {
                edit.put(now);
                decisions.add("node " + join.name() + " is at " + now.toMember().address()
                        + (join.zone().isEmpty() ? "" : " in zone " + join.zone()));
            }
        }
    }

    /** Refuses a join only temporarily if the member in its way is disposable, and has ended or is about to end. */
    private void awaitDeparture(CatalogNode member, String what) throws RefusedException {
        if (context.isFading(member.name())) {
            throw RefusedException.temporary("the " + what + " still belongs to the disposable node " + member.name()
                    + ", which is about to be removed; try again shortly");
        }
    }

    private boolean hasStopped() {
        return stopIsFinal
                && catalog.nodes().values().stream().allMatch(node -> node.lifecycle() == Lifecycle.DRAINING);
    }

    void drain(PlacementRequest.Drain drain) throws RefusedException {
        if (!catalog.nodes().containsKey(drain.node()) && catalog.hasReleased(drain.node(), 0)) {
            return; // This is a retry of a drain that has already completed.
        }
        CatalogNode node = node(drain.node());
        if (node.lifecycle() == Lifecycle.DRAINING) {
            return;
        }
        // A disposable node ends whatever the answer is, so a refusal would only turn its stop into a crash.
        if (!context.isDisposable(node.name())) {
            checkDrain(node);
        }
        edit.put(node.with(Lifecycle.DRAINING, context.now()));
        decisions.add("node " + node.name() + " is draining");
    }

    private void checkDrain(CatalogNode node) throws RefusedException {
        if (catalog.settings().automation() == AutomationSwitches.OFF) {
            throw new RefusedException(
                    "automation is OFF, so the cluster would not move the replicas off the node that is"
                            + " to be drained; set automation to REPAIRS first");
        }
        List<String> staying = catalog.nodes().values().stream()
                .filter(other -> !other.name().equals(node.name()) && other.lifecycle() == Lifecycle.ACTIVE)
                .map(CatalogNode::name)
                .toList();
        int others = staying.size();
        int factor = catalog.settings().replicationFactor();
        if (others < factor) {
            throw new RefusedException("node " + node.name() + " cannot leave: " + others
                    + " nodes would be left, and each shard has " + factor
                    + " replicas, which must be on different nodes. Add a node, or lower the replication"
                    + " factor first");
        }
        List<String> silent =
                staying.stream().filter(other -> !context.isUp(other)).toList();
        if (others - silent.size() < factor) {
            throw RefusedException.temporary("node " + node.name() + " cannot leave as long as "
                    + String.join(", ", silent)
                    + " do not answer: each shard needs " + factor + " replicas, and only " + (others - silent.size())
                    + " reachable nodes would be left. Restart the unreachable nodes, or add a node");
        }
    }

    void stay(PlacementRequest.Stay stay) throws RefusedException {
        CatalogNode node = node(stay.node());
        // A lone member knows whether it is saving its last writes, and admits no other node while it is.
        if (hasStopped() && catalog.nodes().size() > 1) {
            throw new RefusedException("node " + node.name()
                    + " cannot stay, because all members are stopping and the cluster is saving its"
                    + " last writes; start a new instance instead");
        }
        if (node.lifecycle() == Lifecycle.DRAINING) {
            edit.put(node.with(Lifecycle.ACTIVE, context.now()));
            decisions.add("node " + node.name() + " stays in the cluster because its drain was cancelled");
        }
    }

    private CatalogNode node(String name) throws RefusedException {
        CatalogNode node = catalog.nodes().get(name);
        if (node == null) {
            throw new RefusedException("there is no node " + name + " that stores data");
        }
        return node;
    }

    void set(PlacementRequest.SetReplicationFactor set) throws RefusedException {
        if (set.replicas() < 1 || set.replicas() > MAX_REPLICAS) {
            throw new RefusedException("replication factor " + set.replicas() + ": must be within 1-" + MAX_REPLICAS);
        }
        CatalogSettings settings = catalog.settings();
        if (settings.replicationFactor() != set.replicas()) {
            edit.put(settings.withReplicationFactor(set.replicas()));
            decisions.add(
                    "the replication factor changed from " + settings.replicationFactor() + " to " + set.replicas());
        }
    }

    void set(PlacementRequest.SetAutomation set) {
        CatalogSettings settings = catalog.settings();
        if (settings.automation() != set.automation()) {
            edit.put(settings.with(set.automation()));
            decisions.add("automation changed from " + settings.automation() + " to " + set.automation());
        }
    }

    void set(PlacementRequest.HoldUpgrade hold) throws RefusedException {
        CatalogSettings settings = catalog.settings();
        if (settings.upgradeHeld() == hold.held()) {
            return;
        }
        if (settings.version() == ClusterVersion.FIRST) {
            throw RefusedException.temporary(
                    "the upgrade cannot be put on hold, because the cluster still runs at the version of release"
                            + " 0.0.1, which lacks that feature. To keep the cluster at that version, start the"
                            + " updated nodes with maxClusterVersion(1) instead");
        }
        edit.put(settings.withUpgradeHeld(hold.held()));
        decisions.add(hold.held() ? "upgrades are held" : "upgrades are no longer held");
    }
}
