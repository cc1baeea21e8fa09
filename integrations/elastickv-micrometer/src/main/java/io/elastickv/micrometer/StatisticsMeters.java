package io.elastickv.micrometer;

import io.elastickv.api.MemoryInfo;
import io.elastickv.api.NodeStatistics;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.BaseUnits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** Publishes the {@link NodeStatistics} of a node. The meters hold only a weak reference to the statistics. */
final class StatisticsMeters implements NodeStatistics.Listener {

    /** The buckets of the lock wait histogram. A few fixed buckets keep the number of series small. */
    private static final Duration[] LOCK_WAIT_BUCKETS = {
        Duration.ofMillis(1),
        Duration.ofMillis(5),
        Duration.ofMillis(25),
        Duration.ofMillis(100),
        Duration.ofMillis(500),
        Duration.ofSeconds(2),
        Duration.ofSeconds(10),
        Duration.ofSeconds(60)
    };

    private final NodeStatistics statistics;
    private final MeterRegistry registry;
    private final Tags tags;
    private final Meters<NodeStatistics, NodeStatistics> meters;
    private final Timer acquiredLocks;
    private final Timer missedLocks;
    private final ShardMeters shards;

    private StatisticsMeters(NodeStatistics statistics, MeterRegistry registry, Tags tags) {
        this.statistics = statistics;
        this.registry = registry;
        this.tags = tags;
        this.meters = new Meters<>(registry, "elastickv.", tags, statistics, Function.identity());
        this.acquiredLocks = lockTimer(registry, tags.and("outcome", "acquired"));
        this.missedLocks = lockTimer(registry, tags.and("outcome", "not_acquired"));
        this.shards = new ShardMeters(registry, tags);
    }

    /** Registers the meters, and keeps them up to date for as long as the node runs. */
    static void bind(NodeStatistics statistics, MeterRegistry registry, Tags tags) {
        StatisticsMeters meters = new StatisticsMeters(statistics, registry, tags);
        meters.registerServices();
        // A storage-less node has no memory to report. Its gauges are NaN, which monitoring systems treat as no value.
        meters.registerMemory();
        meters.registerMeetingPlace();
        statistics.subscribe(meters);
    }

    private static Timer lockTimer(MeterRegistry registry, Tags tags) {
        return Timer.builder("elastickv.locks.wait")
                .description("Time that calls have waited for locks and semaphores")
                .serviceLevelObjectives(LOCK_WAIT_BUCKETS)
                .tags(tags)
                .register(registry);
    }

    private void registerServices() {
        meters.counter(
                "lease.reads", "Reads that the calling thread answered under a lease", NodeStatistics::leaseReads);
        meters.counter(
                "lease.misses",
                "Linearizable reads that the calling thread could not answer",
                NodeStatistics::leaseMisses);
        meters.gauge("lease.share", "Share of the linearizable reads that the calling thread answered", of -> {
            double local = (double) of.leaseReads();
            return local / Math.max(1, local + of.leaseMisses());
        });
        Gauge.builder("elastickv.lease.memory", statistics, NodeStatistics::keyLeaseBytes)
                .description("Heap of the key leases that this node holds and grants")
                .baseUnit(BaseUnits.BYTES)
                .tags(tags)
                .register(registry);
        meters.counter("transactions", "Transactions that have run to their end", NodeStatistics::transactions);
        meters.counter(
                "transactions.conflicts",
                "Attempts of transactions that were discarded because of concurrent writes",
                NodeStatistics::transactionConflicts);
        meters.gauge("locks.waiters", "Calls that are waiting for a lock or semaphore", NodeStatistics::lockWaiters);
        time("locks.longest.wait", "Time that the oldest waiting call has waited", NodeStatistics::longestLockWait);
        meters.gauge("watches.subscribers", "Watch subscriptions", NodeStatistics::watchSubscribers);
        time("watches.lag", "Time that the slowest watch subscriber has been behind", NodeStatistics::watchLag);
    }

    private void registerMemory() {
        bytes("memory.stored", "Memory that the entries of this node's replicas use", MemoryInfo::storedBytes);
        bytes("memory.used", "Memory that counts toward the limit", MemoryInfo::usedBytes);
        bytes(
                "memory.limit",
                "Used memory at which this node refuses writes",
                memory -> memory.limitBytes().isPresent() ? memory.limitBytes().getAsLong() : Double.NaN);
        meters.gauge(
                "memory.full", "1 if this node refuses writes because it is full", ofMemory(m -> m.full() ? 1 : 0));
        // Asking the node for the names would start a node in a training run of Spring.
        for (String account : HeapBudget.JVM.accounts().keySet()) {
            Gauge.builder("elastickv.heap", statistics, of -> of.heapAccounts().getOrDefault(account, 0L))
                    .description("Heap of one account in the JVM's budget")
                    .baseUnit(BaseUnits.BYTES)
                    .tags(tags.and("account", account))
                    .register(registry);
        }
    }

    private void registerMeetingPlace() {
        optionalTime(
                "backup.age", "Age of the newest copy of the data in the meeting place", NodeStatistics::backupAge);
        optionalTime(
                "shipping.lag",
                "Time since the meeting place last had all committed writes",
                NodeStatistics::shippingLag);
        optionalTime(
                "shipping.verified.time",
                "Time of the last complete verification of the log in the meeting place, since 1970",
                of -> of.lastLogVerification().map(time -> Duration.ofMillis(time.toEpochMilli())));
        // This is a gauge because the number belongs to the cluster, and does not start at 0 on a new node.
        meters.gauge(
                "losses.accepted",
                "Times that the cluster has continued after losing data",
                NodeStatistics::acceptedLosses);
    }

    private static ToDoubleFunction<NodeStatistics> ofMemory(ToDoubleFunction<MemoryInfo> value) {
        return of -> of.memory().map(value::applyAsDouble).orElse(Double.NaN);
    }

    private void bytes(String name, String description, ToDoubleFunction<MemoryInfo> value) {
        Gauge.builder("elastickv." + name, statistics, ofMemory(value))
                .description(description)
                .baseUnit(BaseUnits.BYTES)
                .tags(tags)
                .register(registry);
    }

    private void optionalTime(String name, String description, Function<NodeStatistics, Optional<Duration>> value) {
        TimeGauge.builder(
                        "elastickv." + name,
                        statistics,
                        TimeUnit.MILLISECONDS,
                        of -> value.apply(of)
                                .map(time -> (double) time.toMillis())
                                .orElse(Double.NaN))
                .description(description)
                .tags(tags)
                .register(registry);
    }

    private void time(String name, String description, Function<NodeStatistics, Duration> value) {
        TimeGauge.builder("elastickv." + name, statistics, TimeUnit.NANOSECONDS, of ->
                        (double) value.apply(of).toNanos())
                .description(description)
                .tags(tags)
                .register(registry);
    }

    @Override
    public void lockWaitEnded(Duration duration, boolean acquired) {
        (acquired ? acquiredLocks : missedLocks).record(duration);
    }

    @Override
    public void replicasMeasured(List<NodeStatistics.Replica> replicas) {
        shards.update(replicas);
    }
}
