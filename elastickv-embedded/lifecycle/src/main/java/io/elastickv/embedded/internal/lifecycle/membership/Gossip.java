package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.NodeAttributes;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.MajorityClock;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges status messages between nodes. A status contains the node's attributes, the identities of data directories,
 * and the leaders and members of shards. Thread-safe.
 *
 * <p>A node without a replica of a shard uses the status messages to route requests to the shard. The routing
 * information is only a hint. The node that receives a request checks its own state to decide whether it can serve the
 * request.
 */
public final class Gossip {

    /** Is notified when the known leader of a shard changes. */
    public interface LeaderListener {
        void leaderChanged(int shard, long term, @Nullable String leader);
    }

    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final byte[] NOTHING = {};

    private final NodeConfig config;
    private final String nodeId;
    private final NodeChannel channel;
    private final Peers peers;
    private final EventDispatcher events;
    private final MajorityClock clock;
    private final Identities identities;
    private final ShardMembers members;
    private final Map<Integer, ShardHost> shards;
    private final Router router;
    private final CatalogMirror catalog;
    private final LeaderListener listener;
    private final Membership membership;
    private final ClusterVersion version;
    private final Slowdown slowdown;
    private final StatusTurns turns = new StatusTurns();
    private volatile @Nullable NodeStatus lastSent;
    private final Map<String, String> attributes = new ConcurrentHashMap<>();

    /**
     * Registers the handler for status messages.
     *
     * @param clock receives the other members' clock readings, and supplies the reading that this node sends
     */
    public Gossip(
            NodeContext context,
            String nodeId,
            MajorityClock clock,
            Membership membership,
            CatalogMirror catalog,
            LeaderListener listener) {
        this.config = context.config();
        this.nodeId = nodeId;
        this.channel = context.channel();
        this.peers = context.peers();
        this.events = context.events();
        this.clock = clock;
        this.identities = membership.identities();
        this.members = membership.members();
        this.membership = membership;
        this.shards = context.hosts();
        this.router = context.router();
        this.catalog = catalog;
        this.listener = listener;
        this.version = context.version();
        this.slowdown = context.threads().slowdown();
        channel.rpc().register(RpcMethods.ROUTINE_STATUS, this::receive);
        channel.rpc().register(RpcMethods.NODE_STATUS, (from, payload, responder) -> {
            turns.owe(from);
            receive(from, payload, responder);
        });
    }

    private void receive(String from, ByteBuffer payload, Responder responder) {
        NodeStatus status = NodeStatus.decode(payload);
        if (from.isEmpty()) {
            // Always reply with this node's status if the sender has a duplicate node name, which an empty "from"
            // indicates. Suppose that process A is known as "n1", and process B starts with the same name. This
            // node sends its periodic status messages for "n1" only to A. This reply is therefore B's only way to
            // receive the status.
            responder.reply(own().encode());
            return;
        }
        responder.reply(answer(status));
        onStatus(from, status);
    }

    /** Returns the live map of the attributes that this node sends with its status. */
    public Map<String, String> attributes() {
        return attributes;
    }

    /** Returns this node's current status. */
    public NodeStatus own() {
        Map<Integer, NodeStatus.Shard> reported = new TreeMap<>();
        shards.forEach((id, host) -> {
            ReplicaStatus status = host.group().status();
            boolean leads = status.role() == Role.LEADER;
            if (leads || status.leader() == null) {
                Configuration committed = members.of(id);
                boolean asFormed = committed == null || members.isAsFormed(id, committed);
                reported.put(id, new NodeStatus.Shard(status.term(), leads, asFormed ? null : committed));
            }
        });
        return new NodeStatus(
                channel.localAddress().toString(),
                nodeId,
                config.storageless(),
                config.placement().zone(),
                catalog.state().revision(),
                new TreeMap<>(attributes),
                successions(),
                reported,
                config.consensus().maxVersion(),
                clock.ownMillis(),
                router.fullNodes().contains(config.name()),
                config.placement().machine(),
                peers.pace(config.name()));
    }

    private List<DirectoryReplacement> successions() {
        ClusterLayout layout = identities.layout();
        return layout == null ? List.of() : layout.replacements();
    }

    /** Sends this node's status to all reachable nodes. */
    public void broadcast() {
        turns.unsettle();
        send(own(), peers.others(), RpcMethods.NODE_STATUS, false);
    }

    /** Sends the periodic status. Must be called every {@link Peers#STATUS_MILLIS}. */
    public void tick() {
        NodeStatus status = own();
        NodeStatus before = lastSent;
        if (before == null
                || status.hasNewsSince(before)
                || lacksInformation(status)
                || !version.isActive(ClusterFeature.RESTING_LINKS)) {
            turns.unsettle();
        }
        List<String> others = peers.others();
        // A node that is still entering the cluster sends no status, and so cannot ask for one.
        others.stream().filter(peer -> peers.liveStatus(peer) == null).forEach(turns::owe);
        List<String> chosen = turns.next(others);
        send(
                status,
                chosen == null ? others : chosen,
                chosen == null ? RpcMethods.NODE_STATUS : RpcMethods.ROUTINE_STATUS,
                true);
    }

    private boolean lacksInformation(NodeStatus status) {
        RouteTable table = router.table();
        ShardRoute catalogRoute = router.route(Catalog.GROUP);
        return table == null
                || catalogRoute == null
                || catalogRoute.leader() == null
                || table.shards().stream().anyMatch(route -> route.leader() == null)
                || !status.shards().values().stream().allMatch(NodeStatus.Shard::leads)
                || peers.isOutdated(status.catalogRevision());
    }

    private void send(NodeStatus status, List<String> receivers, int method, boolean periodic) {
        lastSent = status;
        byte[] bytes = status.encode();
        for (String peer : receivers) {
            long sentNanos = config.environment().nanoTime();
            Runnable measure =
                    () -> peers.recordRoundTrip(peer, config.environment().nanoTime() - sentNanos);
            Consumer<ByteBuffer> onAnswer = answer -> {
                measure.run();
                peers.recordAnswer(peer, true);
                if (answer.hasRemaining()) {
                    onStatus(peer, NodeStatus.decode(answer));
                }
            };
            RpcCallback callback = RpcCallback.of(onAnswer, failure -> {
                measure.run();
                // A burst of broadcasts can fail within one short stall.
                if (periodic) {
                    peers.recordAnswer(peer, false);
                }
                turns.owe(peer);
            });
            channel.rpc().call(peer, method, bytes, slowdown.stretch(TIMEOUT_NANOS), callback);
        }
    }

    /**
     * Returns the response to another node's status. The response is normally empty, but is this node's own status in
     * two cases:
     *
     * <ul>
     *   <li>The sender knows an older revision of the catalog (the cluster's metadata).
     *   <li>The sender has a different list of replaced data directories.
     * </ul>
     */
    private byte[] answer(NodeStatus status) {
        boolean knowsAll = status.replacements().equals(successions())
                && status.catalogRevision() >= catalog.state().revision();
        return knowsAll ? NOTHING : own().encode();
    }

    /** Applies the status that node {@code from} has sent. */
    private void onStatus(String from, NodeStatus status) {
        if (!status.replacements().equals(successions())) {
            membership.successions(status.replacements());
        }
        if (identities.isReplaced(from, status.nodeId())) {
            return; // Ignore a sender whose data directory was replaced. The response tells it so.
        }
        NodeStatus before = peers.liveStatus(from);
        peers.recordStatus(from, status);
        if (peers.isUp(from)) {
            NodeAttributes.change(from, before == null ? Map.of() : before.attributes(), status.attributes())
                    .ifPresent(events::fire);
        }
        router.fullNodes().set(from, status.full() && peers.isUp(from));
        router.writeLimits().learn(from, peers.isUp(from) ? status.attributes() : Map.of());
        if (!status.storageless() && status.clockMillis() != NodeStatus.NO_CLOCK) {
            clock.recordTime(from, status.clockMillis());
        }
        // A node that has not entered a cluster hears every cluster, including one that the node will not enter.
        // A dismissed node may have revisions that the cluster has given up.
        if (identities.layout() != null && !peers.isDismissed(from)) {
            catalog.heard(from, status.catalogRevision());
        }
        if (router.table() == null) {
            return;
        }
        status.shards().forEach((id, shard) -> {
            Configuration configuration = shard.configuration();
            if (configuration != null && members.learn(id, configuration)) {
                membership.membersChanged(id);
            }
            ShardRoute route = router.route(id);
            if (!shard.leads()) {
                membership.leaderless(from, id);
                if (route != null
                        && from.equals(route.leader())
                        && shard.term() >= route.term()
                        && !shards.containsKey(id)
                        && route.forget(from)) {
                    // Tell the listener now that the shard has no leader. Do not wait for the next leader, because the
                    // shard may never elect one.
                    listener.leaderChanged(id, route.term(), null);
                }
            }
            if (route != null && shard.leads() && route.learn(shard.term(), from)) {
                listener.leaderChanged(id, shard.term(), from);
            }
        });
    }
}
