package io.elastickv.embedded.internal.node;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.CallMetrics;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.Codec;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Functions;
import io.elastickv.api.IdGenerator;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Members;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.counter.IdBlocks;
import io.elastickv.embedded.internal.counter.StoreCounter;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.JumpFilteringClock;
import io.elastickv.embedded.internal.node.base.MajorityClock;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.replicas.directory.NodeDisk;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.InterruptFlag;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.transport.Rpc;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Assembles, starts and stops the parts of a node that do not depend on the replication engine; see {@link Lifecycle}.
 * A subclass adds the network and the replicas. Thread-safe.
 */
public abstract class AbstractNode
        implements ElastickvNode, NodeInternals.Provider, MessageBus.Provider, KeyEviction.Provider, FailFast {

    private static final long LEAVE_SESSIONS_NANOS = 250_000_000L;

    protected final NodeConfig config;
    protected final Lifecycle lifecycle;
    protected final NodeThreads threads;
    protected final Callbacks callbacks;
    protected final EventDispatcher events;

    /** The clock for load measurements, which must not be affected when the system clock is set. */
    protected final SteadyClock steady;

    /** The clock that determines when keys expire. */
    protected final MajorityClock clock;

    private final Logger log;
    private final IdBlocks ids;

    @SuppressWarnings("this-escape") // Only a node that has been constructed completely calls isIdle.
    protected AbstractNode(NodeConfig config, Logger log) {
        this.config = config;
        this.log = log;
        this.ids = new IdBlocks(config.environment());
        this.lifecycle = new Lifecycle(config.environment(), config.name());
        this.threads = new NodeThreads(config.environment(), config.name(), this::isIdle);
        this.callbacks = new Callbacks(config, threads);
        this.events = new EventDispatcher(callbacks.executor());
        this.steady = config.environment()
                .adapt(SteadyClock.class, new SteadyClock(config.wallMillis(), config.environment()::nanoTime));
        this.clock = new MajorityClock(new JumpFilteringClock(config.wallMillis(), steady), steady);
    }

    protected final Router newRouter(Rpc rpc) {
        Router router = new Router(
                config.environment(),
                config.name(),
                rpc,
                config.calls().maxOperations(),
                config.calls().maxOperationBytes());
        router.outages().allowForElections(config.consensus().electionTimeout());
        return router;
    }

    /**
     * Starts a node. Returns as soon as its network is up; the cluster may form later.
     *
     * @param constructor creates the node, and registers the cleanup actions to run if the creation fails
     * @throws IllegalStateException if the directory or the port cannot be used, or the data cannot be read
     */
    protected static <N extends AbstractNode> N launch(
            NodeConfig config, Function<Consumer<AutoCloseable>, N> constructor) {
        Deque<AutoCloseable> undo = new ArrayDeque<>();
        try (InterruptFlag ignored = InterruptFlag.aside()) {
            try {
                N node = constructor.apply(undo::push);
                undo.clear();
                undo.push(node::end);
                node.begin();
                return node;
            } catch (RuntimeException | Error e) {
                undo.forEach(NodeDisk::closeQuietly);
                throw e;
            }
        } catch (IllegalStateException e) {
            throw InterruptFlag.explainStartFailure(config.name(), e);
        }
    }

    /** Stops serving. Every later request fails with {@code reason}. */
    protected final void failNode(String reason) {
        if (lifecycle.fail(reason)) {
            log.error("node {} has stopped serving: {}", name(), reason);
            router().shutDown("this node has stopped serving: " + reason);
            stopReplicas();
            events.fire(new ClusterEvent.NodeFailed(reason));
            lifecycle.settle();
            disconnectAfterFailure();
        }
    }

    /** Runs the closing of the node so that an interrupt of the caller cannot turn it into a crash. */
    protected final void closeUninterruptibly(Runnable closing) {
        if (EventLoop.isOnAny()) {
            closing.run(); // Another thread would wait for this event loop.
        } else {
            config.environment().runUninterruptibly("elastickv-" + name() + "-close", closing);
        }
    }

    /** Closes the node without a hand-over. Idempotent. */
    protected final void end() {
        Lifecycle.State before = lifecycle.close();
        if (before == Lifecycle.State.CLOSED) {
            return;
        }
        // A step that fails must not keep the later steps from releasing the port and the directory.
        for (AutoCloseable step : closingSteps(before == Lifecycle.State.OPEN)) {
            try (InterruptFlag ignored = InterruptFlag.aside()) {
                NodeDisk.closeQuietly(step);
            }
        }
        log.info("node {} is closed", name());
        lifecycle.settle();
    }

    /** Ends this node's client sessions, and waits briefly. The shards expire the remaining sessions later. */
    protected final void leaveSessions() {
        config.environment().await(router().leaveSessions(LEAVE_SESSIONS_NANOS), LEAVE_SESSIONS_NANOS);
    }

    /** Starts the network, the replicas and the periodic tasks. */
    protected abstract void begin();

    /** Returns whether all replicas are quiescent. */
    protected boolean isIdle() {
        return false;
    }

    /** Ends the replicas of a failed node. */
    protected abstract void stopReplicas();

    /** Lets the peers treat this failed node as down. */
    protected abstract void disconnectAfterFailure();

    /** Returns the steps that close the node, depending on whether the node was serving. */
    protected abstract List<AutoCloseable> closingSteps(boolean serving);

    /** Returns the router, which sends operations to local and remote replicas. */
    protected abstract Router router();

    /** Returns the node's services. */
    protected abstract NodeServices services();

    @Override
    public final String name() {
        return config.name();
    }

    @Override
    public boolean prepareToStop(Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("the timeout must not be negative");
        }
        return true; // The data directory survives a kill.
    }

    @Override
    public CallMetrics callMetrics() {
        return router().metrics();
    }

    @Override
    public KeyValueStore store() {
        return services().applicationStore.blocking();
    }

    @Override
    public ElastickvNode failingFast() {
        return new FailFastNode(this, services().store().failingFast(true).blocking());
    }

    @Override
    public <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return services().map(name, keys, values);
    }

    @Override
    public <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        return services().partitionedMap(name, partitionKeys, sortKeys, values);
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> messages) {
        return services().messages.topic(name, messages);
    }

    @Override
    public MessageBus messages() {
        return services().messages;
    }

    @Override
    public <E> DistributedSet<E> set(String name, Codec<E> members) {
        return services().sets.set(name, members);
    }

    @Override
    public <E> DistributedSortedSet<E> sortedSet(String name, Codec<E> members) {
        return services().sets.sortedSet(name, members);
    }

    @Override
    public DistributedCounter counter(String name) {
        return StoreCounter.named(store(), name);
    }

    @Override
    public IdGenerator idGenerator(String name) {
        return ids.generator(services().store(), name);
    }

    @Override
    public Watch<Bytes, Bytes> watch(Bytes key) {
        return services().watch(key, true);
    }

    @Override
    public Watch<Bytes, Bytes> watchPrefix(Bytes prefix) {
        return services().watch(prefix, false);
    }

    @Override
    public <T> DistributedQueue<T> queue(String name, Codec<T> codec) {
        return services().queues.queue(name, codec);
    }

    @Override
    public Coordination coordination() {
        return services().coordination.view();
    }

    @Override
    public Members members() {
        return services().members;
    }

    @Override
    public Functions functions() {
        return services().functions;
    }

    @Override
    public NodeStatistics statistics() {
        return services().statistics;
    }

    @Override
    public NodeInternals internals() {
        return services().internals;
    }

    @Override
    public KeyEviction eviction() {
        return services().eviction;
    }

    @Override
    public Backups backups() {
        return services().backups();
    }
}
