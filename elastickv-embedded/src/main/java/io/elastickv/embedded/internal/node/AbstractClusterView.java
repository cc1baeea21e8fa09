package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.client.call.ApiMapping.invalid;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterEvents;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ClusterView;
import io.elastickv.api.KeySlot;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.Readiness;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.NodeAttributes;
import io.elastickv.embedded.internal.member.NodeMembers;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.replicas.control.ReadinessCheck;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the parts of {@link ClusterView} that do not depend on the replication engine. Thread-safe. */
public abstract class AbstractClusterView implements ClusterView {

    private final NodeMembers members;
    private final NodeConfig config;
    private final Environment environment;
    private final Router router;
    private final ServiceContext context;
    private final ShardHealth health;
    private final ControlClient control;
    private final ReadinessCheck readiness;
    private final EventDispatcher events;
    private final Map<String, String> attributes;
    private final Supplier<@Nullable String> failure;

    /**
     * Creates the view.
     *
     * @param attributes the thread-safe map in which {@link #setAttribute} stores this node's attributes
     * @param failure supplies the reason why the node has stopped serving, or null if it has not failed
     */
    protected AbstractClusterView(
            NodeServices services,
            ControlClient control,
            ReadinessCheck readiness,
            ShardHealth health,
            EventDispatcher events,
            Map<String, String> attributes,
            Supplier<@Nullable String> failure) {
        this.context = services.context;
        this.members = services.members;
        this.config = context.config();
        this.environment = config.environment();
        this.router = context.router();
        this.health = health;
        this.control = control;
        this.readiness = readiness;
        this.events = events;
        this.attributes = attributes;
        this.failure = failure;
        attributes.putAll(config.attributes());
    }

    /** Starts to announce the outages of the shards that this node leads. */
    public final void watchHealth() {
        context.threads().everyEvenIfBlocked(ShardHealth.TICK_MILLIS, false, () -> {
            if (health.tick(attributes)) {
                attributesChanged();
            }
        });
    }

    /** Returns the object that makes administrative changes. */
    protected abstract AbstractClusterAdmin admin();

    /** Schedules sending this node's attributes to its peers. */
    protected abstract void attributesChanged();

    /** Returns a description of this node's isolation, or null if the node is not cut off from its cluster. */
    protected abstract @Nullable String isolation();

    /** Returns the machine that runs a node, or an empty string if the machine is unknown. */
    protected abstract String machineOf(String node);

    /** Returns the risks of a cluster with the given shards. */
    protected abstract LossRisks risks(List<ShardInfo> shards);

    /**
     * Returns the reason why every request through this node fails, or null if there is no such outage. Requests can
     * fail even if this node's replicas have all their data, for example if the node is cut off from the cluster.
     */
    private @Nullable String outage() {
        String reason = failure.get();
        if (reason != null) {
            return "node " + config.name() + " has stopped serving: " + reason;
        }
        return router.gate()
                .diskProblem()
                .or(() -> Optional.ofNullable(isolation()))
                .or(() -> new HealthReport(context, health, nodes()).outage())
                .orElse(null);
    }

    @Override
    public String localNode() {
        return config.name();
    }

    @Override
    public String localBindHost() {
        return config.network().bindAddress().host();
    }

    @Override
    public ClusterStatus status() {
        record Known(
                String clusterId,
                List<ClusterStatus.Node> nodes,
                List<ClusterStatus.Shard> shards,
                int replicationFactor,
                Automation automation,
                Map<String, String> machines,
                Optional<String> machineLossRisk,
                Optional<String> zoneLossRisk,
                boolean writesWait,
                List<String> problems,
                Optional<String> outage,
                Optional<String> meetingPlace)
                implements ClusterStatus {}
        List<NodeInfo> nodes = nodes();
        HealthReport report = new HealthReport(context, health, nodes);
        List<ShardInfo> shards = report.shards();
        Map<String, String> machines = new TreeMap<>();
        nodes.forEach(node -> machines.put(node.name(), machineOf(node.name())));
        machines.values().removeIf(String::isEmpty);
        LossRisks risks = risks(shards);
        return new Known(
                clusterId(),
                List.copyOf(nodes),
                List.copyOf(shards),
                replicationFactor(),
                automation(),
                Collections.unmodifiableMap(machines),
                risks.ofMachine(),
                risks.ofZone(),
                risks.writesWait(),
                report.problems(),
                report.outage(),
                report.meetingPlace());
    }

    @Override
    public List<ShardInfo> shards() {
        RouteTable table = router.table();
        if (table == null) {
            return List.of();
        }
        return table.shards().stream().map(route -> info(table, route)).toList();
    }

    @Override
    public ShardInfo shardOfSlot(int slot) {
        if (slot < 0 || slot >= KeySlot.COUNT) {
            throw invalid("slot = " + slot + ": must be within 0-" + (KeySlot.COUNT - 1));
        }
        RouteTable table = admin().openTable();
        return info(table, table.ofSlot(slot));
    }

    private ShardInfo info(RouteTable table, ShardRoute route) {
        String leader = route.leader();
        return HealthReport.info(table, route, leader, health.outageOf(route, leader));
    }

    @Deprecated
    @Override
    public List<ReplicaInfo> replication(int shardId, Duration timeout) {
        ShardRoute route = admin().route(shardId);
        long deadlineNanos = admin().deadline(timeout);
        String problem = "no leader is known";
        while (environment.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (leader != null) {
                List<ReplicaInfo> answer = control.replication(leader, shardId, deadlineNanos);
                if (answer != null) {
                    return answer;
                }
                problem = "node " + leader + " did not answer as the shard's leader";
            }
            if (!environment.pause(10)) {
                break;
            }
        }
        throw new UnavailableException("shard " + shardId + ": " + problem + " within " + timeout);
    }

    @Override
    public Readiness readiness(String node, Duration timeout) {
        List<String> names = nodes().stream().map(NodeInfo::name).toList();
        if (!names.contains(node)) {
            throw invalid("node = " + node + ": there is no such node; the known nodes are " + names);
        }
        boolean isSelf = node.equals(config.name());
        Readiness found = readiness.of(node, isSelf && config.storageless(), timeout);
        String outage = isSelf ? outage() : null;
        return outage == null ? found : new Readiness(node, List.of(outage), found.needed());
    }

    @Override
    public void setAttribute(String name, String value) {
        Optional<ClusterEvent> change;
        synchronized (attributes) {
            String problem = NodeAttributes.problem(attributes, name, value);
            if (problem != null) {
                throw invalid(problem);
            }
            Map<String, String> before = new TreeMap<>(attributes);
            attributes.put(name, value);
            members.attributeChanged(name, value);
            change = NodeAttributes.change(config.name(), before, attributes);
        }
        attributesChanged();
        change.ifPresent(events::fire);
    }

    @Override
    public ClusterListener.Registration subscribe(ClusterListener listener) {
        // Wrap the listener in a new object, so that each subscription has its own identity. The same listener may be
        // subscribed twice. Without the wrapper, closing the first subscription twice would also remove the second
        // subscription.
        ClusterListener subscription = event -> listener.onEvent(event);
        add(subscription);
        return () -> events.remove(subscription);
    }

    /** Starts to deliver events to a listener. */
    protected void register(ClusterListener listener) {
        events.add(listener);
    }

    private void add(ClusterListener listener) {
        register(listener);
        String reason = failure.get();
        if (reason != null) {
            // The node has already failed. Send the failure event to the new listener, which would otherwise never
            // receive it.
            events.fireTo(listener, new ClusterEvent.NodeFailed(reason));
        }
    }

    @Deprecated
    @Override
    public void addListener(ClusterEvents listener) {
        add(new ClusterEventsAdapter(listener));
    }

    @Deprecated
    @Override
    public void removeListener(ClusterEvents listener) {
        events.remove(new ClusterEventsAdapter(listener));
    }

    @Deprecated
    @Override
    public void transferLeadership(int shardId, String node, Duration timeout) {
        admin().transferLeadership(shardId, node, timeout);
    }

    @Deprecated
    @Override
    public void addReplica(int shardId, String node, Duration timeout) {
        admin().addReplica(shardId, node, timeout);
    }

    @Deprecated
    @Override
    public void removeReplica(int shardId, String node, Duration timeout) {
        admin().removeReplica(shardId, node, timeout);
    }

    @Deprecated
    @Override
    public void setAutomation(Automation automation, Duration timeout) {
        admin().setAutomation(automation, timeout);
    }

    @Deprecated
    @Override
    public void setReplicationFactor(int replicas, Duration timeout) {
        admin().setReplicationFactor(replicas, timeout);
    }

    @Deprecated
    @Override
    public void drainNode(String node, Duration timeout) {
        admin().drainNode(node, timeout);
    }

    @Deprecated
    @Override
    public void cancelDrain(String node, Duration timeout) {
        admin().cancelDrain(node, timeout);
    }

    @Deprecated
    @Override
    public int splitShard(int shardId, int firstSlot, Duration timeout) {
        return admin().splitShard(shardId, firstSlot, timeout);
    }

    @Deprecated
    @Override
    public void mergeShards(int leftShardId, Duration timeout) {
        admin().mergeShards(leftShardId, timeout);
    }

    @Deprecated
    @Override
    public void moveReplica(int shardId, String from, String to, Duration timeout) {
        admin().moveReplica(shardId, from, to, timeout);
    }

    @Deprecated
    @Override
    public List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        return admin().goOnWithout(lostNodes, timeout);
    }
}
