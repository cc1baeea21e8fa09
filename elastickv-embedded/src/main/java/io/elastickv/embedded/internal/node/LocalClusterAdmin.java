package io.elastickv.embedded.internal.node;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.LockInfo;
import io.elastickv.api.LostMajority;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UpgradeStatus;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.client.coordination.LockAdmin;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.base.Waiting;
import io.elastickv.embedded.internal.node.control.ControlProtocol;
import io.elastickv.embedded.internal.node.control.ReplicaProtocol;
import io.elastickv.embedded.internal.node.membership.LostMajorities;
import io.elastickv.embedded.internal.node.placement.PlacementView;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Implements {@link ClusterAdmin} by sending the requested changes from this node. Thread-safe. */
final class LocalClusterAdmin implements ClusterAdmin {

    private final NodeConfig config;
    private final Router router;
    private final Store store;
    private final Peers peers;
    private final PlacementView placement;
    private final ControlProtocol control;
    private final LostMajorities majorities;

    LocalClusterAdmin(
            NodeContext context,
            Store store,
            PlacementView placement,
            ControlProtocol control,
            LostMajorities majorities) {
        this.config = context.config();
        this.router = context.router();
        this.store = store;
        this.peers = context.peers();
        this.placement = placement;
        this.control = control;
        this.majorities = majorities;
    }

    @Override
    public void transferLeadership(int shardId, String target, Duration timeout) {
        ShardRoute route = route(shardId);
        if (!route.replicas().contains(target)) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "shard " + shardId + " has no replica on node " + target + "; its replicas are on "
                            + route.replicas());
        }
        if (config.placement().driving().on()) {
            // Make the target the preferred leader, so that the placement driver does not move the leadership back.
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
        throw new UnavailableException("shard " + shardId + ": the leadership did not move to " + target + " within "
                + timeout + "; the current leader is " + route.leader());
    }

    @Override
    public void addReplica(int shardId, String target, Duration timeout) {
        change(shardId, true, target, timeout);
    }

    @Override
    public void removeReplica(int shardId, String target, Duration timeout) {
        change(shardId, false, target, timeout);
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
    public UpgradeStatus upgradeStatus(Duration timeout) {
        return placement.upgradeStatus(peers, config.consensus().maxVersion(), timeout);
    }

    @Override
    public List<LockInfo> locks(Duration timeout) {
        return store.withTimeout(timeout).await(false, LockAdmin::list);
    }

    @Override
    public int forceRelease(String name, Duration timeout) {
        return store.withTimeout(timeout).await(true, here -> LockAdmin.forceRelease(here, name));
    }

    @Override
    public void holdUpgrade(Duration timeout) {
        placement.holdUpgrade(true, timeout);
    }

    @Override
    public void resumeUpgrade(Duration timeout) {
        placement.holdUpgrade(false, timeout);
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
                    // If the deadline cut this request short, keep the error text from an earlier request, which says
                    // more than "did not answer".
                    if (!begun || System.nanoTime() - deadlineNanos < 0) {
                        problem = "node " + leader + " did not answer as the shard's leader";
                    }
                    begun = true; // The leader may have started the change even though it did not answer.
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
                        case NO_LEADER -> problem = "node " + leader + " has lost the shard's leadership";
                    }
                }
            }
            if (!Waiting.pause(10)) {
                break;
            }
        }
        String trouble = route.trouble();
        throw new UnavailableException("shard " + shardId + ": "
                + (add ? "there is still no replica on node " : "there is still a replica on node ") + target
                + " after " + timeout + ": " + problem + (trouble == null ? "" : "; " + trouble));
    }

    RouteTable openTable() {
        RouteTable table = router.table();
        if (table == null) {
            throw new UnavailableException("node " + config.name() + ": the cluster has not formed yet");
        }
        return table;
    }

    ShardRoute route(int shardId) {
        for (ShardRoute route : openTable().shards()) {
            if (route.id() == shardId) {
                return route;
            }
        }
        throw new InvalidRequestException(
                InvalidRequestException.Reason.INVALID_ARGUMENT, "shard = " + shardId + ": there is no such shard");
    }

    static InvalidRequestException invalid(String message) {
        return new InvalidRequestException(InvalidRequestException.Reason.INVALID_ARGUMENT, message);
    }

    static long deadline(Duration timeout) {
        return System.nanoTime() + Timeouts.nanos(timeout);
    }
}
