package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.replica.HostedShard;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the request router and the application's listeners about changes of the Raft group's leader and members. The
 * router starts to send requests only when the node has become part of a cluster. All methods except the constructor
 * run on the event loop.
 */
final class GroupRoute implements GroupListener {

    /** The ID of the only group. */
    static final int GROUP = 0;

    /** The slots of the only group. */
    static final SlotRange ALL_SLOTS = new SlotRange(0, KeySlot.COUNT - 1);

    private static final Logger LOG = LoggerFactory.getLogger(GroupRoute.class);

    private final String self;
    private final Router router;
    private final EngineRoster roster;
    private final EventDispatcher events;
    private final Runnable changed;
    private final Consumer<String> failure;
    private @Nullable LocalShard shard;
    private long term;
    private @Nullable String leader;
    private ClusterEvent.LeaderChanged announced = new ClusterEvent.LeaderChanged(GROUP, 0, Optional.empty());
    private long membersEpoch;
    private boolean usesLocalReplica;

    /**
     * Creates an instance.
     *
     * @param changed a callback that runs whenever the local replica reports its status; the callback may call
     *     {@link #open} and {@link #update}
     * @param failure receives the reason if the local replica fails
     */
    GroupRoute(
            String self,
            Router router,
            EngineRoster roster,
            EventDispatcher events,
            Runnable changed,
            Consumer<String> failure) {
        this.self = self;
        this.router = router;
        this.roster = roster;
        this.events = events;
        this.changed = changed;
        this.failure = failure;
    }

    /**
     * Opens the router, which starts the operations that have been waiting. Must be called only once.
     *
     * @param local the local replica, or null if the node is storage-less
     */
    void open(EventLoop loop, @Nullable LocalShard local) {
        shard = local;
        router.open(List.of(new Claim(GROUP, HostedShard.EPOCH, List.of(ALL_SLOTS), roster.members())), group -> loop);
        publishMembers();
    }

    @Override
    public void leaderChanged(int groupId, long newTerm, @Nullable String newLeader) {
        term = newTerm;
        leader = newLeader;
        ShardRoute route = router.route(GROUP);
        if (route != null && leader == null) {
            route.lost(term);
        }
        changed.run();
    }

    private void publishLeader(ShardRoute route) {
        if (leader != null) {
            // Tell the router the leader even if the leader has not changed, because the router forgets the leader
            // after a failed request.
            route.learn(term, leader);
        }
        ClusterEvent.LeaderChanged current = new ClusterEvent.LeaderChanged(GROUP, term, Optional.ofNullable(leader));
        if (!current.equals(announced)) {
            announced = current;
            LOG.debug("node {}: the leader in term {} is {}", self, term, leader);
            ShardInfo.State state = leader == null ? ShardInfo.State.NO_LEADER : ShardInfo.State.SERVING;
            events.fire(current, new ClusterEvent.ShardStateChanged(GROUP, state));
        }
    }

    @Override
    public void configurationChanged(int groupId, Configuration committed) {
        List<String> before = roster.members();
        List<String> now = committed.voters();
        if (now.isEmpty()) {
            return;
        }
        roster.membersChanged(committed);
        boolean first = membersEpoch == 0;
        membersEpoch = committed.version() + 1;
        publishMembers();
        changed.run();
        if (first) {
            return; // The first report repeats the status from before the restart.
        }
        for (String node : now) {
            if (!before.contains(node)) {
                LOG.info("node {}: node {} has become a member; the members are {}", self, node, now);
                events.fire(new ClusterEvent.MemberAdded(node, roster.address(node)));
            }
        }
        for (String node : before) {
            if (!now.contains(node)) {
                LOG.info("node {}: node {} is no longer a member; the members are {}", self, node, now);
                events.fire(new ClusterEvent.MemberRemoved(node));
            }
        }
    }

    private void publishMembers() {
        ShardRoute route = router.route(GROUP);
        if (route != null) {
            route.learnReplicas(membersEpoch, roster.members());
        }
    }

    /**
     * Tells the request router which node leads, and whether requests may use the local replica. Requests avoid the
     * local replica if it is not a voter or is waiting for a snapshot. Such a replica may be far behind and would delay
     * the requests.
     */
    void update(RaftStatus raft) {
        ShardRoute route = router.route(GROUP);
        if (route == null) {
            return;
        }
        if (shard != null) {
            offerReplica(shard, raft);
        }
        if (!router.isShutDown()) {
            publishLeader(route);
        }
    }

    private void offerReplica(LocalShard replica, RaftStatus raft) {
        ReplicaStatus local = replica.group().status();
        boolean usable = !local.failed() && (raft.leading() || (raft.voter() && !local.stateLost()));
        if (usable && !usesLocalReplica) {
            router.localAdded(GROUP, replica.endpoint());
        } else if (!usable && usesLocalReplica) {
            router.localGone(GROUP);
        }
        usesLocalReplica = usable;
    }

    @Override
    public void failed(int groupId, String reason, Throwable cause) {
        events.fire(new ClusterEvent.ShardStateChanged(GROUP, ShardInfo.State.FAILED));
        failure.accept(reason + ": " + Objects.requireNonNullElse(cause.getMessage(), cause.toString())
                + ". Correct the cause, and restart the node");
    }
}
