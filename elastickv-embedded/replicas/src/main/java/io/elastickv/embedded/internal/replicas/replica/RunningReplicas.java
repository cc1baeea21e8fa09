package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.routing.Router;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops the replicas on this node, and registers them with the node's router and with JMX. Thread-safe. */
public final class RunningReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(RunningReplicas.class);

    /** Registers a replica for monitoring by operators. Closing the returned object unregisters the replica. */
    public interface Monitoring {
        AutoCloseable open(ShardHost host);
    }

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    private final Router router;
    private final IntConsumer gone;
    private final Monitoring monitoring;
    private final Supplier<List<String>> reachable;
    private final LongSupplier nanos;

    private final Map<Integer, AutoCloseable> registrations = new ConcurrentHashMap<>();
    private final Set<Integer> serving = ConcurrentHashMap.newKeySet();
    /** The monotonic time in nanoseconds at which each replica was started, by shard. */
    private final Map<Integer, Long> startedNanos = new ConcurrentHashMap<>();
    /** The shards whose replica was recovered at startup but has not been started yet. */
    private final Set<Integer> recovered = ConcurrentHashMap.newKeySet();

    /**
     * Creates an instance with no running replicas.
     *
     * @param hosts the open replicas by shard; only this class modifies the map
     * @param gone is notified, after the router, when a replica stops serving requests
     * @param reachable returns the other nodes that are currently reachable
     * @param nanos a monotonic clock
     */
    public RunningReplicas(
            String self,
            Map<Integer, ShardHost> hosts,
            ShardMembers members,
            Router router,
            IntConsumer gone,
            Monitoring monitoring,
            Supplier<List<String>> reachable,
            LongSupplier nanos) {
        this.self = self;
        this.hosts = hosts;
        this.members = members;
        this.router = router;
        this.gone = gone;
        this.monitoring = monitoring;
        this.reachable = reachable;
        this.nanos = nanos;
    }

    Map<Integer, ShardHost> hosts() {
        return hosts;
    }

    ShardMembers members() {
        return members;
    }

    /** Records that a replica was recovered at startup and will be started. */
    void recovered(ShardHost host) {
        recovered.add(host.groupId());
    }

    /** Returns whether the replica of {@code shard} was recovered at startup but has not been started yet. */
    boolean isYetToStart(int shard) {
        return recovered.contains(shard);
    }

    /**
     * Starts a replica, so that it takes part in its group.
     *
     * @param first runs on the group's event loop immediately after the group has started
     */
    void start(ShardHost host, Consumer<ReplicaGroup> first) {
        int shard = host.groupId();
        hosts.put(shard, host);
        startedNanos.put(shard, nanos.getAsLong());
        recovered.remove(shard);
        if (host.origin().isSplitOff()) {
            members.learn(shard, host.origin().members());
        }
        host.loop().execute(() -> {
            host.group().start();
            first.accept(host.group());
            reachable.get().forEach(node -> host.group().members().peerReachable(node, true));
        });
        refresh(shard);
        registrations.put(shard, monitoring.open(host));
    }

    /**
     * Updates whether requests from this node may use the local replica of {@code shard}. Requests may use the replica
     * only if the replica is a voter. A replica that is still catching up, or is no longer a member, would only delay
     * the requests. May be called on any thread.
     */
    void refresh(int shard) {
        ShardHost host = hosts.get(shard);
        if (host == null) {
            return;
        }
        host.loop().executeUnlessEnded(() -> {
            if (hosts.get(shard) != host || host.group().status().failed()) {
                return; // The code that replaces or removes the replica updates the router.
            }
            Configuration committed = members.of(shard);
            boolean serves = committed != null && committed.isVoter(host.member());
            boolean learns = committed != null && committed.isLearner(host.member());
            router.leasedReads().setLearner(shard, learns ? host.endpoint() : null);
            if (serves && serving.add(shard)) {
                router.localAdded(shard, host.endpoint());
                // A request that was refused before this point may have made the router forget the reported leader.
                host.group().repeatLeader();
            } else if (!serves && serving.remove(shard)) {
                router.localGone(shard);
                gone.accept(shard);
            }
        });
    }

    /** Returns how long the replica of {@code shard} has been running, or 0 if it is not running. */
    long ageNanos(int shard) {
        long now = nanos.getAsLong();
        return now - startedNanos.getOrDefault(shard, now);
    }

    /**
     * Removes the replica of {@code shard} from the open replicas and returns it, or returns null if there is none. The
     * caller must then call {@link #end}.
     */
    @Nullable
    ShardHost remove(int shard) {
        ShardHost host = hosts.remove(shard);
        startedNanos.remove(shard);
        return host;
    }

    /**
     * Stops a replica.
     *
     * @param task runs on the replica's event loop, and must run its argument to stop the replica
     */
    void end(ShardHost host, Consumer<Runnable> task) {
        unregister(host.groupId());
        host.loop().executeUnlessEnded(() -> task.accept(() -> stop(host)));
    }

    /** Stops the replica. Must be called on its event loop. */
    private void stop(ShardHost host) {
        int shard = host.groupId();
        serving.remove(shard);
        router.leasedReads().setLearner(shard, null);
        router.localGone(shard);
        gone.accept(shard);
        host.group().close();
    }

    private void unregister(int shard) {
        AutoCloseable open = registrations.remove(shard);
        if (open != null) {
            try {
                open.close();
            } catch (Exception e) {
                LOG.warn("node {}: the replica of {} could not be unregistered from JMX", self, GroupName.of(shard), e);
            }
        }
    }
}
