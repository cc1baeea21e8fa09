package io.elastickv.embedded.internal.routing;

import io.elastickv.api.CallMetrics;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.RouterProtocol.Owner;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.routing.leader.ServiceGate;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts operations from any thread and passes each operation to the {@link ShardClient} of the shard that owns the
 * operation's slot.
 *
 * <p>An operation that arrives before the cluster has formed waits, but not beyond its deadline. When slots move, for
 * example in a split or a merge, the router replaces the whole route table. This class is thread-safe.
 */
public final class Router implements Routes {

    /**
     * Passed instead of an operation's size to bypass admission control. The operation then counts toward neither the
     * byte limit nor the limit on the number of operations.
     */
    public static final int ALWAYS_ADMITTED = -1;

    private final String self;
    private final Rpc rpc;
    private final Admission admission;
    private final CallOutcomes outcomes;
    private final LongUnaryOperator jitter;
    private final Scheduler scheduler;
    private final FullNodes fullNodes = new FullNodes();
    private final WriteLimits writeLimits = new WriteLimits();
    private final FenceDeadlines fenceDeadlines = new FenceDeadlines();
    private final ServiceGate gate = new ServiceGate();
    private final LeasedReads leasedReads = new LeasedReads(this);
    private final Object lock = new Object();
    private final WaitingRoom waiting;
    private final VersionGate versions;
    private final UpgradeDelay upgradeDelay;

    private final RouterServer server;
    private final SlowCalls slowCalls;
    private final OutageDetector outages;
    private final List<Consumer<RouteTable>> listeners = new CopyOnWriteArrayList<>();

    // The next four fields are guarded by the lock.
    private final RouteBook book = new RouteBook();
    private final Map<Integer, ShardEndpoint> endpoints = new HashMap<>();
    /**
     * The clients of shards that no longer own a slot. A client is kept until its in-flight operations have finished.
     */
    private final Set<ShardClient> retired = new HashSet<>();

    private IntFunction<EventLoop> loopFor = shard -> {
        throw new IllegalStateException("the cluster has not formed yet");
    };

    private volatile @Nullable RouteTable table;
    /** The Raft groups that own no slot in the route table, by ID. See {@link #addShard}. */
    private volatile Map<Integer, ShardRoute> added = Map.of();

    private volatile IntConsumer staleListener = slot -> {};
    private volatile @Nullable String refusal;
    private volatile boolean held;

    /**
     * Creates a router that has no routes yet.
     *
     * @param self the name of this node
     * @param rpc the transport for requests to and from other nodes
     * @param maxOperations the maximum number of in-flight operations of this node's callers
     * @param maxBytes the maximum total size of the keys and values in those operations
     */
    public Router(Environment environment, String self, Rpc rpc, int maxOperations, long maxBytes) {
        this(
                self,
                rpc,
                maxOperations,
                maxBytes,
                bound -> environment.random().nextLong(bound),
                new SystemScheduler(environment, self));
    }

    /** Creates a router with the given sources of randomness and time. */
    Router(String self, Rpc rpc, int maxOperations, long maxBytes, LongUnaryOperator jitter, Scheduler scheduler) {
        this.self = self;
        this.rpc = rpc;
        this.waiting = new WaitingRoom(self, maxOperations);
        this.upgradeDelay = new UpgradeDelay(self, rpc, scheduler::nanoTime);
        this.versions = new VersionGate(self, maxOperations, scheduler, upgradeDelay);
        this.jitter = jitter;
        this.slowCalls =
                new SlowCalls(self, this::table, scheduler::nanoTime, () -> isActive(ClusterFeature.WAIT_CAUSES));
        this.scheduler = scheduler;
        this.outcomes = new CallOutcomes(scheduler::nanoTime);
        this.admission = new Admission(maxOperations, maxBytes);
        this.outages = new OutageDetector(self, this);
        this.server = new RouterServer(self, this, rpc, MemoryLimits.HERE.forwardedBytes());
    }

    /**
     * Sets the initial routes and starts the operations that were waiting for them. Must be called only once.
     *
     * @param claims claims that, together with the claims learned earlier, give every slot an owner
     * @param loopFor returns the event loop for a shard's operations, which is the loop of the local replica if this
     *     node has one
     */
    public void open(Collection<Claim> claims, IntFunction<EventLoop> loopFor) {
        versions.opened(scheduler.nanoTime());
        synchronized (lock) {
            this.loopFor = loopFor;
            book.learn(claims);
            publish(book.table());
        }
        server.register();
        if (!held) {
            waiting.open();
        }
    }

    /**
     * Makes this node's callers wait even after {@link #open}, so that they do not see a partly restored backup. Call
     * this method before {@link #open}.
     */
    public void hold() {
        held = true;
    }

    /** Starts the operations that {@link #hold} has delayed. Call this method after {@link #open}. */
    public void release() {
        held = false;
        waiting.open();
    }

    public boolean isHeld() {
        return held;
    }

    public LeasedReads leasedReads() {
        return leasedReads;
    }

    @Override
    public SlowCalls slowCalls() {
        return slowCalls;
    }

    public ServiceGate gate() {
        return gate;
    }

    /**
     * Records claims of slot ownership, which may come from any source and in any order (see {@link Claim}). Operations
     * that are pending at a shard that has lost their slot continue at the new owner.
     *
     * <p>This method may be called from any thread and never blocks. A change of the table takes tens of microseconds.
     *
     * @return whether a new route table was published
     */
    public boolean learn(Collection<Claim> claims) {
        RouteTable before;
        RouteTable after;
        synchronized (lock) {
            before = table;
            if (!book.learn(claims) || before == null) {
                return false;
            }
            after = book.table();
            publish(after);
            retired.removeIf(ShardClient::hasLeft);
            for (ShardRoute route : before.shards()) {
                ShardClient client = route.client();
                if (client != null && after.ofShard(route.id()) != route) {
                    retired.add(client);
                }
            }
        }
        notifyClients(before, after);
        for (Consumer<RouteTable> listener : listeners) {
            listener.accept(after);
        }
        return true;
    }

    /**
     * Registers a listener that receives every route table after the first. The listener runs on the thread that
     * reported the change, and must not block.
     */
    public void onChange(Consumer<RouteTable> listener) {
        listeners.add(listener);
    }

    /**
     * Sets the listener that is notified when the route table is out of date. The router notices this when a shard
     * denies owning a slot and the new owner is unknown. The listener receives the slot and should look up the owner.
     *
     * <p>The listener runs on an event loop for every such response. The listener must not block and should rate-limit
     * its lookups.
     */
    public void onStale(IntConsumer listener) {
        staleListener = listener;
    }

    /**
     * Adds a Raft group that has its own key space and is therefore not part of the route table. Only {@link #writeTo}
     * and {@link #readFrom} can reach the group. This method may be called before or after {@link #open}.
     */
    public void addShard(Claim claim, EventLoop loop) {
        synchronized (lock) {
            ShardRoute route = new ShardRoute(claim.shard(), claim.epoch(), claim.slots(), claim.replicas());
            newClient(route, loop);
            Map<Integer, ShardRoute> more = new HashMap<>(added);
            more.put(route.id(), route);
            added = more;
        }
        server.register();
    }

    /**
     * Creates a client for every route that has none, and then makes the table visible to other threads. The caller
     * must hold the lock.
     */
    private void publish(RouteTable routes) {
        for (ShardRoute route : routes.shards()) {
            if (route.client() == null) {
                newClient(route, loopFor.apply(route.id()));
            }
        }
        table = routes;
    }

    private void newClient(ShardRoute route, EventLoop loop) {
        ShardClient client =
                new ShardClient(self, route, loop, rpc, admission, this, jitter, endpoints.get(route.id()));
        route.client(client);
        String refused = refusal;
        if (refused != null) {
            loop.executeUnlessEnded(() -> client.close(refused));
        }
    }

    private static void notifyClients(RouteTable before, RouteTable after) {
        Set<ShardClient> known = new HashSet<>();
        for (ShardRoute route : before.shards()) {
            ShardClient client = route.client();
            if (client != null) {
                known.add(client);
                boolean gone = after.ofShard(route.id()) != route;
                client.loop().executeUnlessEnded(gone ? client::retire : client::routesChanged);
            }
        }
        for (RouteTable.Run run : after.runs()) {
            ShardClient next = run.owner().client();
            ShardClient last = before.ofSlot(run.first()).client();
            if (next != null && last != null && known.add(next)) {
                last.loop().executeUnlessEnded(() -> last.session().prepare(next.session()));
            }
        }
    }

    /** Returns the current route table, or null if the cluster has not formed yet. */
    @Override
    public @Nullable RouteTable table() {
        return table;
    }

    @Override
    public void learn(List<Owner> owners) {
        if (owners.isEmpty()) {
            return;
        }
        learn((Collection<Claim>) owners.stream().map(Owner::claim).toList());
        for (Owner owner : owners) {
            ShardRoute route = route(owner.claim().shard());
            if (route != null && owner.leader() != null) {
                route.learn(owner.term(), owner.leader());
            }
        }
    }

    @Override
    public void isStale(int slot) {
        staleListener.accept(slot);
    }

    /** Returns the route of a shard or of a group added by {@link #addShard}, or null if the group is unknown. */
    public @Nullable ShardRoute route(int group) {
        RouteTable routes = table;
        ShardRoute route = routes == null ? null : routes.ofShard(group);
        return route != null ? route : added.get(group);
    }

    /** Returns the client for a Raft group, or null if the group is unknown. */
    @Nullable
    ShardClient client(int group) {
        ShardRoute route = route(group);
        return route == null ? null : route.client();
    }

    /**
     * Returns the endpoint of the shard's local replica, or null if this node has no replica that can serve requests.
     */
    public @Nullable ShardEndpoint endpoint(int shard) {
        ShardClient client = client(shard);
        return client == null ? null : client.local();
    }

    /**
     * Records that this node now has a replica of the shard that can serve requests. The router need not know the shard
     * yet. Must be called on the shard's event loop.
     */
    public void localAdded(int shard, ShardEndpoint endpoint) {
        ShardClient client;
        synchronized (lock) {
            endpoints.put(shard, endpoint);
            client = client(shard);
        }
        if (client != null) {
            client.localAdded(endpoint);
        }
    }

    /**
     * Records that the shard's local replica has failed, has been removed or may no longer serve requests. Must be
     * called on the shard's event loop.
     */
    public void localGone(int shard) {
        ShardClient client;
        synchronized (lock) {
            endpoints.remove(shard);
            client = client(shard);
        }
        if (client != null) {
            client.localGone();
        }
    }

    /**
     * Ends this node's client sessions, so that the shards can free them. Each shard is tried for up to {@code nanos}.
     * The future never completes if an event loop has ended.
     */
    public CompletableFuture<Void> leaveSessions(long nanos) {
        List<CompletableFuture<Boolean>> all = new ArrayList<>();
        for (ShardClient client : shardClients()) {
            CompletableFuture<Boolean> left = new CompletableFuture<>();
            all.add(left);
            client.loop().executeUnlessEnded(() -> client.session().leave(nanos, () -> left.complete(true)));
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
    }

    private List<ShardClient> shardClients() {
        RouteTable routes = table;
        return routes == null ? List.of() : clientsOf(routes.shards());
    }

    private static List<ShardClient> clientsOf(Collection<ShardRoute> routes) {
        return routes.stream().map(ShardRoute::client).filter(Objects::nonNull).toList();
    }

    /** Makes the blocking calls to the selected shards fail at once, and ends that state for all other shards. */
    public void shedCallers(IntPredicate shards, String reason) {
        for (ShardClient client : shardClients()) {
            String own = shards.test(client.route().id()) ? reason : null;
            client.loop().executeUnlessEnded(() -> client.shedCallers(own));
        }
    }

    /** Fails all in-flight operations and rejects all future operations. This method is idempotent. */
    public void shutDown(String reason) {
        List<ShardClient> open = new ArrayList<>();
        synchronized (lock) {
            if (refusal != null) {
                return;
            }
            refusal = reason;
            open.addAll(clientsOf(added.values()));
            open.addAll(shardClients());
            open.addAll(retired);
        }
        waiting.close(reason);
        versions.close(reason);
        scheduler.close();
        for (ShardClient client : open) {
            try {
                client.loop().execute(() -> client.close(reason));
            } catch (RejectedExecutionException e) {
                // The event loop has terminated, so no task on the loop can use the client
                // concurrently.
                client.close(reason);
            }
        }
    }

    /**
     * Fails the waiting operations whose deadline has passed. Must be called periodically. An operation may be waiting
     * for the cluster to form, for a cluster version to become active, or for capacity on this node.
     *
     * @param nowNanos the current value of the monotonic clock
     * @param problem describes why the cluster has not formed yet
     */
    public void expireWaiting(long nowNanos, Supplier<String> problem) {
        Supplier<String> unformed = () -> "is in no cluster yet: " + problem.get();
        waiting.expire(nowNanos, unformed);
        versions.expire(nowNanos, unformed);
        admission.expire(nowNanos);
    }

    /**
     * Runs {@code start} as soon as the router has a route table. In these cases, {@code completion} fails instead:
     *
     * <ul>
     *   <li>The deadline passes first.
     *   <li>Too many operations are already waiting.
     *   <li>The router shuts down.
     * </ul>
     */
    void whenOpen(long deadlineNanos, Completion<?> completion, Runnable start) {
        if (refusal == null && table != null && !held) {
            start.run();
        } else {
            SlowCalls.Measurement call = slowCalls.begin("a call during the node's start", SlowCalls.ANY_SLOT);
            Completion<Boolean> failed = Completion.of(_ -> {}, failure -> {
                call.end(WaitCause.LEADER);
                completion.failure(failure);
            });
            waiting.enter(deadlineNanos, failed, () -> {
                call.end(WaitCause.LEADER);
                start.run();
            });
        }
    }

    /** Records that the cluster has activated the given cluster version. This method is idempotent. */
    public void activated(int version) {
        versions.activated(version);
    }

    public UpgradeDelay upgradeDelay() {
        return upgradeDelay;
    }

    /** Runs {@code start} once the given feature is active, or fails {@code completion}. See {@link VersionGate}. */
    void whenActive(ClusterFeature feature, long deadlineNanos, Completion<?> completion, Runnable start) {
        versions.enter(feature, deadlineNanos, completion, start);
    }

    /** See {@link VersionGate#await}. */
    public void awaitActive(ClusterFeature feature, long deadlineNanos, Completion<Boolean> completion) {
        versions.await(feature, deadlineNanos, completion);
    }

    /** Returns whether this node knows that the cluster has activated the feature. */
    public boolean isActive(ClusterFeature feature) {
        return versions.isActive(feature);
    }

    /** Returns the route table, which must exist. Intended for code that was started by {@link #whenOpen}. */
    public RouteTable openTable() {
        RouteTable routes = table;
        if (routes == null) {
            throw new IllegalStateException("the cluster has not formed yet");
        }
        return routes;
    }

    /**
     * Sends a command to a Raft group regardless of slot ownership, for example to a group added by {@link #addShard}.
     * The command bypasses admission control, because the command may be needed to relieve an overload.
     *
     * <p>This method may be called from any thread. The completion is normally invoked on an event loop.
     */
    public void writeTo(int group, Command command, long deadlineNanos, Completion<CommandResult> completion) {
        submit(
                client(group),
                new ShardOperation.Write(
                        ShardOperation.NO_SLOT, command, scheduler.nanoTime(), deadlineNanos, completion),
                ALWAYS_ADMITTED);
    }

    /**
     * Sends a query to a Raft group regardless of slot ownership. This method may be called from any thread. The
     * completion is normally invoked on an event loop.
     *
     * @param bytes the size that counts toward this node's admission limit, or {@link #ALWAYS_ADMITTED}
     */
    public void readFrom(
            int group,
            Query query,
            ReadConsistency consistency,
            int bytes,
            long deadlineNanos,
            Completion<QueryResult> completion) {
        submit(
                client(group),
                new ShardOperation.Read(
                        ShardOperation.NO_SLOT,
                        null,
                        query,
                        Requests.stalenessNanos(consistency),
                        scheduler.nanoTime(),
                        deadlineNanos,
                        completion),
                bytes);
    }

    public FenceDeadlines fenceDeadlines() {
        return fenceDeadlines;
    }

    public FullNodes fullNodes() {
        return fullNodes;
    }

    public WriteLimits writeLimits() {
        return writeLimits;
    }

    public OutageDetector outages() {
        return outages;
    }

    public CallOutcomes outcomes() {
        return outcomes;
    }

    public CallMetrics metrics() {
        return admission.metrics();
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    public Admission admission() {
        return admission;
    }

    /** Returns whether the router has been shut down and rejects all operations. */
    public boolean isShutDown() {
        return refusal != null;
    }

    /**
     * Passes an operation through admission control and then to the client of its shard.
     *
     * @param bytes the size that counts toward this node's admission limit, or {@link #ALWAYS_ADMITTED}
     */
    void submit(@Nullable ShardClient client, ShardOperation operation, int bytes) {
        OverloadedException hopeless = bytes == ALWAYS_ADMITTED || client == null ? null : client.refusal(operation);
        if (hopeless != null) {
            operation.fail(hopeless);
        } else if (bytes == ALWAYS_ADMITTED || admission.take(operation, bytes)) {
            start(client, operation);
        } else if (operation.patient) {
            admission.await(operation, bytes, () -> start(client, operation));
        } else {
            operation.fail(admission.refusal());
        }
    }

    private void start(@Nullable ShardClient client, ShardOperation operation) {
        String refused = refusal;
        ElastickvException failure;
        if (refused != null) {
            failure = new UnavailableException("node " + self + ": " + refused);
        } else if (client == null) {
            failure = new UnavailableException("node " + self + ": the requested Raft group is not known on this node");
        } else {
            outcomes.observe(client.route(), operation);
            try {
                client.loop().execute(() -> client.take(operation));
                return;
            } catch (RejectedExecutionException e) {
                failure = new UnavailableException("node " + self + " is closed", e);
            } catch (OutOfMemoryError e) {
                // An operation that is counted forever would make the shard look silent whenever it is idle.
                operation.stopAwaitingShard();
                throw e;
            }
        }
        admission.release(operation);
        operation.fail(failure);
    }

    @Override
    public Optional<String> obstacle() {
        return gate.obstacle();
    }
}
