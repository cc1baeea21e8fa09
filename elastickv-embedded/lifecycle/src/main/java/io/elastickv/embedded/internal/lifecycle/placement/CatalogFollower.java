package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.lifecycle.membership.CatalogMirror;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.CatalogFile;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies changes of the catalog (the cluster's metadata) to this node's member list, routes and preferred leaders.
 * Also fires the corresponding cluster events. Runs on the node's control thread.
 */
public final class CatalogFollower implements CatalogMirror.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogFollower.class);

    private final String self;
    private final Membership membership;
    private final Router router;
    private final NodeThreads threads;
    private final NodeChannel channel;
    private final Peers peers;
    private final Map<Integer, ShardHost> hosts;
    private final EventDispatcher events;
    private final Consumer<Boolean> released;
    private volatile @Nullable CatalogFile file;
    private long savedRevision;

    /**
     * Creates a follower.
     *
     * @param released called when the cluster has removed this node, provided that the node stores data. The argument
     *     is true if the node was removed at the end of a drain, after all its replicas had moved away.
     */
    CatalogFollower(NodeContext context, Membership membership, Consumer<Boolean> released) {
        this.self = context.config().name();
        this.threads = context.threads();
        this.membership = membership;
        this.router = context.router();
        this.channel = context.channel();
        this.peers = context.peers();
        this.hosts = context.hosts();
        this.events = context.events();
        this.released = released;
    }

    /** Sets the file to which {@link #save} writes the catalog. */
    void saveTo(CatalogFile other) {
        file = other;
    }

    @Override
    public void changed(CatalogState before, CatalogState after) {
        threads.assertOnControlThread();
        router.learn(claims(after, membership.members()));
        prefer(after);
        relieve(after);
        members(before, after);
        fireOperationEvents(before, after);
        if (before.revision() > 0) {
            decisions(before, after).forEach(events::fire);
        }
    }

    /** Returns the events for changes of members and settings. Events for placement operations are not included. */
    static List<ClusterEvent> decisions(CatalogState before, CatalogState after) {
        List<ClusterEvent> decisions = new ArrayList<>();
        for (CatalogNode node : after.nodes().values()) {
            CatalogNode earlier = before.nodes().get(node.name());
            if (earlier == null) {
                decisions.add(new ClusterEvent.MemberAdded(
                        node.name(), node.toMember().address()));
            } else if (earlier.lifecycle() != node.lifecycle()) {
                decisions.add(new ClusterEvent.MemberLifecycleChanged(
                        node.name(),
                        NodeInfo.Lifecycle.valueOf(earlier.lifecycle().name()),
                        NodeInfo.Lifecycle.valueOf(node.lifecycle().name())));
            }
        }
        for (String node : before.nodes().keySet()) {
            if (!after.nodes().containsKey(node)) {
                decisions.add(new ClusterEvent.MemberRemoved(node));
            }
        }
        if (before.settings().replicationFactor() != after.settings().replicationFactor()) {
            decisions.add(new ClusterEvent.ReplicationFactorChanged(
                    before.settings().replicationFactor(), after.settings().replicationFactor()));
        }
        if (before.settings().automation() != after.settings().automation()) {
            decisions.add(new ClusterEvent.AutomationChanged(
                    Automation.valueOf(before.settings().automation().name()),
                    Automation.valueOf(after.settings().automation().name())));
        }
        return decisions;
    }

    /**
     * Saves the catalog (the cluster's metadata) to disk if the catalog has changed since the last call. Call this
     * method periodically and when the node closes.
     */
    void save(CatalogState state) {
        CatalogFile present = file;
        if (present != null && state.revision() > savedRevision) {
            savedRevision = state.revision();
            present.save(state);
        }
    }

    /**
     * Returns the information that the request router needs about each shard: the shard's slots, and the nodes that
     * hold the shard's replicas. The slots come from the catalog (the cluster's metadata). The nodes come from the
     * shard's Raft configuration.
     */
    public static List<Claim> claims(CatalogState state, ShardMembers members) {
        List<Claim> claims = new ArrayList<>();
        for (CatalogShard shard : state.shards().values()) {
            Configuration known = members.of(shard.id());
            claims.add(new Claim(
                    shard.id(),
                    shard.epoch(),
                    List.of(shard.slots()),
                    known == null ? List.of() : ShardMembers.nodes(known)));
        }
        return claims;
    }

    private void prefer(CatalogState after) {
        hosts.values().forEach(host -> applyTo(host, after));
    }

    /**
     * Passes each shard's heavily read keys, which the catalog (the cluster's metadata) lists, to the shard's route.
     * This node then spreads the reads of these keys over all replicas of the shard. Every other node does the same.
     */
    private void relieve(CatalogState after) {
        for (CatalogShard shard : after.shards().values()) {
            ShardRoute route = router.route(shard.id());
            if (route != null) {
                route.relieved(shard.relieved().stream().map(RelievedKey::key).collect(Collectors.toSet()));
            }
        }
    }

    /**
     * Applies the catalog's settings to a local replica, unless the replica already has the settings from this revision
     * of the catalog.
     */
    void applyTo(ShardHost host, CatalogState state) {
        if (!host.follows(state.revision())) {
            return;
        }
        CatalogShard shard = state.group(host.groupId());
        if (shard == null) {
            return;
        }
        if (ClusterFeature.QUIESCENCE.isIn(state.settings().version())) {
            host.loop().executeUnlessEnded(host.group()::allowQuiescence);
        }
        if (shard.id() == Catalog.GROUP) {
            return;
        }
        host.prefer(shard.preferredLeader());
        List<Bytes> relieved = shard.relieved().stream().map(RelievedKey::key).toList();
        host.loop().executeUnlessEnded(() -> host.endpoint().relieve(relieved));
    }

    private void members(CatalogState before, CatalogState after) {
        // After a crash, the stored member list may have a node that has joined and left since the catalog was saved.
        ClusterLayout stored = membership.layout();
        if (before.nodes().equals(after.nodes())
                && (stored == null
                        || stored.members().stream()
                                .allMatch(member -> after.nodes().containsKey(member.name())))) {
            return;
        }
        List<Member> members =
                after.nodes().values().stream().map(CatalogNode::toMember).toList();
        ClusterLayout earlier = membership.layout();
        ClusterLayout layout = membership.roster(new ClusterLayout.Roster(after.revision(), members));
        if (layout == null) {
            return;
        }
        peers.layout(layout);
        // Take the members from the cluster layout that this node has stored on disk. After a restart, the stored
        // layout may be newer than this node's copy of the catalog (the cluster's metadata).
        for (Member member : layout.members()) {
            Member known =
                    earlier == null ? null : earlier.member(member.name()).orElse(null);
            if (known == null || !known.address().equals(member.address())) {
                LOG.info(
                        "node {}: {} {} {}",
                        self,
                        member.name(),
                        known == null ? "has joined the cluster at" : "has moved to",
                        member.address());
                channel.learnPeer(member.name(), new PeerAddress(member.host(), member.port()));
            }
        }
        for (CatalogNode node : before.nodes().values()) {
            if (layout.member(node.name()).isEmpty()) {
                LOG.info("node {}: {} has been removed from the cluster", self, node.name());
                channel.forgetPeer(node.name());
            }
        }
        // Detect whether the cluster has removed this node: the member list from disk contains this node, but the new
        // list does not. Do not compare with "before", which holds only what this node has received since its start. If
        // the node was removed while it was down, "before" does not list the node either, and the removal would go
        // unnoticed.
        Member was = earlier == null ? null : earlier.member(self).orElse(null);
        if (was != null && layout.member(self).isEmpty()) {
            released.accept(after.hasReleased(self, was.since()));
        }
    }

    private void fireOperationEvents(CatalogState before, CatalogState after) {
        if (before.revision() == 0) {
            return; // This is the node's first copy of the catalog, so fire no events for the operations in it.
        }
        after.running().forEach((id, operation) -> {
            if (id >= before.nextOperation()) {
                events.fire(new ClusterEvent.OperationStarted(OperationInfos.of(operation)));
            }
        });
        Set<Long> ended = before.past().stream().map(PastOperation::id).collect(Collectors.toSet());
        after.past().forEach(past -> {
            boolean known = ended.contains(past.id());
            if (!known && past.id() >= before.nextOperation()) {
                events.fire(new ClusterEvent.OperationStarted(OperationInfos.begun(past)));
            }
            if (!known) {
                events.fire(new ClusterEvent.OperationEnded(OperationInfos.of(past)));
            }
        });
    }
}
