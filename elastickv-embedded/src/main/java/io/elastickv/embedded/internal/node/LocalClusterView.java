package io.elastickv.embedded.internal.node;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.lifecycle.disposable.LossAcceptance;
import io.elastickv.embedded.internal.lifecycle.disposable.NodeDeployment;
import io.elastickv.embedded.internal.lifecycle.membership.Gossip;
import io.elastickv.embedded.internal.lifecycle.membership.LostMajorities;
import io.elastickv.embedded.internal.lifecycle.membership.MajorityWatch;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.lifecycle.placement.PlacementView;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.replicas.control.ControlProtocol;
import io.elastickv.embedded.internal.replicas.control.ReadinessCheck;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link ClusterView} from this node's knowledge of the cluster. Thread-safe. */
final class LocalClusterView extends AbstractClusterView {

    private final NodeConfig config;
    private final Membership membership;
    private final Peers peers;
    private final Gossip gossip;
    private final PlacementView placement;
    private final Runnable tellOthers;
    private final LostMajorities majorities;
    private final LocalClusterAdmin admin;
    private final MajorityWatch watch;
    private final VoterSurvey survey;
    private final Supplier<@Nullable NodeDeployment> deployment;

    /**
     * Creates the view.
     *
     * @param failure supplies the reason why the node has stopped serving, or null if it has not failed
     * @param tellOthers schedules sending this node's status to its peers
     * @param deployment supplies the node's part in the protocol for disposable instances, or null if it has none
     */
    LocalClusterView(
            NodeContext context,
            NodeServices services,
            Membership membership,
            Gossip gossip,
            MajorityWatch watch,
            PlacementView placement,
            ControlProtocol control,
            ReadinessCheck readiness,
            Supplier<@Nullable String> failure,
            Runnable tellOthers,
            Supplier<@Nullable NodeDeployment> deployment) {
        super(
                services,
                control,
                readiness,
                health(services, context.peers(), deployment, watch),
                context.events(),
                gossip.attributes(),
                failure);
        this.config = context.config();
        this.membership = membership;
        this.peers = context.peers();
        this.gossip = gossip;
        this.survey = new VoterSurvey(context, membership.members(), gossip);
        this.placement = placement;
        this.tellOthers = tellOthers;
        this.majorities = new LostMajorities(config.name(), membership, peers, control, context.router(), tellOthers);
        this.admin = new LocalClusterAdmin(
                context,
                services,
                () -> peers.nodes(gossip.own()),
                placement,
                control,
                majorities,
                new LossAcceptance(context, deployment));
        this.watch = watch;
        this.deployment = deployment;
    }

    private static ShardHealth health(
            NodeServices services, Peers peers, Supplier<@Nullable NodeDeployment> deployment, MajorityWatch watch) {
        ShardHealth health = new ShardHealth(
                services.context,
                peer -> {
                    NodeStatus status = peers.liveStatus(peer);
                    return status == null ? Map.of() : status.attributes();
                },
                peers::isUnresponsive,
                shard -> {
                    NodeDeployment own = deployment.get();
                    return own != null
                            && shard instanceof ShardHost host
                            && host.group().shipping().isWaiting()
                            && own.blocksWaitingShards();
                });
        health.reportLossesOf(watch::problem);
        return health;
    }

    LostMajorities majorities() {
        return majorities;
    }

    MajorityWatch watch() {
        return watch;
    }

    @Override
    protected void register(ClusterListener listener) {
        watch.subscribe(listener);
    }

    @Override
    protected AbstractClusterAdmin admin() {
        return admin;
    }

    @Override
    protected void attributesChanged() {
        tellOthers.run();
    }

    @Override
    protected @Nullable String isolation() {
        NodeDeployment own = deployment.get();
        String problem = own == null ? null : own.readinessProblem();
        if (problem != null || (own != null && config.deployment().disposable())) {
            return problem;
        }
        return membership.isStranded()
                ? "node " + config.name()
                        + " reaches neither an initial member of its cluster nor the majority of any shard"
                : null;
    }

    @Override
    protected String machineOf(String node) {
        NodeStatus status = node.equals(config.name()) ? gossip.own() : peers.lastStatus(node);
        return status == null ? "" : status.machine();
    }

    @Override
    protected LossRisks risks(List<ShardInfo> shards) {
        return survey.risks(shards);
    }

    @Override
    public String clusterId() {
        return membership.clusterId();
    }

    @Override
    public List<NodeInfo> nodes() {
        return placement.describe(peers.nodes(gossip.own()));
    }

    @Override
    public List<LostMajority> lostMajorities(Set<String> lostNodes, Duration timeout) {
        admin.openTable();
        return majorities.find(lostNodes, admin.deadline(timeout));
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
    public int replicationFactor() {
        return placement.replicationFactor();
    }
}
