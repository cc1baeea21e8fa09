package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.node.AbstractClusterView;
import io.elastickv.embedded.internal.node.LossRisks;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.node.ServiceContext;
import io.elastickv.embedded.internal.node.ShardHealth;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.replicas.control.ReadinessCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The view of the cluster that applications get from a {@link SingleShardNode}. Such a cluster has a single Raft group
 * and never changes its placement automatically. Thread-safe.
 */
final class GroupView extends AbstractClusterView {

    private final GroupAdmin admin;
    private final EngineRoster roster;
    private final ConsensusEngine engine;
    private final GroupLoads loads;
    private final NodeThreads threads;
    private final Supplier<String> clusterId;

    /**
     * Creates the view.
     *
     * @param failure supplies the reason why the node has stopped serving, or null if it has not failed
     */
    GroupView(
            ServiceContext context,
            NodeServices services,
            ControlClient control,
            EventDispatcher events,
            GroupAdmin admin,
            ConsensusEngine engine,
            GroupLoads loads,
            Supplier<@Nullable String> failure) {
        super(
                services,
                control,
                ReadinessCheck.ofOneGroup(context.config().name(), GroupRoute.GROUP, context.router(), control),
                new ShardHealth(context, peer -> attributesOf(peer, engine.roster()), peer -> false, shard -> false),
                events,
                engine.roster().attributes(),
                failure);
        this.admin = admin;
        this.roster = engine.roster();
        this.engine = engine;
        this.loads = loads;
        this.threads = context.threads();
        this.clusterId = context.clusterId();
    }

    private static Map<String, String> attributesOf(String peer, EngineRoster roster) {
        return roster.nodes().stream()
                .filter(node -> node.name().equals(peer))
                .findFirst()
                .map(NodeInfo::attributes)
                .orElse(Map.of());
    }

    @Override
    protected GroupAdmin admin() {
        return admin;
    }

    @Override
    protected void attributesChanged() {
        threads.control(roster::broadcast);
    }

    @Override
    protected @Nullable String isolation() {
        return shards().isEmpty()
                ? engine.problems().startup()
                : engine.problems().missingMajority();
    }

    @Override
    protected String machineOf(String node) {
        return roster.location(node).machine();
    }

    @Override
    protected LossRisks risks(List<ShardInfo> shards) {
        List<String> voters = roster.members();
        List<LossRisks.Voter> present = voters.stream()
                .filter(roster::isUp)
                .map(node -> new LossRisks.Voter(node, roster.location(node), LossRisks.Help.NONE))
                .toList();
        return new LossRisks(
                shards.stream()
                        .map(shard -> new LossRisks.Group("shard " + shard.id(), voters.size(), present, false))
                        .toList(),
                false);
    }

    @Override
    public String clusterId() {
        return clusterId.get();
    }

    @Override
    public List<NodeInfo> nodes() {
        return roster.nodes();
    }

    @Override
    public int replicationFactor() {
        return shards().isEmpty() ? 0 : roster.members().size();
    }

    @Override
    public ClusterLoads loads(Duration timeout) {
        admin.openTable();
        return loads.loads(timeout);
    }

    @Override
    public double[] slotLoads(Duration timeout) {
        admin.openTable();
        return loads.slotLoads(timeout);
    }

    @Override
    public List<OperationInfo> operations() {
        return List.of();
    }

    @Override
    public PlanInfo plan(Duration timeout) {
        return new PlanInfo(
                List.of(),
                List.of(),
                "the " + engine.name() + " engine keeps one shard on the members " + roster.members()
                        + "; only the built-in default engine splits shards and relieves hot spots",
                Automation.OFF);
    }

    @Override
    public Automation automation() {
        return Automation.OFF;
    }

    @Override
    public List<LostMajority> lostMajorities(Set<String> lostNodes, Duration timeout) {
        throw admin.unsupported("lostMajorities", "which must be restored from a backup after it has lost a majority");
    }
}
