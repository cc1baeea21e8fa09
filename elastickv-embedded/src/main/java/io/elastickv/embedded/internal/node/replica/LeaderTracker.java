package io.elastickv.embedded.internal.node.replica;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.GroupListener;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader of each group, from local replicas and from the loss of peers. The routes follow it, and the
 * application's listeners hear of it. Thread-safe.
 */
public final class LeaderTracker implements GroupListener {

    /** Told which members a group with a replica here has for sure; on the group's loop. */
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
     * @param hosts the open replicas by group; others change it
     * @param tellOthers has the other nodes told soon what this one leads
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
        tell(groupId, new ClusterEvent.ShardStateChanged(groupId, ShardInfo.State.FAILED));
    }

    /**
     * The node {@code peer} is not reachable any more: it leads nothing as far as is known here, unless a replica here
     * says so.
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
     * From now on this node knows of the shard what others tell. What its replica said last may never have been true
     * since, and would stand for ever if the shard has no leader now.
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

    /** Tells the application's listeners what a route has learned. */
    public void announce(int shard, long term, @Nullable String leader) {

        ShardInfo.State state = leader == null ? ShardInfo.State.NO_LEADER : ShardInfo.State.SERVING;
        tell(
                shard,
                new ClusterEvent.LeaderChanged(shard, term, Optional.ofNullable(leader)),
                new ClusterEvent.ShardStateChanged(shard, state));
    }

    /** The catalog is no shard, and nothing that applications wait for. */
    private void tell(int group, ClusterEvent... news) {
        if (group != Catalog.GROUP) {
            events.fire(news);
        }
    }
}
