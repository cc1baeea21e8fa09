package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.ObservedNode;
import io.elastickv.embedded.internal.placement.driver.ReplicaSet;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.ReplicaState;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the current state of the nodes and replicas to the placement driver, which splits, merges and moves shards.
 * The state is derived from gossip and load reports. Thread-safe.
 */
final class ClusterObservations implements Observations {

    private final String self;
    private final String zone;
    private final String machine;
    private final Supplier<PeerAddress> address;
    private final int maxVersion;
    private final long disposableGraceMillis;
    private final Membership membership;
    private final Router router;
    private final Peers peers;
    private final Reports reports;
    private final Set<Integer> hosted;

    ClusterObservations(NodeContext context, Membership membership, Reports reports) {
        NodeConfig config = context.config();
        this.self = config.name();
        this.zone = config.placement().zone();
        this.machine = config.placement().machine();
        this.address = context.channel()::localAddress;
        this.maxVersion = config.consensus().maxVersion();
        this.disposableGraceMillis = config.disposableGraceMillis();
        this.membership = membership;
        this.router = context.router();
        this.peers = context.peers();
        this.reports = reports;
        this.hosted = context.hosts().keySet();
    }

    @Override
    public Map<Integer, ReplicaSet> members() {
        Map<Integer, ReplicaSet> groups = new HashMap<>();
        membership.members().all().forEach((group, configuration) -> {
            ShardRoute route = router.route(group);
            groups.put(
                    group,
                    new ReplicaSet(
                            staysInLog(group, configuration) || isDismissed(group, configuration)
                                    ? List.of()
                                    : replicas(group, configuration),
                            route == null ? null : route.leader(),
                            configuration.version(),
                            route == null ? 0 : route.term()));
        });
        return groups;
    }

    /** Returns whether the cluster has given up all the group's replicas, so that their nodes may be removed. */
    private boolean isDismissed(int group, Configuration configuration) {
        return configuration.members().stream().allMatch(peers::isDismissedMember)
                && !hosted.contains(group)
                && !peers.isHeardOf(group);
    }

    /** Returns whether a founder lacks the replica that the layout gives it, because its restore had no room. */
    private boolean staysInLog(int group, Configuration configuration) {
        if (disposableGraceMillis == 0
                || !membership.members().isAsFormed(group, configuration)
                || configuration.voters().size() != 1) {
            return false;
        }
        String founder = MemberId.node(configuration.voters().get(0));
        return (founder.equals(self) || peers.liveStatus(founder) != null)
                && !hosted.contains(group)
                && !peers.isHeardOf(group);
    }

    private List<ReplicaState> replicas(int group, Configuration configuration) {
        Map<String, ReplicaState> byNode = new HashMap<>();
        for (String voter : configuration.voters()) {
            add(group, byNode, voter, true);
        }
        for (String learner : configuration.learners()) {
            add(group, byNode, learner, false);
        }
        return new ArrayList<>(byNode.values());
    }

    /**
     * Adds a member's replica to {@code byNode}, which holds one replica per node. After losing its data directory, a
     * node may have two members in the group: the lost replica and the replacement. In that case, {@code byNode} gets
     * the replacement.
     */
    private void add(int group, Map<String, ReplicaState> byNode, String member, boolean voter) {
        String node = MemberId.node(member);
        String nodeId = membership.identities().nodeIdOf(node);
        boolean lost = nodeId != null && !ShardMembers.isIn(member, nodeId);
        if (lost && byNode.containsKey(node)) {
            return;
        }
        byNode.put(node, new ReplicaState(node, voter, !lost && reports.caughtUp(node, group, voter)));
    }

    /** Returns the reachable nodes that host a voter of the group, starting with this node. */
    List<String> reachableReplicas(int group) {
        Configuration known = membership.members().of(group);
        return known == null
                ? List.of()
                : ShardMembers.nodes(known).stream()
                        .filter(node -> node.equals(self) || peers.isUp(node))
                        .sorted(Comparator.comparing(node -> !node.equals(self)))
                        .toList();
    }

    @Override
    public Map<Integer, Long> sizes() {
        return reports.sizes();
    }

    @Override
    public Map<String, ObservedNode> nodes() {
        Map<String, ObservedNode> nodes = new HashMap<>();
        ClusterLayout layout = membership.layout();
        if (layout != null) {
            for (Member member : layout.members()) {
                String name = member.name();
                String reportedZone = name.equals(self) ? zone : peers.zone(name);
                // A node may have waited for a long time, connected but silent, before it could join.
                long sinceMillis = peers.isUp(name) && reportedZone == null
                        ? Math.max(peers.sinceMillis(name), member.since())
                        : peers.sinceMillis(name);
                nodes.put(
                        name,
                        new ObservedNode(
                                // Report a node as up only once its zone is known. Otherwise the planner would see a
                                // running node without a zone.
                                peers.isUp(name) && reportedZone != null,
                                sinceMillis,
                                reportedZone == null ? "" : reportedZone,
                                router.fullNodes().contains(name) ? 0 : reports.freeBytes(name),
                                movedTo(member),
                                peers.disposableGraceMillis(name, disposableGraceMillis),
                                peers.isLatecomer(name),
                                machineOf(name)));
            }
        }
        return nodes;
    }

    private String machineOf(String node) {
        NodeStatus status = peers.lastStatus(node);
        return node.equals(self) ? machine : status == null ? "" : status.machine();
    }

    private ObservedNode.@Nullable Address movedTo(Member member) {
        NodeStatus status = peers.isUp(member.name()) ? peers.liveStatus(member.name()) : null;
        PeerAddress now = member.name().equals(self)
                ? address.get()
                : status == null ? null : PeerAddress.parse(status.address());
        return now == null || member.isAt(now) ? null : new ObservedNode.Address(now.host(), now.port());
    }

    @Override
    public int versionOf(Set<String> nodes) {
        // Take the minimum of the supported cluster versions over all connected nodes, including nodes that store no
        // data. The cluster upgrades itself to the returned version, and a node that does not support that version
        // could no longer connect.
        Map<String, Integer> versions = peers.versions(maxVersion);
        return versions.keySet().containsAll(nodes) ? Collections.min(versions.values()) : ClusterVersion.FIRST;
    }

    @Override
    public Loads loads() {
        return reports.loads();
    }
}
