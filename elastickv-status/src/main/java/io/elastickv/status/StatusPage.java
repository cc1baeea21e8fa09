package io.elastickv.status;

import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.LockInfo;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.status.internal.Json;
import io.elastickv.status.internal.TrafficHistory;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The content of a live, read-only status page, independent of any web framework. {@link StatusServer} and the Spring
 * Boot starter serve this content. To use another web server, create one instance for the node and add two routes:
 *
 * <pre>
 * GET PATH                          html(), as text/html
 * GET PATH/data?after=N&amp;filter=F    json(N, F), as application/json
 * </pre>
 *
 * <p>The page queries the cluster only when {@link #json} is called, and all viewers share the results. An instance
 * needs no closing, because its threads end a few seconds after the last call. This class is thread-safe.
 *
 * <p>The status page shows no stored values, but it does show the names of maps, collections and locks, and the keys
 * that receive much traffic. Text that looks like a session ID is masked. Other personal data in names and keys stays
 * visible, so restrict access to the page.
 */
public final class StatusPage {

    private static final Duration HISTORY = Duration.ofMinutes(5);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The timeout of the query for the heat map. This timeout is shorter than that of the other queries, because a late
     * sample would be drawn at the wrong time.
     */
    private static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long the queried loads are reused. A browser asks once per second, and this interval is slightly shorter, so
     * that each request gets new data.
     */
    private static final Duration LOAD_INTERVAL = Duration.ofMillis(900);

    private static final Duration LOCK_INTERVAL = Duration.ofSeconds(3);
    private static final Duration SIZE_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_COLLECTIONS_PER_KIND = 1_000;
    private static final Duration MAX_WAIT = Duration.ofMillis(500);

    private final ElastickvNode node;
    private final LongSupplier clock;
    private final Executor executor;
    private final TrafficHistory history = new TrafficHistory(HISTORY);
    private final Section<TrafficHistory> traffic;
    private final Section<ClusterLoads> loads;
    private final Section<PlanInfo> plan;
    private final Section<List<MemoryInfo>> memory;
    private final Section<List<MapInfo>> maps;
    private final Section<List<CollectionInfo>> collections;
    private final Section<List<LockInfo>> locks;

    /**
     * Creates the status page of the cluster to which a node belongs.
     *
     * @param node the node that queries the cluster, which may be storage-less
     * @throws NullPointerException if {@code node} is null
     */
    public StatusPage(ElastickvNode node) {
        this(node, monotonicClock(), queryThreads());
    }

    StatusPage(ElastickvNode node, LongSupplier clock, Executor executor) {
        this.node = Objects.requireNonNull(node, "node");
        this.clock = clock;
        this.executor = executor;
        this.traffic = new Section<>(LOAD_INTERVAL, clock, this::sampleTraffic);
        this.loads = new Section<>(LOAD_INTERVAL, clock, () -> node.cluster().loads(QUERY_TIMEOUT));
        this.plan = new Section<>(SIZE_INTERVAL, clock, () -> node.cluster().plan(QUERY_TIMEOUT));
        this.memory = new Section<>(LOCK_INTERVAL, clock, () -> node.admin().memory(QUERY_TIMEOUT));
        this.maps = new Section<>(SIZE_INTERVAL, clock, () -> explainIfNotJoined(this::largestMapsFirst));
        this.collections = new Section<>(SIZE_INTERVAL, clock, () -> explainIfNotJoined(this::largestCollectionsFirst));
        this.locks = new Section<>(LOCK_INTERVAL, clock, () -> explainIfNotJoined(this::mostContendedLocksFirst));
    }

    /** Returns a clock that starts at the system time and is not affected by later changes of the system time. */
    private static LongSupplier monotonicClock() {
        long startMillis = System.currentTimeMillis();
        long startNanos = System.nanoTime();
        return () -> startMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /** Returns a pool without permanent threads. Each section occupies at most one thread. */
    private static Executor queryThreads() {
        return new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                5,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().daemon().name("elastickv-status-query").factory());
    }

    /**
     * Runs a query that needs a recent cluster version.
     *
     * <p>A node that has not reached the cluster yet does not know the cluster's version. On such a node, the query
     * fails with a message that wrongly asks for an upgrade. This method replaces that message with the real cause.
     */
    private <T> T explainIfNotJoined(Supplier<T> query) {
        try {
            return query.get();
        } catch (UnavailableException e) {
            if (node.cluster().status().shards().isEmpty()) {
                throw new UnavailableException("node " + node.name() + " has not reached the cluster yet");
            }
            throw e;
        }
    }

    private TrafficHistory sampleTraffic() {
        double[] slotLoads = node.cluster().slotLoads(SAMPLE_TIMEOUT);
        history.add(clock.getAsLong(), slotLoads, node.cluster().status().shards());
        return history;
    }

    private List<MapInfo> largestMapsFirst() {
        return node.admin().maps(QUERY_TIMEOUT).stream()
                .sorted(Comparator.comparingLong(MapInfo::bytes).reversed())
                .toList();
    }

    private List<CollectionInfo> largestCollectionsFirst() {
        return node.admin().collections(MAX_COLLECTIONS_PER_KIND, QUERY_TIMEOUT).stream()
                .sorted(Comparator.comparingLong(CollectionInfo::size).reversed())
                .toList();
    }

    private List<LockInfo> mostContendedLocksFirst() {
        return node.admin().locks(QUERY_TIMEOUT).stream()
                .sorted(Comparator.comparingInt(LockInfo::waiters).reversed())
                .toList();
    }

    /**
     * Returns the HTML document of the status page. The document never changes, and includes the script, the style
     * sheet and a Content-Security-Policy. Once per second, the script requests the path {@code data} below the
     * document's path.
     *
     * @return the HTML document, which consists of ASCII characters
     */
    public String html() {
        return PageHtml.HTML;
    }

    /**
     * Returns the data that the page displays. This method starts the queries whose results are out of date, and waits
     * at most half a second for them. A query that is slow or fails does not affect the other parts of the data.
     *
     * <p>The format is private to the page and may change in any release.
     *
     * @param afterMillis the request parameter {@code after}. Only traffic samples after this time are returned,
     *     because the browser already has the earlier samples. Pass 0 to get all samples.
     * @param filter the request parameter {@code filter}. Only maps, collections and locks whose names contain this
     *     text are listed. An empty string matches all names.
     * @return a JSON object, which consists of ASCII characters
     */
    public String json(long afterMillis, String filter) {
        refresh();
        Json json = new Json().object();
        json.name("node").text(node.name());
        json.name("historyMillis").number(HISTORY.toMillis());
        writeCluster(json.name("cluster"));
        writeStatistics(json.name("statistics"));
        traffic.write(json.name("traffic"), (out, samples) -> samples.write(out.name("samples"), afterMillis));
        loads.write(json.name("loads"), StatusJson::loads);
        plan.write(json.name("plan"), StatusJson::hotSpots);
        memory.write(json.name("memory"), StatusJson::memory);
        maps.write(json.name("maps"), (out, all) -> StatusJson.maps(out, all, filter));
        collections.write(json.name("collections"), (out, all) -> StatusJson.collections(out, all, filter));
        locks.write(json.name("locks"), (out, all) -> StatusJson.locks(out, all, filter));
        json.name("now").number(clock.getAsLong());
        return json.end().toString();
    }

    private void refresh() {
        CompletableFuture<?>[] queries = Stream.of(traffic, loads, plan, memory, maps, collections, locks)
                .map(section -> section.refresh(executor))
                .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(queries).get(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException expected) {
            // The slow queries continue, and a later request returns their results.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("A query of the status page failed unexpectedly.", e.getCause());
        }
    }

    /** Writes the node's own view of the cluster, which is available without a majority. */
    private void writeCluster(Json json) {
        ClusterStatus status;
        List<OperationInfo> operations;
        try {
            status = node.cluster().status();
            operations = node.cluster().operations();
        } catch (RuntimeException e) {
            json.object().name("error").text(Section.describe(e)).end();
            return;
        }
        StatusJson.cluster(json.object(), status, operations);
        json.end();
    }

    private void writeStatistics(Json json) {
        json.object();
        try {
            Optional.ofNullable(node.statistics()).ifPresent(statistics -> StatusJson.statistics(json, statistics));
        } catch (UnsupportedOperationException expected) {
            // An implementation of the node that was written for an earlier release has no statistics.
        }
        json.end();
    }
}
