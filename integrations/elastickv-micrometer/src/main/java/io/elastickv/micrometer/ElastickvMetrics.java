package io.elastickv.micrometer;

import io.elastickv.api.CallMetrics;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCache;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.NodeMetrics;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Publishes Micrometer meters for a node's log, checkpoints, operations, memory, transactions, locks, watches, shards
 * and cluster. The meter names start with {@code elastickv.}, and the tag {@code node} contains the node's name.
 *
 * <pre>{@code
 * MeterRegistry registry = new SimpleMeterRegistry();
 * new ElastickvMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>The meters read the node's local state when the registry polls them. Reading a meter sends no network request, and
 * the meters add no overhead to store operations.
 *
 * <p>The meters for a shard are updated once per second. When the shard no longer has a replica on the node, the
 * shard's meters are removed.
 *
 * <p>The meters for queues, sets, sorted sets and topics describe the whole cluster. The node queries their values in
 * the background, by default {@linkplain #withCollectionInterval every ten seconds}.
 */
public final class ElastickvMetrics implements MeterBinder {

    private final ElastickvNode node;
    private final Duration collectionInterval;

    /**
     * Creates a binder for a node. The registered meters hold only a weak reference to the node.
     *
     * @param node the node to monitor
     */
    public ElastickvMetrics(ElastickvNode node) {
        this(node, Duration.ofSeconds(10));
    }

    private ElastickvMetrics(ElastickvNode node, Duration collectionInterval) {
        this.node = Objects.requireNonNull(node, "node");
        this.collectionInterval = collectionInterval;
    }

    /**
     * Returns a binder that queries the sizes of queues, sets, sorted sets and topics at another interval. Each query
     * asks every shard. The sizes are queried at most once per second.
     *
     * @param interval the time between two queries, or zero to publish no sizes
     * @return the binder
     * @throws IllegalArgumentException if the interval is negative
     */
    public ElastickvMetrics withCollectionInterval(Duration interval) {
        if (interval.isNegative()) {
            throw new IllegalArgumentException("interval = " + interval + ": must not be negative");
        }
        return new ElastickvMetrics(node, interval);
    }

    /**
     * Returns a binder for the statistics of a near cache. The names of the meters start with
     * {@code elastickv.cache.near.}, and the meters hold only a weak reference to the cache.
     *
     * @param cache the cache to monitor
     * @param name the value of the tag {@code cache}, which must differ between the near caches of a registry
     * @return the binder
     */
    public static MeterBinder forNearCache(NearCache<?, ?> cache, String name) {
        // Use the same tag keys as the meters of Spring's near caches. Those meters have the same names, and Prometheus
        // requires all meters with one name to have the same tag keys.
        Tags tags = Tags.of("cache", name, "name", name, "cache.manager", "none");
        return new NearCacheMeters(Objects.requireNonNull(cache, "cache"), tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        var storage = meters(registry, ElastickvNode::metrics);
        storage.counter("log.syncs", "Syncs of the write-ahead log", NodeMetrics::logSyncs);
        storage.counter("log.records", "Records written to the log", NodeMetrics::logRecords);
        storage.counter("log.bytes", "Bytes written to the log", NodeMetrics::logBytes);
        storage.counter("checkpoints.written", "Checkpoints completed", NodeMetrics::checkpointsWritten);
        storage.counter("checkpoints.failed", "Checkpoints that could not be written", NodeMetrics::checkpointsFailed);
        storage.counter("checkpoints.bytes", "Bytes of the completed checkpoints", NodeMetrics::checkpointBytes);
        storage.counter("snapshots.installed", "Snapshots fetched from other nodes", NodeMetrics::snapshotsInstalled);
        storage.counter("snapshots.served", "Snapshots that other nodes began to fetch", NodeMetrics::snapshotsServed);

        var calls = meters(registry, ElastickvNode::callMetrics);
        calls.counter("operations", "Operations sent to shards", CallMetrics::operations);
        calls.counter("retries", "Retries of operations", CallMetrics::retries);
        calls.gauge("pending", "Operations in flight", CallMetrics::pending);

        String self = node.name();
        var shards = meters(registry, of -> of.cluster().shards());
        var nodes = meters(registry, of -> of.cluster().nodes());
        var operations = meters(registry, of -> of.cluster().operations());
        shards.gauge("shards", "Shards of the cluster", List::size);
        shards.gauge(
                "shards.unavailable",
                "Shards that do not serve, or whose replica on this node has failed",
                count(shard -> shard.state() != ShardInfo.State.SERVING));
        shards.gauge(
                "replicas",
                "Shards with a voting replica on this node",
                count(shard -> shard.replicas().contains(self)));
        shards.gauge(
                "leaders",
                "Shards that this node leads",
                count(shard -> shard.leader().equals(Optional.of(self))));
        nodes.gauge("members", "Nodes that store data", count(NodeInfo::member));
        nodes.gauge(
                "members.unreachable",
                "Members that this node cannot reach",
                count(other -> other.member() && other.state() == NodeInfo.State.DOWN));
        operations.gauge(
                "placement.operations",
                "Placement operations in progress, such as splits, merges and replica moves",
                count(OperationInfo::isRunning));
        var status = meters(registry, of -> of.cluster().status());
        status.gauge(
                "healthy",
                "1 if this node finds the cluster healthy",
                now -> now.health() == ClusterStatus.Health.HEALTHY ? 1 : 0);
        String survivable = "1 if the loss of one machine or zone would lose no write and need no operator";
        status.tagged("domain", "machine")
                .gauge(
                        "loss.survivable",
                        survivable,
                        now -> now.machineLossRisk().isEmpty() ? 1 : 0);
        status.tagged("domain", "zone")
                .gauge("loss.survivable", survivable, now -> now.zoneLossRisk().isEmpty() ? 1 : 0);

        statistics().ifPresent(statistics -> {
            Tags tags = Tags.of("node", self);
            StatisticsMeters.bind(statistics, registry, tags);
            if (!collectionInterval.isZero()) {
                statistics.subscribe(new CollectionMeters(node, collectionInterval, registry, tags));
            }
        });
    }

    /**
     * Returns the node's statistics, or an empty optional if the node provides none. An implementation of
     * {@link ElastickvNode} that was written for an earlier release provides none.
     */
    private Optional<NodeStatistics> statistics() {
        try {
            return Optional.ofNullable(node.statistics());
        } catch (UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    private static <T> ToDoubleFunction<List<T>> count(Predicate<T> counted) {
        return all -> (double) all.stream().filter(counted).count();
    }

    private <V> Meters<ElastickvNode, V> meters(MeterRegistry registry, Function<ElastickvNode, V> view) {
        return new Meters<>(registry, "elastickv.", Tags.of("node", node.name()), node, view);
    }
}
