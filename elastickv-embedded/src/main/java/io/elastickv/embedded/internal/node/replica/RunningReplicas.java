package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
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

/**
 * The replicas that take part in their groups on this node, and those who are told so: the node's own callers and JMX.
 * Thread-safe.
 */
public final class RunningReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(RunningReplicas.class);

    /** Shows a replica to operators; what it gives ends that. */
    public interface Face {
        AutoCloseable open(ShardHost host);
    }

    /** Brings the node's callers to its replicas; thread-safe. */
    public interface Serving {

        /** The replica of {@code shard} serves from now on; on its loop. */
        void localAdded(int shard, ShardEndpoint endpoint);

        /** It does not any more. */
        void localGone(int shard);
    }

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    private final Serving router;
    private final Face face;
    private final Supplier<List<String>> reachable;
    private final LongSupplier nanos;

    private final Map<Integer, AutoCloseable> faces = new ConcurrentHashMap<>();
    private final Set<Integer> serving = ConcurrentHashMap.newKeySet();
    /** By shard, since when it takes part here, in ns. */
    private final Map<Integer, Long> startedNanos = new ConcurrentHashMap<>();
    /** Made at the node's start, and not started yet. */
    private final Set<Integer> recovered = ConcurrentHashMap.newKeySet();

    /**
     * None takes part yet.
     *
     * @param hosts the open replicas by shard; changed here only
     * @param reachable the other nodes that are reachable now
     * @param nanos a monotonic clock
     */
    public RunningReplicas(
            String self,
            Map<Integer, ShardHost> hosts,
            ShardMembers members,
            Serving router,
            Face face,
            Supplier<List<String>> reachable,
            LongSupplier nanos) {
        this.self = self;
        this.hosts = hosts;
        this.members = members;
        this.router = router;
        this.face = face;
        this.reachable = reachable;
        this.nanos = nanos;
    }

    /**
     * Those who call a node by way of its router.
     *
     * @param gone is told of a replica that does not serve any more, after the router
     */
    public static Serving by(Router router, IntConsumer gone) {
        return new Serving() {
            @Override
            public void localAdded(int shard, ShardEndpoint endpoint) {
                router.localAdded(shard, endpoint);
            }

            @Override
            public void localGone(int shard) {
                router.localGone(shard);
                gone.accept(shard);
            }
        };
    }

    String self() {
        return self;
    }

    Map<Integer, ShardHost> hosts() {
        return hosts;
    }

    ShardMembers members() {
        return members;
    }

    /** It was made at the node's start, and will be started. */
    void recovered(ShardHost host) {
        recovered.add(host.group().groupId());
    }

    /** Whether a replica of {@code shard} was made at the node's start that is not started yet. */
    boolean isYetToStart(int shard) {
        return recovered.contains(shard);
    }

    /**
     * Lets a replica take part.
     *
     * @param first what its group does on its loop right after its start
     */
    void start(ShardHost host, Consumer<ReplicaGroup> first) {
        int shard = host.group().groupId();
        hosts.put(shard, host);
        startedNanos.put(shard, nanos.getAsLong());
        recovered.remove(shard);
        if (host.birth().isSplitOff()) {
            members.learn(shard, host.birth().members());
        }
        host.loop().execute(() -> {
            host.group().start();
            host.startTidying();
            first.accept(host.group());
            reachable.get().forEach(node -> host.group().peerReachable(node, true));
        });
        refresh(shard);
        faces.put(shard, face.open(host));
    }

    /**
     * Lets the replica of {@code shard} serve this node's callers while it is one of the voters: one that does not have
     * everything yet, or that is no member any more, would only delay them. Any thread.
     */
    void refresh(int shard) {
        ShardHost host = hosts.get(shard);
        if (host == null) {
            return;
        }
        host.loop().executeUnlessEnded(() -> {
            if (hosts.get(shard) != host || host.group().status().failed()) {
                return; // whoever takes its place, or took it from the others, sees to that
            }
            Configuration committed = members.of(shard);
            boolean serves = committed != null && committed.isVoter(host.member());
            if (serves && serving.add(shard)) {
                router.localAdded(shard, host.endpoint());
            } else if (!serves && serving.remove(shard)) {
                router.localGone(shard);
            }
        });
    }

    /** For how long the replica of {@code shard} has taken part; 0 if it does not. */
    long ageNanos(int shard) {
        long now = nanos.getAsLong();
        return now - startedNanos.getOrDefault(shard, now);
    }

    /**
     * Takes the replica of {@code shard} from those that are open here; null if there is none. {@link #end} must
     * follow.
     */
    @Nullable
    ShardHost remove(int shard) {
        ShardHost host = hosts.remove(shard);
        startedNanos.remove(shard);
        return host;
    }

    /**
     * Ends what a replica does.
     *
     * @param task runs on its loop; what it is given takes the replica out of its group
     */
    void end(ShardHost host, Consumer<Runnable> task) {
        closeFace(host.group().groupId());
        host.loop().executeUnlessEnded(() -> task.accept(() -> stop(host)));
    }

    /** On its loop. */
    private void stop(ShardHost host) {
        int shard = host.group().groupId();
        serving.remove(shard);
        router.localGone(shard);
        host.stopTidying();
        host.group().close();
    }

    private void closeFace(int shard) {
        AutoCloseable open = faces.remove(shard);
        if (open != null) {
            try {
                open.close();
            } catch (Exception e) {
                LOG.warn("node {}: {} is still shown in JMX", self, GroupName.of(shard), e);
            }
        }
    }
}
