package io.elastickv.vertx;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x cluster manager that keeps members, event bus subscriptions and shared data in Elastickv. Thread-safe.
 *
 * <pre>{@code
 * Vertx vertx = Vertx.builder().withClusterManager(new ElastickvClusterManager(node)).buildClustered().await();
 * }</pre>
 *
 * <p>A manager joins only once, and a node serves one manager at a time. Close Vert.x first, and then the node.
 */
@SuppressWarnings("CollectionUndefinedEquality") // Lock requests are compared by identity.
public final class ElastickvClusterManager implements ClusterManager {
    /** Starts all names in the store. The default map policy spares such names. */
    static final String PREFIX = "ekv.vertx.";

    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(50);

    private final String id = UUID.randomUUID().toString();
    private final ElastickvNode node;
    private final Codec<Object> codec;
    private final AsyncDistributedMap<String, Object> nodeInfos;
    private final Membership membership;
    private final OwnEntries entries;
    private final Subscriptions subscriptions;
    private final Set<CompletableFuture<Optional<Grant>>> locks = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean used = new AtomicBoolean();
    private final AtomicBoolean active = new AtomicBoolean();
    private volatile @Nullable Vertx vertx;
    private volatile @Nullable NodeInfo nodeInfo;
    private volatile @Nullable String listenHost;

    /**
     * Creates a manager whose maps accept {@code ClusterSerializable} objects, such as JSON and buffers, and the JDK's
     * common value classes.
     *
     * @param node the node, which the manager never closes
     */
    public ElastickvClusterManager(ElastickvNode node) {
        this(node, Codecs.serializable(Object.class));
    }

    /**
     * Creates a manager whose maps accept further classes.
     *
     * @param node the node, which the manager never closes
     * @param objects encodes the keys and values that are neither strings nor {@code ClusterSerializable}, for example
     *     {@code Codecs.serializable(Object.class, "com.example.**")}
     */
    public ElastickvClusterManager(ElastickvNode node, Codec<Object> objects) {
        this.node = node;
        this.codec = new SharedDataCodec(
                Objects.requireNonNull(objects, "objects"),
                Thread.currentThread().getContextClassLoader());
        this.nodeInfos = node.map(PREFIX + "nodes", Codecs.utf8(), codec).async();
        Worker worker = new Worker("elastickv-vertx");
        this.membership = new Membership(node, id);
        this.entries = new OwnEntries(worker);
        this.subscriptions = new Subscriptions(
                node, id, worker, task -> vertx().runOnContext(any -> task.run()), entries, membership);
    }

    @Override
    public void init(Vertx vertx) {
        this.vertx = vertx;
    }

    @Override
    public void join(Completable<Void> promise) {
        if (used.getAndSet(true)) {
            promise.fail(new IllegalStateException("This cluster manager has already been used. Create a new one."));
            return;
        }
        vertx().<Void>executeBlocking(
                        () -> {
                            node.awaitReady(STARTUP_TIMEOUT);
                            listenHost = clusterHost(); // Vert.x asks on an event loop, which must not resolve names.
                            membership.reserveNode();
                            active.set(true); // Vert.x calls leave() after a failed join.
                            subscriptions.start();
                            membership.join(subscriptions::membersChanged);
                            return null;
                        },
                        false)
                .onComplete(promise);
    }

    @Override
    public void leave(Completable<Void> promise) {
        if (!active.getAndSet(false)) {
            promise.succeed();
            return;
        }
        subscriptions.close();
        var steps = Stream.concat(
                Stream.of(entries.close(), membership.leave()), locks.stream().map(this::release));
        onContext(CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new)))
                .onComplete(promise);
    }

    @Override
    public boolean isActive() {
        return active.get();
    }

    @Override
    public String getNodeId() {
        return id;
    }

    @Override
    public List<String> getNodes() {
        return membership.nodes();
    }

    @Override
    public void nodeListener(NodeListener listener) {
        membership.listener = listener;
    }

    /**
     * Returns the host on which the event bus listens by default. This is the {@linkplain #clusterPublicHost public
     * host} if that host belongs to this machine. Otherwise, for example behind NAT, it is the node's bind host.
     */
    @Override
    public String clusterHost() {
        return Objects.requireNonNullElseGet(
                listenHost,
                () -> ListenHost.choose(clusterPublicHost(), node.cluster().localBindHost()));
    }

    /** Returns the host at which other nodes reach the node, so that the event bus by default announces that host. */
    @Override
    public String clusterPublicHost() {
        String address = node.cluster().localAddress();
        return address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
    }

    @Override
    public void setNodeInfo(NodeInfo info, Completable<Void> promise) {
        nodeInfo = info;
        onContext(entries.put(nodeInfos, id, info)).onComplete(promise);
    }

    @Override
    public @Nullable NodeInfo getNodeInfo() {
        return nodeInfo;
    }

    @Override
    public void getNodeInfo(String nodeId, Completable<NodeInfo> promise) {
        onContext(nodeInfos.get(nodeId))
                .map(found -> (NodeInfo)
                        found.orElseThrow(() -> new VertxException("Not a member of the cluster: " + nodeId, true)))
                .onComplete(promise);
    }

    @Override
    public void registrationListener(RegistrationListener listener) {
        subscriptions.listener = listener;
    }

    @Override
    public void addRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        onContext(subscriptions.add(address, registration)).onComplete(promise);
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration, Completable<Void> promise) {
        onContext(subscriptions.remove(address, registration)).onComplete(promise);
    }

    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
        subscriptions.lookUp(address, promise);
    }

    @Override
    public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
        Future.succeededFuture(name)
                .<AsyncMap<K, V>>map(any -> new SharedMap<>(this, map(name)))
                .onComplete(promise);
    }

    @Override
    public <K, V> Map<K, V> getSyncMap(String name) {
        Map<K, V> map = this.<K, V>map(name).asMap();
        return name.equals(FailoverMap.NAME) ? new FailoverMap<>(map, membership) : map;
    }

    @SuppressWarnings("unchecked") // Vert.x does not tell the types of a map.
    private <K, V> DistributedMap<K, V> map(String name) {
        return (DistributedMap<K, V>) node.map(PREFIX + "map." + name, Codecs.withoutHashTag(codec), codec);
    }

    @Override
    public void getCounter(String name, Completable<Counter> promise) {
        Future.succeededFuture(PREFIX + name)
                .map(node::counter)
                .<Counter>map(counter -> new SharedCounter(this, counter.async()))
                .onComplete(promise);
    }

    @Override
    public void getLockWithTimeout(String name, long timeoutMillis, Completable<Lock> promise) {
        Future.succeededFuture(name)
                .compose(any -> acquire(name, timeoutMillis))
                .onComplete(promise);
    }

    private Future<Lock> acquire(String name, long timeoutMillis) {
        var request = node.coordination().mutex(PREFIX + name).tryAcquireAsync(1, Duration.ofMillis(timeoutMillis));
        locks.add(request);
        Lock lock = () -> {
            var _ = release(request);
        };
        if (!isActive()) {
            lock.release();
            return Future.failedFuture(notJoined());
        }
        return onContext(request)
                .compose(grant -> grant.isPresent()
                        ? Future.succeededFuture(lock)
                        : Future.failedFuture("Timed out waiting to get lock " + name))
                .onFailure(failure -> locks.remove(request));
    }

    /** Withdraws a request, or releases its lock. The node outlives this manager, and would keep the lock. */
    private CompletableFuture<Void> release(CompletableFuture<Optional<Grant>> request) {
        locks.remove(request);
        request.cancel(false);
        return request.exceptionally(failure -> Optional.empty())
                .thenCompose(grant -> grant.map(Grant::closeAsync).orElseGet(CompletableFuture::allOf));
    }

    static IllegalStateException notJoined() {
        return new IllegalStateException(
                "This Vert.x instance is not in the cluster, or its Elastickv node has stopped.");
    }

    Vertx vertx() {
        return Objects.requireNonNull(vertx, "Pass this manager to Vertx.builder().withClusterManager first.");
    }

    /** Returns a future that completes on the caller's context, and fails with the unwrapped exception. */
    <T> Future<T> onContext(CompletableFuture<T> future) {
        return Future.fromCompletionStage(future, vertx().getOrCreateContext())
                .recover(failure -> Future.failedFuture(Worker.cause(failure)));
    }
}
