package io.elastickv.embedded.internal.node;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.Readiness;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.routing.Timeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The cluster as this node sees it. Thread-safe. */
final class LocalClusterView implements ClusterView {

    private static final int MAX_ATTRIBUTE_LENGTH = 256;
    private static final int MAX_ATTRIBUTES = 64;

    private final NodeConfig config;
    private final Membership membership;
    private final Peers peers;
    private final Gossip gossip;
    private final Router router;
    private final Map<Integer, ShardHost> hosts;
    private final PlacementView placement;
    private final ControlProtocol control;
    private final ReadinessCheck readiness;
    private final EventDispatcher events;
    private final Supplier<@Nullable String> failure;
    private final Runnable tellOthers;
    private final LostMajorities majorities;

    /**
     * Makes it.
     *
     * @param failure why the node has stopped serving; null if it has not
     * @param tellOthers has the other nodes told soon what is new here
     */
    LocalClusterView(
            NodeContext context,
            Membership membership,
            Gossip gossip,
            PlacementView placement,
            ControlProtocol control,
            ReadinessCheck readiness,
            Supplier<@Nullable String> failure,
            Runnable tellOthers) {
        this.config = context.config();
        this.membership = membership;
        this.peers = context.peers();
        this.gossip = gossip;
        this.router = context.router();
        this.hosts = context.hosts();
        this.placement = placement;
        this.control = control;
        this.readiness = readiness;
        this.events = context.events();
        this.failure = failure;
        this.tellOthers = tellOthers;
        this.majorities = new LostMajorities(config.name(), membership, peers, control, tellOthers);
    }

    @Override
    public String clusterId() {
        return membership.clusterId();
    }

    @Override
    public String localNode() {
        return config.name();
    }

    @Override
    public List<NodeInfo> nodes() {
        return placement.describe(peers.nodes(gossip.own()));
    }

    @Override
    public List<ShardInfo> shards() {
        RouteTable table = router.table();
        if (table == null) {
            return List.of();
        }
        List<ShardInfo> shards = new ArrayList<>();
        for (ShardRoute route : table.shards()) {
            shards.add(info(table, route));
        }
        return List.copyOf(shards);
    }

    @Override
    public ShardInfo shardOfSlot(int slot) {
        if (slot < 0 || slot >= KeySlot.COUNT) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "slot = " + slot + ": must be within 0-" + (KeySlot.COUNT - 1));
        }
        RouteTable table = openTable();
        return info(table, table.ofSlot(slot));
    }

    private ShardInfo info(RouteTable table, ShardRoute route) {
        String leader = route.leader();
        ShardInfo.State state = leader == null ? ShardInfo.State.NO_LEADER : ShardInfo.State.SERVING;
        ShardHost host = hosts.get(route.id());
        if (host != null && host.group().status().failed()) {
            state = ShardInfo.State.FAILED;
        }
        return new ShardInfo(
                route.id(),
                table.slotsOf(route),
                route.epoch(),
                route.replicas(),
                Optional.ofNullable(leader),
                route.term(),
                state);
    }

    private RouteTable openTable() {
        RouteTable table = router.table();
        if (table == null) {
            throw new UnavailableException("node " + config.name() + ": the cluster has not formed yet");
        }
        return table;
    }

    private ShardRoute route(int shardId) {
        for (ShardRoute route : openTable().shards()) {
            if (route.id() == shardId) {
                return route;
            }
        }
        throw new InvalidRequestException(
                InvalidRequestException.Reason.INVALID_ARGUMENT, "shard = " + shardId + ": there is no such shard");
    }

    @Override
    public List<ReplicaInfo> replication(int shardId, Duration timeout) {
        ShardRoute route = route(shardId);
        long deadlineNanos = deadline(timeout);
        String problem = "no leader is known";
        while (System.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (leader != null) {
                List<ReplicaInfo> answer = control.replication(leader, shardId, deadlineNanos);
                if (answer != null) {
                    return answer;
                }
                problem = "node " + leader + " did not answer as its leader";
            }
            if (!Waiting.pause(10)) {
                break;
            }
        }
        throw new UnavailableException("shard " + shardId + ": " + problem + " within " + timeout);
    }

    @Override
    public Readiness readiness(String node, Duration timeout) {
        List<String> names = nodes().stream().map(NodeInfo::name).toList();
        if (!names.contains(node)) {
            throw invalid("node = " + node + ": there is no such node, but " + names);
        }
        return readiness.of(node, timeout);
    }

    @Override
    public List<LostMajority> lostMajorities(Set<String> lostNodes, Duration timeout) {
        openTable();
        return majorities.find(lostNodes, deadline(timeout));
    }

    @Override
    public List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        openTable();
        return majorities.goOnWithout(lostNodes, deadline(timeout));
    }

    @Override
    public void transferLeadership(int shardId, String target, Duration timeout) {
        ShardRoute route = route(shardId);
        if (!route.replicas().contains(target)) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "shard " + shardId + " has no replica on node " + target + ", but on " + route.replicas());
        }
        if (config.driving().on()) {
            // So that it stays there: the node becomes the preferred leader.
            placement.transfer(shardId, target, timeout);
            return;
        }
        long deadlineNanos = deadline(timeout);
        while (System.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (target.equals(leader)) {
                return;
            }
            if (leader != null) {
                control.transfer(leader, shardId, target, deadlineNanos);
            }
            if (!Waiting.pause(10)) {
                break;
            }
        }
        throw new UnavailableException("shard " + shardId + ": its leadership did not go to " + target + " within "
                + timeout + "; it is led by " + route.leader());
    }

    @Override
    public void addReplica(int shardId, String target, Duration timeout) {
        change(shardId, true, target, timeout);
    }

    @Override
    public void removeReplica(int shardId, String target, Duration timeout) {
        change(shardId, false, target, timeout);
    }

    private void change(int shardId, boolean add, String target, Duration timeout) {
        ShardRoute route = route(shardId);
        ReplicaProtocol.Change change = new ReplicaProtocol.Change(shardId, add, target);
        long deadlineNanos = deadline(timeout);
        boolean begun = false;
        String problem = "no leader is known";
        while (System.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (leader != null) {
                Answer answer = control.change(leader, change, deadlineNanos);
                if (answer == null) {
                    if (!begun || System.nanoTime() - deadlineNanos < 0) { // what it said before tells more
                        problem = "node " + leader + " did not answer as its leader";
                    }
                    begun = true; // perhaps
                } else {
                    switch (answer.state()) {
                        case DONE -> {
                            if (begun) {
                                return;
                            }
                            throw invalid("shard " + shardId + ": " + answer.text() + (add ? " already" : ""));
                        }
                        case REFUSED -> throw invalid("shard " + shardId + ": " + answer.text());
                        case LATER -> {
                            begun = true;
                            problem = answer.text();
                        }
                        case NO_LEADER -> problem = "node " + leader + " does not lead it any more";
                    }
                }
            }
            if (!Waiting.pause(10)) {
                break;
            }
        }
        String trouble = route.trouble();
        throw new UnavailableException(
                "shard " + shardId + ": " + (add ? "no replica on node " : "a replica still on node ") + target
                        + " after " + timeout + ": " + problem + (trouble == null ? "" : "; " + trouble));
    }

    private static InvalidRequestException invalid(String message) {
        return new InvalidRequestException(InvalidRequestException.Reason.INVALID_ARGUMENT, message);
    }

    private static long deadline(Duration timeout) {
        return System.nanoTime() + Timeouts.nanos(timeout);
    }

    @Override
    public ClusterLoads loads(Duration timeout) {
        return placement.loads(timeout);
    }

    @Override
    public double[] slotLoads(Duration timeout) {
        return placement.slotLoads(timeout);
    }

    @Override
    public List<OperationInfo> operations() {
        return placement.operations();
    }

    @Override
    public PlanInfo plan(Duration timeout) {
        return placement.plan(timeout);
    }

    @Override
    public Automation automation() {
        return placement.automation();
    }

    @Override
    public void setAutomation(Automation automation, Duration timeout) {
        placement.setAutomation(automation, timeout);
    }

    @Override
    public int replicationFactor() {
        return placement.replicationFactor();
    }

    @Override
    public void setReplicationFactor(int replicas, Duration timeout) {
        placement.setReplicationFactor(replicas, timeout);
    }

    @Override
    public void drainNode(String target, Duration timeout) {
        placement.drain(target, timeout);
    }

    @Override
    public void cancelDrain(String target, Duration timeout) {
        placement.cancelDrain(target, timeout);
    }

    @Override
    public int splitShard(int shardId, int firstSlot, Duration timeout) {
        return placement.split(shardId, firstSlot, timeout);
    }

    @Override
    public void mergeShards(int leftShardId, Duration timeout) {
        placement.merge(leftShardId, timeout);
    }

    @Override
    public void moveReplica(int shardId, String from, String to, Duration timeout) {
        placement.move(shardId, from, to, timeout);
    }

    @Override
    public void setAttribute(String name, String value) {
        checkAttribute("attribute name", name);
        checkAttribute("attribute value", value);
        gossip.setAttribute(name, value, MAX_ATTRIBUTES);
        tellOthers.run();
    }

    private static void checkAttribute(String field, @Nullable String text) {
        if (text == null || text.length() > MAX_ATTRIBUTE_LENGTH) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    field + " has " + (text == null ? "no" : text.length()) + " characters: must have at most "
                            + MAX_ATTRIBUTE_LENGTH);
        }
    }

    @Override
    public void addListener(ClusterEvents listener) {
        events.add(listener);
        String reason = failure.get();
        if (reason != null) {
            // It would never hear of what it most needs to know.
            events.fireTo(listener, late -> late.nodeFailed(reason));
        }
    }

    @Override
    public void removeListener(ClusterEvents listener) {
        events.remove(listener);
    }
}
