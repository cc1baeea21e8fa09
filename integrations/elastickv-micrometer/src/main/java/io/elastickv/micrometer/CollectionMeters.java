package io.elastickv.micrometer;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeStatistics;
import io.elastickv.embedded.internal.shared.CollectionSampler;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the sizes of the cluster's queues, sets, sorted sets and topics. The sizes are queried in the background,
 * so that a scrape never waits for the cluster. The node's periodic measurements start the queries, which therefore end
 * when the node is closed. Thread-safe.
 */
final class CollectionMeters implements NodeStatistics.Listener {
    private static final System.Logger LOG = System.getLogger(CollectionMeters.class.getName());
    private static final int MAX_NAMES_PER_KIND = 100;
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

    private final ElastickvNode node;
    private final Duration interval;
    private final Tags nodeTags;

    // Only the thread that has set the flag uses the meters and the time of the last query.
    private final AtomicBoolean querying = new AtomicBoolean();
    private final ChangingMeters meters;
    private @Nullable Long lastQueryNanos;

    CollectionMeters(ElastickvNode node, Duration interval, MeterRegistry registry, Tags nodeTags) {
        this.node = node;
        this.interval = interval;
        this.nodeTags = nodeTags;
        this.meters = new ChangingMeters(registry);
    }

    @Override
    public void replicasMeasured(List<NodeStatistics.Replica> replicas) {
        if (!querying.compareAndSet(false, true)) {
            return;
        }
        long nowNanos = System.nanoTime();
        if (lastQueryNanos != null
                && Duration.ofNanos(nowNanos - lastQueryNanos).compareTo(interval) < 0) {
            querying.set(false);
            return;
        }
        lastQueryNanos = nowNanos;
        Thread.ofPlatform().daemon().name("elastickv-metrics-query").start(this::refresh);
    }

    private void refresh() {
        try {
            List<CollectionInfo> collections = query();
            meters.update(() -> collections.forEach(this::publish));
        } finally {
            querying.set(false);
        }
    }

    /** Returns an empty list after a failure, because a missing meter is less misleading than an outdated size. */
    private List<CollectionInfo> query() {
        try {
            ClusterAdmin admin = node.admin();
            return admin instanceof CollectionSampler sampler
                    ? sampler.sampleCollections(MAX_NAMES_PER_KIND, QUERY_TIMEOUT)
                    : admin.collections(MAX_NAMES_PER_KIND, QUERY_TIMEOUT);
        } catch (ElastickvException | UnsupportedOperationException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "the sizes of the collections are not available", e);
            return List.of();
        }
    }

    private void publish(CollectionInfo collection) {
        Tags tags = nodeTags.and("name", collection.name());
        long size = collection.size();
        switch (collection.kind()) {
            case QUEUE ->
                collection.messages().ifPresent(counts -> {
                    messages(tags, "ready", counts.ready());
                    messages(tags, "delayed", counts.delayed());
                    messages(tags, "in_flight", counts.inFlight());
                    messages(tags, "dead", counts.deadLetters());
                });
            case SET -> meters.gauge("elastickv.set.size", "Elements of a set", tags, size);
            case SORTED_SET -> meters.gauge("elastickv.sorted.set.size", "Elements of a sorted set", tags, size);
            case TOPIC ->
                meters.gauge("elastickv.topic.subscribers", "Subscribers of a topic on all nodes", tags, size);
        }
    }

    private void messages(Tags tags, String state, long count) {
        meters.gauge("elastickv.queue.messages", "Messages in a work queue", tags.and("state", state), count);
    }
}
