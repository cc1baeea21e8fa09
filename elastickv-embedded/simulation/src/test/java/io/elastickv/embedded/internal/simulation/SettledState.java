package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.Tombstone;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks the conditions that a cluster of production nodes must reach after the last fault. */
final class SettledState {

    private final Simulation simulation;

    SettledState(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Returns the leader with the highest term, or null if there is none or its process is not running. */
    @Nullable
    Replica leader(int group) {
        Replica best = null;
        for (Node node : simulation.nodes) {
            Replica replica = node.replica(group);
            if (replica != null
                    && replica.group.status().role() == Role.LEADER
                    && (best == null
                            || best.group.status().term()
                                    < replica.group.status().term())) {
                best = replica;
            }
        }
        return best != null && best.process.isRunning() ? best : null;
    }

    /** Returns whether every group is healthy and has enough replicas to survive the loss of any one node's data. */
    boolean canLoseOne() {
        return simulation.scenario.replicas >= 3
                && simulation.catalog().nodes().size() == simulation.present.size()
                && unmetCondition() == null
                && simulation.present.stream()
                        .flatMap(node -> node.process().replicas.values().stream())
                        .noneMatch(replica -> replica.group.status().memoryLost());
    }

    /** Returns a description of the first unmet condition, or null if the cluster has settled and is consistent. */
    @Nullable
    String unmetCondition() {
        CatalogState state = simulation.catalog();
        if (!state.running().isEmpty()) {
            return "operations are still running: " + state.running().values();
        }
        for (Tombstone tombstone : state.tombstones().values()) {
            if (!tombstone.nodes().isEmpty()) {
                return "the tombstone of shard " + tombstone.shard() + " still lists the nodes " + tombstone.nodes();
            }
        }
        int next = 0;
        Map<Integer, SlotRange> bySlot = new TreeMap<>();
        state.shards().values().forEach(shard -> bySlot.put(shard.slots().first(), shard.slots()));
        for (SlotRange slots : bySlot.values()) {
            if (slots.first() != next) {
                return "slot " + next + " has no owner or several owners: "
                        + state.shards().values();
            }
            next = slots.last() + 1;
        }
        if (next != KeySlot.COUNT) {
            return "slot " + next + " has no owner";
        }
        Map<String, Map<Integer, String>> expected = new TreeMap<>();
        simulation.nodeNames.forEach(node -> expected.put(node, new TreeMap<>()));
        Set<Integer> groups = new TreeSet<>(state.shards().keySet());
        groups.add(Catalog.GROUP);
        for (int group : groups) {
            String unmetCondition = unmetCondition(state, group, expected);
            if (unmetCondition != null) {
                return (group == Catalog.GROUP ? "the catalog" : "shard " + group) + ": " + unmetCondition;
            }
        }
        for (Node node : simulation.present) {
            SimProcess process = node.process();
            RealNode host = process == null ? null : process.real;
            if (process == null || host == null) {
                return node.name + " is down";
            }
            Map<Integer, String> wanted = expected.getOrDefault(node.name, Map.of());
            Map<Integer, String> open = new TreeMap<>();
            process.replicas.forEach((group, replica) -> open.put(group, replica.member));
            // A node that has left the cluster may keep its replicas on disk, because those replicas are never used
            // again.
            boolean isMember = state.nodes().containsKey(node.name);
            if (isMember && (!host.held().equals(wanted) || !open.equals(wanted))) {
                return node.name + " holds " + host.held() + ", has open " + open + ", should have " + wanted;
            }
            if (!NodeInspection.unsettledChildren(host.node).isEmpty()) {
                return node.name + " has child shards that still depend on their parent's log: "
                        + NodeInspection.unsettledChildren(host.node);
            }
            if (host.catalog().revision() != state.revision()) {
                return node.name + " knows revision " + host.catalog().revision() + " of the catalog, not "
                        + state.revision();
            }
        }
        return null;
    }

    private @Nullable String unmetCondition(CatalogState state, int group, Map<String, Map<Integer, String>> expected) {
        Replica leader = leader(group);
        if (leader == null) {
            return "it has no leader";
        }
        ReplicaStatus status = leader.group.status();
        Configuration committed = status.committedConfiguration();
        // A run is shorter than the time for which shards keep their surplus replicas after a disposable node joined.
        boolean mayHaveSurplus = simulation.scenario.isDisposable() && group != Catalog.GROUP;
        if (!leader.core.configuration().equals(committed)
                || (!mayHaveSurplus && !committed.learners().isEmpty())) {
            return "its members are changing: " + committed;
        }
        long staying = state.nodes().values().stream()
                .filter(node -> node.lifecycle() == NodeState.Lifecycle.ACTIVE)
                .count();
        long wanted = group == Catalog.GROUP
                ? Catalog.replicas((int) staying)
                : Math.min(state.settings().replicationFactor(), staying);
        if (mayHaveSurplus
                ? committed.voters().size() < wanted
                : committed.voters().size() != wanted) {
            return "it has " + committed.voters() + ", not " + wanted + " members";
        }
        for (String member : committed.members()) {
            Map<Integer, String> its = expected.get(MemberId.node(member));
            if (its == null || its.put(group, member) != null) {
                return "two of its members are on one node: " + committed.members();
            }
        }
        for (PeerProgress progress : leader.core.progress()) {
            if (progress.matchIndex() < status.commitIndex()) {
                return progress.peer() + " has not caught up";
            }
        }
        CatalogShard shard = state.group(group);
        ShardStateMachine.Ownership owned = leader.machine.ownership();
        if (group != Catalog.GROUP
                && (shard == null
                        || owned.epoch() != shard.epoch()
                        || !owned.slots().ranges().equals(List.of(shard.slots()))
                        || owned.given() != null)) {
            return "it owns " + owned + ", but the catalog has " + shard;
        }
        return null;
    }
}
