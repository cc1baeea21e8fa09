package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader of each group, based on reports from local replicas and on lost connections to peers. Updates the
 * routes and notifies the application's listeners when a leader changes. Thread-safe.
 */
public final class LeaderTracker implements GroupListener {

    /** Receives the committed members of a group that has a replica on this node. Called on the group's event loop. */
    public interface MembersListener {
        void committed(int groupId, Configuration configuration);
    }

    private static final Logger LOG = LoggerFactory.getLogger(LeaderTracker.class);

    private final String self;
    private final Router router;
    private final Peers peers;
    private final Map<Integer, ShardHost> hosts;
    private final EventDispatcher events;
    private final MembersListener members;
    private final Runnable tellOthers;

    /**
     * Creates a tracker.
     *
     * @param hosts a live view of the open replicas, by group
     * @param tellOthers schedules a status message that reports to the other nodes which groups this node leads
     */
    public LeaderTracker(
            String self,
            Router router,
            Peers peers,
            Map<Integer, ShardHost> hosts,
            EventDispatcher events,
            MembersListener members,
            Runnable tellOthers) {
        this.self = self;
        this.router = router;
        this.peers = peers;
        this.hosts = hosts;
        this.events = events;
        this.members = members;
        this.tellOthers = tellOthers;
    }

    @Override
    public void leaderChanged(int groupId, long term, @Nullable String leader) {
        ShardRoute route = router.route(groupId);
        if (route == null || !(leader == null ? route.lost(term) : route.learn(term, leader))) {
            return;
        }
        if (leader == null) {
            LOG.debug("node {}: {} has no leader in term {}", self, GroupName.of(groupId), term);
        } else {
            LOG.debug("node {}: {} is led by {} in term {}", self, GroupName.of(groupId), leader, term);
        }
        announce(groupId, term, leader);
        if (self.equals(leader)) {
            tellOthers.run();
        }
    }

    @Override
    public void configurationChanged(int groupId, Configuration committed) {
        members.committed(groupId, committed);
    }

    @Override
    public void failed(int groupId, String reason, Throwable cause) {
        router.localGone(groupId);
        publish(groupId, new ClusterEvent.ShardStateChanged(groupId, ShardInfo.State.FAILED));
    }

    /**
     * Handles the loss of the connection to {@code peer}. This node forgets that the peer leads any shard, except for
     * shards that have a local replica. For those shards, the local replica reports who the leader is.
     */
    public void peerLost(String peer) {
        RouteTable table = router.table();
        if (table != null) {
            for (ShardRoute route : table.shards()) {
                if (!hosts.containsKey(route.id()) && route.forget(peer)) {
                    announce(route.id(), route.term(), null);
                }
            }
        }
    }

    /**
     * Handles the removal of this node's replica of a shard. From then on, this node learns the shard's leader only
     * from other nodes. If the last known leader is reachable and reports that it still leads the shard, this node
     * keeps that leader. Otherwise this node forgets the leader.
     *
     * <p>Forgetting a former leader matters if the shard elects no new leader. No report of a new leader would then
     * arrive, and this node would send its requests to the former leader forever.
     */
    public void replicaGone(int shard) {
        ShardRoute route = router.route(shard);
        if (route == null || hosts.containsKey(shard)) {
            return;
        }
        String leader = route.leader();
        if (leader != null && !peers.leads(leader, shard) && route.forget(leader)) {
            announce(shard, route.term(), null);
        }
    }

    /** Notifies the application's listeners of a shard's new leader, or that the shard has no leader. */
    public void announce(int shard, long term, @Nullable String leader) {

        ShardInfo.State state = leader == null ? ShardInfo.State.NO_LEADER : ShardInfo.State.SERVING;
        publish(
                shard,
                new ClusterEvent.LeaderChanged(shard, term, Optional.ofNullable(leader)),
                new ClusterEvent.ShardStateChanged(shard, state));
    }

    /**
     * Fires the events, unless {@code group} is the Raft group that stores the cluster's metadata (the catalog). That
     * group is not a shard and is of no interest to applications.
     */
    private void publish(int group, ClusterEvent... news) {
        if (group != Catalog.GROUP) {
            events.fire(news);
        }
    }
}
