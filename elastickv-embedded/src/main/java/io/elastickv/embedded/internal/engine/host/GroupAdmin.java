package io.elastickv.embedded.internal.engine.host;

import static io.elastickv.embedded.internal.client.call.ApiMapping.invalid;

import io.elastickv.api.Automation;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.LostMajority;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.NodeNames;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.node.AbstractClusterAdmin;
import io.elastickv.embedded.internal.node.NodeServices;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The administrative operations of a cluster that has a single Raft group. This class changes the group's members and
 * leader, and refuses operations that need several groups.
 */
final class GroupAdmin extends AbstractClusterAdmin {

    private static final long LOCAL_VIEW_NANOS = 2_000_000_000L;

    private final ConsensusEngine engine;
    private final UpgradeDelay delay;

    GroupAdmin(NodeServices services, ControlClient control, ConsensusEngine engine, UpgradeDelay delay) {
        super(services, control, engine.roster()::nodes);
        this.engine = engine;
        this.delay = delay;
    }

    /** Returns the exception for a method that only the default engine implements. */
    InvalidRequestException unsupported(String method, String reason) {
        return invalid(method + " is not available with the " + engine.name() + " engine, " + reason
                + ". The built-in default engine supports " + method + "; a backup can move the data there");
    }

    @Override
    public void addReplica(int shardId, String node, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        super.addReplica(shardId, checked(node), timeout);
        awaitLocalView(node, true, deadlineNanos);
    }

    @Override
    public void removeReplica(int shardId, String node, Duration timeout) {
        long deadlineNanos = deadline(timeout);
        super.removeReplica(shardId, checked(node), timeout);
        awaitLocalView(node, false, deadlineNanos);
    }

    /**
     * Waits briefly until this node has learned of a completed member change, so that the caller sees the change in
     * this node's cluster view. The wait is limited, so that the caller is not delayed for long if this node is far
     * behind.
     */
    private void awaitLocalView(String node, boolean member, long deadlineNanos) {
        long startNanos = environment.nanoTime();
        long waitNanos = Math.min(deadlineNanos - startNanos, LOCAL_VIEW_NANOS);
        while (route(GroupRoute.GROUP).replicas().contains(node) != member
                && environment.nanoTime() - startNanos < waitNanos) {
            if (!environment.pause(2)) {
                return;
            }
        }
    }

    private static String checked(String node) {
        if (!NodeNames.isValid(node)) {
            throw invalid("node = " + node + ": " + NodeNames.RULE);
        }
        return node;
    }

    @Override
    public void drainNode(String node, Duration timeout) {
        removeReplica(GroupRoute.GROUP, node, timeout);
    }

    /**
     * Does nothing if {@code node} is a cluster member, and throws otherwise. This class drains a node in a single
     * step, so there is never a drain in progress to cancel.
     */
    @Override
    public void cancelDrain(String node, Duration timeout) {
        if (!route(GroupRoute.GROUP).replicas().contains(node)) {
            throw invalid("node " + node + " is not a member; call addReplica to make it a member");
        }
    }

    @Override
    public UpgradeStatus upgradeStatus(Duration timeout) {
        openTable();
        return new UpgradeStatus(
                engine.version().active(), false, engine.roster().versions());
    }

    @Override
    public void holdUpgrade(Duration timeout) {
        throw unsupported(
                "holdUpgrade", "which postpones an upgrade only while a node is started with maxClusterVersion");
    }

    @Override
    public void resumeUpgrade(Duration timeout) {
        long deadlineNanos = deadline(timeout);
        delay.need(ClusterVersion.CURRENT);
        // This node may be a tool that ends at once, so every possible leader must know. Releases up to 0.3.0 have no
        // delay.
        for (String member : engine.roster().members()) {
            while (engine.roster().versions().getOrDefault(member, 0)
                    > Math.max(engine.version().active(), ClusterVersion.FOURTH)) {
                CompletableFuture<Boolean> told = delay.tell(member);
                if (environment.await(told, deadlineNanos - environment.nanoTime()) && told.getNow(false)) {
                    break;
                }
                if (!environment.awaitRetry(Backoff.QUICK, deadlineNanos)) {
                    throw new UnavailableException(
                            "node " + member + " has not confirmed that the upgrade is resumed; try again");
                }
            }
        }
    }

    @Override
    public void setAutomation(Automation automation, Duration timeout) {
        if (Objects.requireNonNull(automation, "automation") != Automation.OFF) {
            throw unsupported("setAutomation", "which makes no automatic changes");
        }
    }

    @Override
    public void setReplicationFactor(int replicas, Duration timeout) {
        throw unsupported(
                "setReplicationFactor", "which keeps one replica on each member (see addReplica and removeReplica)");
    }

    @Override
    public int splitShard(int shardId, int firstSlot, Duration timeout) {
        throw unsupported("splitShard", "which has exactly one shard");
    }

    @Override
    public void mergeShards(int leftShardId, Duration timeout) {
        throw unsupported("mergeShards", "which has exactly one shard");
    }

    @Override
    public void moveReplica(int shardId, String from, String to, Duration timeout) {
        throw unsupported("moveReplica", "which keeps one replica on each member (see addReplica and removeReplica)");
    }

    @Override
    public List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        throw unsupported("goOnWithout", "which must be restored from a backup after it has lost a majority");
    }
}
