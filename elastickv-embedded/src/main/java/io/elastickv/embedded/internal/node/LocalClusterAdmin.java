package io.elastickv.embedded.internal.node;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.LostMajority;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.lifecycle.disposable.LossAcceptance;
import io.elastickv.embedded.internal.lifecycle.membership.LostMajorities;
import io.elastickv.embedded.internal.lifecycle.placement.PlacementView;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.replicas.control.ControlProtocol;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Implements {@link ClusterAdmin} by sending the requested changes from this node. Thread-safe. */
final class LocalClusterAdmin extends AbstractClusterAdmin {

    private final NodeConfig config;
    private final Peers peers;
    private final PlacementView placement;
    private final LostMajorities majorities;
    private final LossAcceptance losses;

    LocalClusterAdmin(
            NodeContext context,
            NodeServices services,
            Supplier<List<NodeInfo>> nodes,
            PlacementView placement,
            ControlProtocol control,
            LostMajorities majorities,
            LossAcceptance losses) {
        super(services, control, nodes);
        this.config = context.config();
        this.peers = context.peers();
        this.placement = placement;
        this.majorities = majorities;
        this.losses = losses;
    }

    @Override
    protected void moveLeadership(ShardRoute route, String target, Duration timeout) {
        if (config.placement().driving().on()) {
            // Make the target the shard's preferred leader. Otherwise the placement driver, which balances the leaders
            // across the nodes, could move the leadership back.
            placement.transfer(route.id(), target, timeout);
        } else {
            super.moveLeadership(route, target, timeout);
        }
    }

    @Override
    public void setAutomation(Automation automation, Duration timeout) {
        placement.setAutomation(automation, timeout);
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
    public List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        openTable();
        return majorities.goOnWithout(lostNodes, deadline(timeout));
    }

    @Override
    public String acceptLoss(Duration timeout) {
        return losses.accept(timeout);
    }

    @Override
    public UpgradeStatus upgradeStatus(Duration timeout) {
        return placement.upgradeStatus(peers, config.consensus().maxVersion(), timeout);
    }

    @Override
    public void holdUpgrade(Duration timeout) {
        placement.holdUpgrade(true, timeout);
    }

    @Override
    public void resumeUpgrade(Duration timeout) {
        placement.holdUpgrade(false, timeout);
    }
}
