package io.elastickv.embedded.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.lifecycle.disposable.NodeDeployment;
import io.elastickv.embedded.internal.lock.LockWaits;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link NodeStatistics} for all replication engines (ADR 0055). Thread-safe. */
final class LocalStatistics implements NodeStatistics {
    private static final Logger LOG = LoggerFactory.getLogger(LocalStatistics.class);
    private static final long MEASURE_MILLIS = 1_000;

    private final ServiceContext context;
    private final Supplier<Optional<MemoryInfo>> memory;
    private final CallExecutor transactions;
    private final LockWaits locks;
    private final ChangePolls watches;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile @Nullable NodeDeployment deployment;

    /**
     * The number of log entries that each follower lags behind, by shard.
     *
     * <p>The followers' lags can be read only on the shard's event loop. Each measurement of the statistics therefore
     * reports the lags cached in this map, and asks the loop to refresh them for the next measurement. The reported
     * lags are thus one measurement period old.
     */
    private final Map<Integer, Map<String, Long>> followerLags = new ConcurrentHashMap<>();

    @GuardedBy("this")
    private boolean closed;

    LocalStatistics(
            ServiceContext context,
            Supplier<Optional<MemoryInfo>> memory,
            CallExecutor transactions,
            LockWaits locks,
            ChangePolls watches) {
        this.context = context;
        this.memory = memory;
        this.transactions = transactions;
        this.locks = locks;
        this.watches = watches;
    }

    /** Makes the statistics include the state of the node's meeting place. */
    void include(NodeDeployment source) {
        deployment = source;
    }

    @Override
    public Optional<Duration> backupAge() {
        return Optional.ofNullable(deployment).flatMap(NodeDeployment::backupAge);
    }

    @Override
    public Optional<Duration> shippingLag() {
        return Optional.ofNullable(deployment).flatMap(NodeDeployment::shippingLag);
    }

    @Override
    public Optional<Instant> lastLogVerification() {
        return Optional.ofNullable(deployment).flatMap(NodeDeployment::lastLogVerification);
    }

    @Override
    public long acceptedLosses() {
        NodeDeployment source = deployment;
        return source == null ? 0 : source.acceptedLosses();
    }

    /** Starts to notify the listeners. */
    void begin() {
        locks.reportTo((duration, acquired) -> notifyListeners(listener -> listener.lockWaitEnded(duration, acquired)));
        context.threads().every(MEASURE_MILLIS, () -> {
            // A slow listener must not delay the node's other periodic tasks.
            if (!listeners.isEmpty() && measuring.compareAndSet(false, true)) {
                context.threads().callbacks().execute(this::publishReplicas);
            }
        });
    }

    private synchronized void publishReplicas() {
        try {
            if (!closed) {
                List<Replica> replicas = measureReplicas();
                notifyListeners(listener -> listener.replicasMeasured(replicas));
            }
        } finally {
            measuring.set(false);
        }
    }

    private List<Replica> measureReplicas() {
        RouteTable table = context.router().table();
        List<Replica> replicas = new ArrayList<>();
        context.shards().forEach((id, shard) -> {
            // Report only the shards in the route table. This leaves out shards that were merged into other shards, and
            // the catalog (the Raft group for the cluster's metadata).
            if (table != null && table.ofShard(id) != null) {
                replicas.add(measure(id, shard));
            }
        });
        followerLags.keySet().retainAll(context.shards().keySet());
        return List.copyOf(replicas);
    }

    private Replica measure(int id, LocalShard shard) {
        boolean leads = shard.isLeader();
        if (leads) {
            shard.loop().executeUnlessEnded(() -> followerLags.put(id, Map.copyOf(shard.followerLags())));
        } else {
            followerLags.remove(id);
        }
        LoadMeter meter = shard.stateMachine().meter();
        return new Replica(
                id,
                leads,
                meter.totalReads(),
                meter.totalWrites(),
                shard.stateMachine().size(),
                leads ? followerLags.getOrDefault(id, Map.of()) : Map.of());
    }

    private void notifyListeners(Consumer<Listener> notification) {
        for (Listener listener : listeners) {
            try {
                notification.accept(listener);
            } catch (RuntimeException e) {
                LOG.warn(
                        "A statistics listener of node {} threw an exception.",
                        context.config().name(),
                        e);
            }
        }
    }

    /** Tells the listeners that the node has no replicas any more. */
    synchronized void close() {
        if (!closed) {
            closed = true;
            notifyListeners(listener -> listener.replicasMeasured(List.of()));
        }
    }

    @Override
    public Watch.Registration subscribe(Listener listener) {
        listeners.add(Objects.requireNonNull(listener, "listener"));
        AtomicBoolean removed = new AtomicBoolean();
        return () -> {
            if (!removed.getAndSet(true)) {
                listeners.remove(listener);
            }
        };
    }

    @Override
    public Optional<MemoryInfo> memory() {
        return memory.get();
    }

    @Override
    public Map<String, Long> heapAccounts() {
        return HeapBudget.JVM.accounts();
    }

    @Override
    public Optional<Duration> readLatency(double quantile) {
        return context.router().outcomes().reads.quantile(quantile);
    }

    @Override
    public Optional<Duration> writeLatency(double quantile) {
        return context.router().outcomes().writes.quantile(quantile);
    }

    @Override
    public long leaseReads() {
        return context.router().admission().leaseReads();
    }

    @Override
    public long leaseMisses() {
        return context.router().leasedReads().misses();
    }

    @Override
    public long keyLeaseBytes() {
        return context.router().leasedReads().keyLeaseBytes();
    }

    @Override
    public long transactions() {
        return transactions.completedCalls();
    }

    @Override
    public long transactionConflicts() {
        return transactions.conflicts();
    }

    @Override
    public int lockWaiters() {
        return locks.waiters();
    }

    @Override
    public Duration longestLockWait() {
        return locks.longest();
    }

    @Override
    public int watchSubscribers() {
        return watches.subscribers().values().stream()
                .mapToInt(Integer::intValue)
                .sum();
    }

    @Override
    public Duration watchLag() {
        return watches.longestLag();
    }
}
