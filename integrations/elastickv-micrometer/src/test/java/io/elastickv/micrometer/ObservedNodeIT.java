package io.elastickv.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NearCache;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.PartitionedMap;
import io.elastickv.embedded.LocalCluster;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ObservedNodeIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static LocalCluster cluster;

    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final ObservationRegistry registry = ObservationRegistry.create();
    private ElastickvNode node;
    private KeyValueStore store;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .requestTimeout(PATIENCE)
                .drivesPlacement()
                .startAndAwaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void observe() {
        registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        node = ObservedStores.observeNode(cluster.node(0), registry);
        store = node.store().withTimeout(PATIENCE);
    }

    private DistributedMap<String, Long> map(String name) {
        return node.map(name, Codecs.utf8(), Codecs.int64()).withTimeout(PATIENCE);
    }

    /** Returns the number of calls by map and operation. */
    private Map<String, Long> mapCalls() {
        return meters.find("elastickv.map.calls").timers().stream()
                .collect(Collectors.groupingBy(
                        timer -> timer.getId().getTag("map") + " "
                                + timer.getId().getTag("operation"),
                        Collectors.summingLong(Timer::count)));
    }

    @Test
    void callsOnAMapAreCountedOnceThroughEveryView() {
        DistributedMap<String, Long> prices = map("prices");
        prices.put("tea", 3L);
        prices.async().put("rice", 4L).join();
        assertThat(prices.async().blocking().get("tea")).contains(3L);
        assertThat(prices.asMap().get("rice")).isEqualTo(4L);
        assertThat(prices.range().count()).isEqualTo(2);

        assertThat(prices.name()).isEqualTo("prices");
        assertThat(prices.storeKey("tea")).isNotNull();
        assertThat(prices.entries()).hasSize(2);
        assertThat(prices.asMap().equals(Map.of("tea", 3L, "rice", 4L))).isTrue();
        assertThat(prices.watch()).isNotNull();
        assertThat(node.cluster().shards()).isNotEmpty();

        assertThat(mapCalls())
                .isEqualTo(
                        Map.of("prices put", 2L, "prices get", 1L, "prices asMap.get", 1L, "prices range.count", 1L));
        assertThat(meters.find("elastickv.calls").timers()).isEmpty();
    }

    @Test
    void callsOnQueuesAndTopicsAreCountedByOperation() {
        var jobs = node.queue("jobs", Codecs.utf8()).withMaxDeliveries(3);
        var news = node.topic("news", Codecs.utf8());
        jobs.enqueue("first");
        news.publish("hello");
        store.transact(tx -> {
            tx.publish(news, "again");
            return tx.enqueue(jobs, "second");
        });
        assertThat(jobs.counts().ready()).isEqualTo(2);

        assertThat(meters.find("elastickv.calls").timers())
                .extracting(timer -> timer.getId().getTag("operation"))
                .containsExactlyInAnyOrder("queue.enqueue", "topic.publish", "transact", "queue.counts");
    }

    @Test
    void callsOnSetsAreCountedByOperation() {
        var tags = node.set("tags", Codecs.utf8());
        var scores = node.sortedSet("scores", Codecs.utf8());
        tags.add("tea");
        scores.async().add("ann", 1).join();
        assertThat(store.<Boolean>transact(tx -> tags.in(tx).contains("tea"))).isTrue();
        assertThat(tags.stream()).containsExactly("tea");

        assertThat(meters.find("elastickv.calls").timers())
                .extracting(timer -> timer.getId().getTag("operation"))
                .containsExactlyInAnyOrder("set.add", "sortedSet.add", "transact", "set.contains");
    }

    @Test
    void transactionsAndBatchesCountOnceForEachMapThatTheyUse() {
        DistributedMap<String, Long> accounts = map("accounts");
        DistributedMap<String, Long> escaped = map("a:b{%3A");
        store.transact(tx -> {
            tx.put(accounts, "ann", tx.get(accounts, "ann").orElse(0L) + 1);
            tx.delete(escaped.storeKey("x"));
            return true;
        });
        store.execute(Batch.builder().delete(escaped.storeKey("x")).build());
        store.put(Bytes.utf8("plain"), accounts.storeKey("ann"));

        assertThat(mapCalls())
                .isEqualTo(Map.of("accounts transact", 1L, "a:b{%3A transact", 1L, "a:b{%3A execute", 1L));
        assertThat(meters.find("elastickv.calls").timers())
                .extracting(timer -> timer.getId().getTag("operation"))
                .containsExactlyInAnyOrder("transact", "execute", "put");
    }

    @Test
    void anUnobservedTransactionAcceptsObservedMapsAndRanges() {
        PartitionedMap<String, Long, String> orders = node.partitionedMap(
                        "orders", Codecs.utf8(), OrderedCodecs.int64(), Codecs.utf8())
                .withTimeout(PATIENCE);
        orders.put("ann", 1L, "tea");

        List<Map.Entry<Long, String>> listed = cluster.store(0)
                .withTimeout(PATIENCE)
                .transact(tx -> {
                    tx.put(orders, new PartitionedMap.Key<>("ann", 2L), "rice");
                    return tx.list(orders.partition("ann"), 10);
                });

        assertThat(listed).containsExactly(Map.entry(1L, "tea"), Map.entry(2L, "rice"));
        assertThat(mapCalls()).isEqualTo(Map.of("orders put", 1L));
    }

    @Test
    void aFailedCallKeepsItsExceptionAndIsTagged() {
        IllegalStateException thrown = new IllegalStateException("refused");
        assertThatThrownBy(() -> map("failing").compute("key", (key, old) -> {
                    throw thrown;
                }))
                .isSameAs(thrown);
        assertThat(meters.get("elastickv.map.calls")
                        .tags("outcome", "unknown", "error", "IllegalStateException")
                        .timer()
                        .count())
                .isOne();
    }

    @Test
    void thousandsOfMapsShareABoundedNumberOfSeries() {
        for (int i = 0; i < 2_000; i++) {
            map("map-" + i).getAll(List.of());
        }
        map("map-0").getAll(List.of());

        assertThat(mapCalls())
                .hasSize(MapTags.MAX_NAMES + 1)
                .containsEntry("map-0 getAll", 2L)
                .containsEntry("(other) getAll", 1_900L);
    }

    @Test
    void locksOfAllNamesShareTheirSeries() throws InterruptedException {
        new ElastickvMetrics(node).bindTo(meters);
        for (int i = 0; i < 3; i++) {
            node.coordination().mutex("order-" + i).acquire(1).close();
        }
        Timer acquired =
                meters.get("elastickv.locks.wait").tag("outcome", "acquired").timer();
        await().atMost(PATIENCE).until(() -> acquired.count() == 3);
        assertThat(meters.get("elastickv.locks.wait").timers()).hasSize(2);
    }

    @Test
    void theSeriesOfAMergedShardDisappear() {
        node.admin().setAutomation(Automation.OFF, PATIENCE);
        new ElastickvMetrics(node).bindTo(meters);
        node.admin().splitShard(node.cluster().shardOfSlot(0).id(), 8_192, PATIENCE);
        await().atMost(PATIENCE)
                .until(() -> meters.find("elastickv.shard.reads").meters().size() == 2);

        node.admin().mergeShards(node.cluster().shardOfSlot(0).id(), PATIENCE);

        await().atMost(PATIENCE)
                .until(() -> meters.find("elastickv.shard.reads").meters().size() == 1);
    }

    @Test
    void aNearCacheReportsItsHitsAndMisses() {
        try (NearCache<String, Long> cache = map("cached").cached(10)) {
            ElastickvMetrics.forNearCache(cache, "teas").bindTo(meters);
            await().atMost(PATIENCE).until(() -> cache.get("tea").isEmpty() && nearCacheReads("hit") > 1);
            assertThat(nearCacheReads("hit"))
                    .isEqualTo((double) cache.statistics().hits());
            assertThat(nearCacheReads("miss"))
                    .isEqualTo((double) cache.statistics().misses());
        }
    }

    private double nearCacheReads(String result) {
        return meters.get("elastickv.cache.near.gets")
                .tags("cache", "teas", "result", result)
                .functionCounter()
                .count();
    }

    @Test
    void anObservedNodeOrStoreIsNotObservedTwice() {
        assertThat(ObservedStores.observeNode(node, registry)).isSameAs(node);
        assertThat(ObservedStores.observe(store, registry)).isSameAs(store);
    }

    @Test
    void cancellingAnObservedCallCancelsTheOperation() {
        CompletableFuture<String> operation = new CompletableFuture<>();
        new ObservedCall(registry, new MapTags(), "compute").endWith(operation).cancel(false);
        assertThat(operation).isCancelled();
    }
}
