package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.client.call.ApiMapping.invalid;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.LockInfo;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.WatchInfo;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.eviction.NodeOutages;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.lock.LockAdmin;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CollectionSampler;
import io.elastickv.embedded.internal.shared.Outages;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Implements the parts of {@link ClusterAdmin} that do not depend on the replication engine. Thread-safe. */
public abstract class AbstractClusterAdmin
        implements ClusterAdmin, CollectionSampler, CacheRoom.Provider, Outages.Provider {

    private final String self;
    protected final Environment environment;
    private final Router router;
    private final Store store;
    private final Inventory inventory;
    private final CacheRoom cacheRoom;
    private final ControlClient control;

    /**
     * Creates an instance for the node named {@code self}.
     *
     * @param nodes returns the nodes that this node knows, including itself
     */
    protected AbstractClusterAdmin(NodeServices services, ControlClient control, Supplier<List<NodeInfo>> nodes) {
        this.environment = services.context.config().environment();
        this.self = services.context.config().name();
        this.router = services.context.router();
        this.store = services.store();
        this.inventory = services.inventory();
        this.control = control;
        this.cacheRoom = services.cacheRoom;
        services.peers.setSource(() -> nodes.get().stream()
                .filter(node -> node.state() == NodeInfo.State.UP)
                .map(NodeInfo::name)
                .toList());
    }

    @Override
    public CacheRoom cacheRoom() {
        return cacheRoom;
    }

    @Override
    public Outages outages() {
        return new NodeOutages(store);
    }

    @Override
    public void transferLeadership(int shardId, String target, Duration timeout) {
        ShardRoute route = route(shardId);
        if (!route.replicas().contains(target)) {
            throw invalid("shard " + shardId + " has no replica on node " + target + "; its replicas are on "
                    + route.replicas());
        }
        moveLeadership(route, target, timeout);
    }

    /** Asks the shard's leader to transfer the leadership until {@code target} leads the shard. */
    protected void moveLeadership(ShardRoute route, String target, Duration timeout) {
        int shardId = route.id();
        long deadlineNanos = deadline(timeout);
        while (environment.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (target.equals(leader)) {
                return;
            }
            if (leader != null) {
                control.transfer(leader, shardId, target, deadlineNanos);
            }
            if (!environment.pause(10)) {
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
    public List<LockInfo> locks(Duration timeout) {
        return store.withTimeout(timeout).await(false, LockAdmin::list);
    }

    @Override
    public int forceRelease(String name, Duration timeout) {
        return store.withTimeout(timeout).await(true, here -> LockAdmin.forceRelease(here, name));
    }

    @Override
    public List<MapInfo> maps(Duration timeout) {
        return inventory.maps(timeout);
    }

    @Override
    public List<CollectionInfo> collections(int limitPerKind, Duration timeout) {
        return inventory.collections(limitPerKind, ReadConsistency.linearizable(), timeout);
    }

    @Override
    public List<CollectionInfo> sampleCollections(int limitPerKind, Duration timeout) {
        return inventory.collections(limitPerKind, ReadConsistency.local(), timeout);
    }

    @Override
    public List<WatchInfo> watches(Duration timeout) {
        return inventory.watches(timeout);
    }

    @Override
    public List<MemoryInfo> memory(Duration timeout) {
        return inventory.memory(timeout);
    }

    private void change(int shardId, boolean add, String target, Duration timeout) {
        ShardRoute route = route(shardId);
        ReplicaProtocol.Change change = new ReplicaProtocol.Change(shardId, add, target);
        long deadlineNanos = deadline(timeout);
        boolean begun = false;
        String problem = "no leader is known";
        while (environment.nanoTime() - deadlineNanos < 0) {
            String leader = route.leader();
            if (leader != null) {
                Answer answer = control.change(leader, change, deadlineNanos);
                if (answer == null) {
                    // If the deadline cut this request short, the request's error is only "did not answer". Keep the
                    // error text of an earlier request, which is more informative.
                    if (!begun || environment.nanoTime() - deadlineNanos < 0) {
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
            if (!environment.pause(10)) {
                break;
            }
        }
        String trouble = route.trouble();
        throw new UnavailableException("shard " + shardId + ": "
                + (add ? "there is still no replica on node " : "there is still a replica on node ") + target
                + " after " + timeout + ": " + problem + (trouble == null ? "" : "; " + trouble));
    }

    /** Returns the route table, or throws {@link UnavailableException} if the cluster has not formed yet. */
    public final RouteTable openTable() {
        RouteTable table = router.table();
        if (table == null) {
            throw new UnavailableException("node " + self + ": the cluster has not formed yet");
        }
        return table;
    }

    /** Returns the route of a shard, or throws {@link InvalidRequestException} if there is no such shard. */
    public final ShardRoute route(int shardId) {
        for (ShardRoute route : openTable().shards()) {
            if (route.id() == shardId) {
                return route;
            }
        }
        throw invalid("shard = " + shardId + ": there is no such shard");
    }

    /** Returns the time on the monotonic clock at which a timeout that starts now expires. */
    protected final long deadline(Duration timeout) {
        return environment.nanoTime() + Timeouts.nanos(timeout);
    }
}
