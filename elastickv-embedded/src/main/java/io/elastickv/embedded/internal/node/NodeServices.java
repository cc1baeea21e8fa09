package io.elastickv.embedded.internal.node;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Functions;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.PartitionedMap;
import io.elastickv.embedded.internal.backup.BackupService;
import io.elastickv.embedded.internal.backup.ExportableShard;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.eviction.EvictionRounds;
import io.elastickv.embedded.internal.eviction.InheritedCaches;
import io.elastickv.embedded.internal.eviction.KeyUses;
import io.elastickv.embedded.internal.eviction.LocalCaches;
import io.elastickv.embedded.internal.eviction.NodeCacheRoom;
import io.elastickv.embedded.internal.eviction.NodeEviction;
import io.elastickv.embedded.internal.eviction.SizeBounds;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.hidden.PageSweeper;
import io.elastickv.embedded.internal.hidden.StoreInternals;
import io.elastickv.embedded.internal.index.NodeIndexes;
import io.elastickv.embedded.internal.inventory.Inventory;
import io.elastickv.embedded.internal.lock.NodeCoordination;
import io.elastickv.embedded.internal.lock.SessionExpiry;
import io.elastickv.embedded.internal.map.MapFormat;
import io.elastickv.embedded.internal.map.MapPolicies;
import io.elastickv.embedded.internal.map.MapServices;
import io.elastickv.embedded.internal.map.PolicyLookup;
import io.elastickv.embedded.internal.map.PolicyUpdates;
import io.elastickv.embedded.internal.map.StoreMap;
import io.elastickv.embedded.internal.map.StorePartitionedMap;
import io.elastickv.embedded.internal.member.NodeMembers;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.queue.NodeQueues;
import io.elastickv.embedded.internal.queue.QueueSweeper;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.replicas.replica.Evictor;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.replicas.replica.SessionKeeper;
import io.elastickv.embedded.internal.set.Sets;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.ExpiryChecks;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.topic.NodeMessages;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.transaction.Transactions;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import io.elastickv.embedded.internal.transaction.commit.Resolver;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.watch.ChangePolls;
import io.elastickv.embedded.internal.watch.Decoder;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The services that a node builds on top of its request router, together with their background tasks. The services are
 * the key-value store, transactions, maps, watches, coordination, functions and backups. All replication engines share
 * this class (ADR 0048).
 */
public final class NodeServices {
    private static final long EXPORT_EXPIRY_MILLIS = 1_000;

    /**
     * The executors for application code that may block.
     *
     * @param bodies runs functions, and the transactions that declare their keys
     * @param transactions runs the other asynchronous transactions
     * @param handlers runs the handlers of queue listeners
     * @param subscribers calls the subscribers of topics
     */
    public record ApplicationThreads(Executor bodies, Executor transactions, Executor handlers, Executor subscribers) {}

    final NodeCoordination coordination;
    final Functions functions;
    final NodeInternals internals;
    final NodeQueues queues;
    final NodeMembers members;
    final Sets sets;
    final ServiceContext context;
    final LocalStatistics statistics;
    final NodeMessages messages;
    final NodeEviction eviction;
    final ReachableNodes peers;
    final CacheRoom cacheRoom;
    final Store applicationStore;
    private final LocalCaches caches;
    private final PolicyUpdates policyUpdates;
    private final PolicyLookup policyLookup;
    private final ExpiryChecks expiryChecks;
    private final Coordinators coordinators;
    private final Store store;
    private final BackupService backups;
    private final ChangePolls polls;
    private final MapServices maps;

    private final Resolver resolver;
    private final Inventory inventory;
    private volatile @Nullable MemoryGuard memory;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Creates the services and registers their RPC handlers. */
    public NodeServices(ServiceContext context, Supplier<ClusterView> cluster) {
        NodeConfig config = context.config();
        Callbacks callbacks = context.callbacks();
        ApplicationThreads application = config.environment()
                .adapt(
                        ApplicationThreads.class,
                        new ApplicationThreads(
                                callbacks.functions(),
                                context.threads().callbacks(),
                                callbacks.executor(),
                                callbacks.listening()));
        String self = config.name();
        this.context = context;
        this.coordinators = new Coordinators(context.clock());
        Store plain = new Store(
                context.router(), callbacks.completing(), config.calls().requestTimeout());
        Transactions transactions =
                new Transactions(plain, coordinators, application.transactions(), application.bodies());
        CallExecutor executor = transactions.executor();
        this.store = plain.with(transactions);
        this.applicationStore = store.failingFast(config.calls().failFast());
        Executor threads = callbacks.own();
        Store background = store.completingOn(threads);
        this.backups = new BackupService(new BackupService.Node(
                config.environment(),
                self,
                context.rpc(),
                () -> context.router().isHeld() ? null : context.router().table(),
                context.clusterId(),
                background,
                context.version(),
                this::exportable,
                config.storage().dataDirectory(),
                config.wallMillis()));
        this.peers = new ReachableNodes(self, context.rpc());
        KeyUses uses = new KeyUses(peers, background::nanoTime);
        SizeBounds bounds = new SizeBounds(self, background, uses);
        this.resolver = new Resolver(background);
        this.polls = new ChangePolls(background, callbacks.listening(), context.clusterId());
        this.messages = new NodeMessages(store, polls, peers, threads, application.subscribers());
        this.expiryChecks = new ExpiryChecks(new ExpiryChecks.Host(
                store::nanoTime, context.clock(), store.direct()::after, store::callback, store::hasEnded));
        MapPolicies policies =
                new MapPolicies(background, bounds, config.mapPolicies(), expiryChecks, context.clusterId());
        this.policyLookup = new PolicyLookup(config.mapPolicyLookup(), policies);
        this.policyUpdates = new PolicyUpdates(background, peers, policies);
        backups.afterImport(() -> {
            if (store.isActive(ClusterFeature.MAP_POLICIES)) {
                config.environment().join(policyUpdates.afterImport());
            }
        });
        NodeIndexes indexes = new NodeIndexes(new NodeIndexes.Host(
                self,
                context.router(),
                context.rpc(),
                background,
                context.threads().callbacks(),
                context.threads().readers(),
                () -> context.shards().values().stream()
                        .map(LocalShard::endpoint)
                        .toList(),
                () -> Optional.ofNullable(memory)
                        .map(MemoryGuard::usedHeapFraction)
                        .orElse(0.0)));
        this.coordination = new NodeCoordination(
                self,
                store,
                context.threads().callbacks(),
                key -> watch(key, true).on(threads));
        this.maps = new MapServices(
                polls,
                coordination.view(),
                backups,
                executor,
                bounds,
                policies,
                policyUpdates,
                threads,
                application.bodies(),
                indexes);
        NodeFunctions nodeFunctions = new NodeFunctions(
                self, store, context.router(), context.rpc(), executor, application.bodies(), this::mapOf);
        context.rpc().register(RpcMethods.CALL_FUNCTION, nodeFunctions.handler());
        this.functions = nodeFunctions;
        this.members = new NodeMembers(
                new NodeMembers.Host(
                        self,
                        !config.storageless(),
                        config.attributes(),
                        context.rpc(),
                        context.router(),
                        cluster,
                        background),
                store,
                context.threads().callbacks(),
                callbacks.executor());
        this.sets = new Sets(store, nodeFunctions);
        this.internals = new StoreInternals(store, nodeFunctions, expiryChecks, policyUpdates);
        this.queues = new NodeQueues(store, nodeFunctions, callbacks.functions(), application.handlers());
        this.inventory = new Inventory(
                store,
                peers,
                context.threads().readers(),
                this::memory,
                polls::subscribers,
                messages::subscribersByTopic);
        store.fullNodes().askForMemoryWith(inventory::memoryOf);
        this.eviction = new NodeEviction(background, peers, config.wallMillis());
        this.caches = new LocalCaches(store, peers, uses, context.threads().readers(), this::replicas, this::memory);
        this.cacheRoom = new NodeCacheRoom(store, peers, uses, bounds, inventory);
        context.threads().every(NodeEviction.ANNOUNCE_MILLIS, eviction::announce);
        context.threads().everyEvenIfBlocked(HeapBudget.UPDATE_MILLIS, true, config.environment()::measureHeap);
        this.statistics = new LocalStatistics(context, this::memory, executor, coordination.waits(), polls);
    }

    /** Returns the client through which all services send their commands and queries. */
    public Store store() {
        return store;
    }

    /** Returns the backup service, which the engine must close. */
    public BackupService backups() {
        return backups;
    }

    /** Returns the lists of the cluster's maps, watches and memory. */
    public Inventory inventory() {
        return inventory;
    }

    /** Returns this node's memory use, or an empty optional if the node stores no data. */
    public Optional<MemoryInfo> memory() {
        return Optional.ofNullable(memory).map(MemoryGuard::usage);
    }

    private @Nullable ExportableShard exportable(int id) {
        LocalShard shard = context.shards().get(id);
        return shard == null ? null : shard.exportable();
    }

    <K, V> DistributedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        MapFormat<K, V> format = new MapFormat<>(name, keys, values);
        policyLookup.opened(name);
        return new StoreMap<>(applicationStore, maps, format);
    }

    <P, S, V> PartitionedMap<P, S, V> partitionedMap(
            String name, Codec<P> partitionKeys, Codec<S> sortKeys, Codec<V> values) {
        PartitionedMap<P, S, V> map =
                StorePartitionedMap.create(applicationStore, maps, name, partitionKeys, sortKeys, values);
        policyLookup.opened(name);
        return map;
    }

    private @Nullable StoreMap<Bytes, Bytes> mapOf(Bytes storeKey) {
        StoreMap<Bytes, Bytes> map = maps.mapOf(store, storeKey);
        if (map != null) {
            policyLookup.usedByFunction(map.name());
        }
        return map;
    }

    KeyWatch<Bytes, Bytes> watch(Bytes key, boolean exact) {
        return new KeyWatch<>(polls, store, key, exact, Decoder.RAW);
    }

    /**
     * Starts reporting the node's memory use. Also starts limiting the memory of the watch histories, which are the
     * recent changes that the node's replicas keep for watches, and evicting caches and Redis keys.
     */
    public void limitHistories(MemoryGuard guard) {
        memory = guard;
        new HistoryKeeper(context, store, guard).begin();
        EvictionRounds rounds = new EvictionRounds(
                eviction,
                caches,
                store,
                context.threads().readers(),
                this::replicas,
                guard::bytesToEvict,
                messages::keyspaceEvents);
        InheritedCaches inherited = new InheritedCaches(store, context.threads().readers(), this::replicas);
        context.threads().everyUnlessIdle(EvictionRounds.CHECK_MILLIS, () -> {
            inherited.check();
            rounds.check(guard.hasMuchData());
        });
    }

    private List<ShardStateMachine> replicas() {
        return context.shards().values().stream().map(LocalShard::stateMachine).toList();
    }

    /**
     * Schedules the periodic tasks, which remove expired keys, sessions, exports, unused pages and empty queues, and
     * resolve overdue transactions.
     *
     * @param open returns whether the node serves requests
     */
    public void begin(BooleanSupplier open) {
        NodeThreads threads = context.threads();
        Collection<? extends LocalShard> shards = context.shards().values();
        new Evictor(shards, threads.readers(), context.clock(), context.config().environment()::nanoTime)
                .begin(threads, open);
        SessionLimits limits = context.config().environment().adapt(SessionLimits.class, SessionLimits.DEFAULTS);
        new SessionKeeper(limits, shards, context.version(), Replica::clockMillis).begin(threads);
        context.callbacks().begin(threads);
        statistics.begin();
        policyUpdates.check();
        threads.every(PolicyUpdates.CHECK_MILLIS, policyUpdates::check);
        PageSweeper sweeper = new PageSweeper(store, threads.readers());
        threads.everyUnlessIdle(PageSweeper.PERIOD_MILLIS, sweeper::isScanning, () -> {
            if (open.getAsBoolean()) {
                sweeper.round(shards.stream()
                        .filter(LocalShard::isLeader)
                        .map(LocalShard::stateMachine)
                        .toList());
            }
        });
        QueueSweeper emptyQueues = new QueueSweeper(store, threads.readers());
        threads.every(QueueSweeper.PERIOD_MILLIS, () -> {
            if (open.getAsBoolean()) {
                emptyQueues.sweep(shards.stream().map(NodeServices::swept).toList());
            }
        });
        threads.everyUnlessIdle(EXPORT_EXPIRY_MILLIS, backups::expire);
        threads.every(Resolver.PERIOD_MILLIS, () -> shards.forEach(this::settle));
        threads.every(SessionExpiry.CHECK_MILLIS, () -> shards.forEach(this::checkLeases));
    }

    private static QueueSweeper.Shard swept(LocalShard host) {
        return new QueueSweeper.Shard(
                host.stateMachine(), host.loop()::executeUnlessEnded, host::isLeader, host.group()::clockMillis);
    }

    private void checkLeases(LocalShard host) {
        if (host.stateMachine().system().leases.needsChecks()) {
            host.loop()
                    .executeUnlessEnded(() -> SessionExpiry.check(
                            store,
                            host.stateMachine().system().leases,
                            host.group().clockMillis(),
                            host.isLeader()));
        }
    }

    private void settle(LocalShard host) {
        if (host.isLeader() && Resolver.hasWork(host.stateMachine().system())) {
            host.loop()
                    .executeUnlessEnded(() -> resolver.pass(
                            host.stateMachine().system(), host.group().clockMillis()));
        }
    }

    /**
     * Stops this node's queue consumers, ends its transactions and releases its locks. Must be called while the router
     * still sends requests.
     *
     * @param serving whether the node has been serving requests until now
     */
    public void close(boolean serving) {
        if (serving) {
            // A node that hands over its data calls this method twice, and serves reads in between.
            context.config().environment().join(expiryChecks.finish());
        }
        if (closed.getAndSet(true)) {
            return;
        }
        statistics.close();
        CompletableFuture<Boolean> queuesClosed = queues.closeAsync();
        CompletableFuture<Boolean> left = members.closeAsync();
        if (serving) {
            // The handlers of listeners may still need transactions and locks.
            context.config().environment().join(queuesClosed);
            context.config().environment().join(left);
            context.config().environment().join(coordinators.close(store));
        }
        coordination.close();
    }
}
