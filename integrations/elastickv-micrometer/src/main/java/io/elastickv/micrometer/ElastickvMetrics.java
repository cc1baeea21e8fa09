package io.elastickv.micrometer;

import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCache;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.NodeMetrics;
import io.elastickv.api.NodeStatistics;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ShardInfo;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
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
        counter(registry, "log.syncs", "Syncs of the write-ahead log", NodeMetrics::logSyncs);
        counter(registry, "log.records", "Records written to the log", NodeMetrics::logRecords);
        counter(registry, "log.bytes", "Bytes written to the log", NodeMetrics::logBytes);
        counter(registry, "checkpoints.written", "Checkpoints completed", NodeMetrics::checkpointsWritten);
        counter(
                registry,
                "checkpoints.failed",
                "Checkpoints that could not be written",
                NodeMetrics::checkpointsFailed);
        counter(registry, "checkpoints.bytes", "Bytes of the completed checkpoints", NodeMetrics::checkpointBytes);
        counter(registry, "snapshots.installed", "Snapshots fetched from other nodes", NodeMetrics::snapshotsInstalled);
        counter(
                registry,
                "snapshots.served",
                "Snapshots that other nodes began to fetch",
                NodeMetrics::snapshotsServed);

        nodeCounter(registry, "operations", "Operations sent to shards", of ->
                (double) of.callMetrics().operations());
        nodeCounter(registry, "retries", "Retries of operations", of ->
                (double) of.callMetrics().retries());
        Gauge.builder("elastickv.pending", node, of -> of.callMetrics().pending())
                .description("Operations in flight")
                .tag("node", node.name())
                .register(registry);
        String self = node.name();
        count(registry, "shards", "Shards of the cluster", ClusterView::shards, shard -> true);
        count(
                registry,
                "shards.unavailable",
                "Shards that have no known leader or whose replica on this node has failed",
                ClusterView::shards,
                shard -> shard.state() != ShardInfo.State.SERVING);
        count(
                registry,
                "replicas",
                "Shards with a voting replica on this node",
                ClusterView::shards,
                shard -> shard.replicas().contains(self));
        count(
                registry,
                "leaders",
                "Shards that this node leads",
                ClusterView::shards,
                shard -> shard.leader().equals(Optional.of(self)));
        count(registry, "members", "Nodes that store data", ClusterView::nodes, NodeInfo::member);
        count(
                registry,
                "members.unreachable",
                "Members that this node cannot reach",
                ClusterView::nodes,
                other -> other.member() && other.state() == NodeInfo.State.DOWN);
        count(
                registry,
                "placement.operations",
                "Placement operations in progress, such as splits, merges and replica moves",
                ClusterView::operations,
                OperationInfo::isRunning);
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

    private void counter(MeterRegistry registry, String name, String description, ToDoubleFunction<NodeMetrics> value) {
        nodeCounter(registry, name, description, of -> value.applyAsDouble(of.metrics()));
    }

    private void nodeCounter(
            MeterRegistry registry, String name, String description, ToDoubleFunction<ElastickvNode> value) {
        FunctionCounter.builder("elastickv." + name, node, value)
                .description(description)
                .tag("node", node.name())
                .register(registry);
    }

    private <T> void count(
            MeterRegistry registry,
            String name,
            String description,
            Function<ClusterView, List<T>> all,
            Predicate<T> counted) {
        Gauge.builder("elastickv." + name, node, of -> (double)
                        all.apply(of.cluster()).stream().filter(counted).count())
                .description(description)
                .tag("node", node.name())
                .register(registry);
    }
}
