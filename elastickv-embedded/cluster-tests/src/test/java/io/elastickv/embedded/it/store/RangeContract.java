package io.elastickv.embedded.it.store;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.inThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyRange;
import io.elastickv.api.NearCache;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests key ranges on three nodes and one node without storage. Each storage engine has a subclass. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RangeContract {

    record Reading(String sensor, long time) {}

    private final StorageEngine engine;
    private LocalCluster cluster;
    private ElastickvNode node;
    private ElastickvNode client;

    RangeContract(StorageEngine engine) {
        this.engine = engine;
    }

    @BeforeAll
    void startCluster() {
        cluster = LocalCluster.builder()
                .drivesPlacement()
                .storage(engine)
                .requestTimeout(Duration.ofSeconds(20))
                .startAndAwaitReady();
        node = cluster.node(0);
        client = cluster.startClient("client");
        if (cluster.isElastic()) {
            node.admin().setAutomation(Automation.REPAIRS, PATIENCE);
        }
    }

    @AfterAll
    void closeCluster() {
        cluster.close();
    }

    private static PartitionedMap<String, Long, String> orders(ElastickvNode through, String name) {
        return through.partitionedMap(name, Codecs.utf8(), OrderedCodecs.int64(), Codecs.utf8());
    }

    private static DistributedMap<Long, String> events(ElastickvNode through, String name) {
        return through.map(name, OrderedCodecs.int64(), Codecs.utf8());
    }

    private static <P, S> PartitionedMap.Key<P, S> key(P partitionKey, S sortKey) {
        return new PartitionedMap.Key<>(partitionKey, sortKey);
    }

    private static <K> void fill(DistributedMap<K, String> map, long from, long to, LongFunction<K> key) {
        map.putAll(LongStream.range(from, to).boxed().collect(Collectors.toMap(key::apply, i -> "v" + i)));
    }

    private static <K> List<K> keys(Iterable<? extends Map.Entry<K, ?>> entries) {
        List<K> keys = new ArrayList<>();
        entries.forEach(entry -> keys.add(entry.getKey()));
        return keys;
    }

    private static List<Long> numbers(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @Test
    void aPartitionIsReadInEitherOrderFromAnyNode() {
        fill(orders(node, "read"), -5, 2_500, i -> key("ann", i));
        orders(node, "read").put("bob", 9_000L, "other");
        KeyRange<Long, String> ann = orders(client, "read").partition("ann");

        assertThat(ann.reversed().list(2)).containsExactly(Map.entry(2_499L, "v2499"), Map.entry(2_498L, "v2498"));
        assertThat(ann.async().first().join()).contains(Map.entry(-5L, "v-5"));
        assertThat(ann.before(10L).async().last().join()).contains(Map.entry(9L, "v9"));
        assertThat(ann.after(0L).to(10L).count()).isEqualTo(10);
        assertThat(keys(ann)).isEqualTo(numbers(-5, 2_500));
        assertThat(keys(ann.list(Integer.MAX_VALUE))).isEqualTo(numbers(-5, 2_500));

        List<Long> paged = new ArrayList<>();
        String cursor = null;
        for (int page = 0; page == 0 || cursor != null; page++) {
            var next = orders(cluster.node(page % 3), "read").partition("ann").page(cursor, 700);
            paged.addAll(keys(next.entries()));
            cursor = next.nextCursor();
        }
        assertThat(paged).isEqualTo(numbers(-5, 2_500));
    }

    @Test
    void anyPartitionKeyHasAPartitionOfItsOwn() {
        var map = node.partitionedMap("odd", Codecs.bytes(), Codecs.utf8(), Codecs.int64());
        List<Bytes> partitions = new ArrayList<>(List.of(Bytes.copyOf(new byte[] {0, -1})));
        List.of("", "%", "%25", "}", "%7D", "%257D", "{", "{}", "a", "a}", "a}b", "ab")
                .forEach(text -> partitions.add(Bytes.utf8(text)));
        List<String> sortKeys = List.of("", "b", "{x}", "}");
        Map<PartitionedMap.Key<Bytes, String>, Long> all = new HashMap<>();
        partitions.forEach(partition -> sortKeys.forEach(sortKey -> all.put(key(partition, sortKey), 1L)));
        map.putAll(all);

        assertThat(keys(map.range())).containsExactlyInAnyOrderElementsOf(all.keySet());
        for (Bytes partition : partitions) {
            assertThat(keys(map.partition(partition))).isEqualTo(sortKeys);
            assertThat(map.partition(partition).delete()).isEqualTo(sortKeys.size());
        }
        assertThat(map.storeKey(key(Bytes.utf8("a}%"), "s")).toUtf8()).isEqualTo("ekv:map:odd:{a%7D%25}s");
    }

    @Test
    void aCodecThatDoesNotPreserveOrderIsRefused() {
        assertThatThrownBy(() -> node.map("text", Codecs.int64(), Codecs.utf8()).range())
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("Use OrderedCodecs.int64()");
        assertThatThrownBy(() -> node.partitionedMap("text", Codecs.utf8(), Codecs.int64(), Codecs.utf8()))
                .hasMessageContaining("Use OrderedCodecs.int64()");
        assertThatThrownBy(() -> orders(node, "text").range().from(key("ann", 1L)))
                .hasMessageContaining("partition(partitionKey)");
    }

    @Test
    void theFirstComponentsOfARecordSelectARange() {
        var spread = OrderedCodecs.record(Reading.class);
        for (var codec : List.of(spread, OrderedCodecs.partitioned(spread))) {
            DistributedMap<Reading, String> map = client.map("readings", codec, Codecs.utf8());
            fill(map, 0, 30, i -> new Reading("s" + "x".repeat((int) i % 3), i));
            assertThat(keys(map.range().withComponents("sx").reversed().list(2)))
                    .containsExactly(new Reading("sx", 28), new Reading("sx", 25));
            assertThat(map.range().withComponents("s").delete()).isEqualTo(10);
            assertThat(map.range().delete()).isEqualTo(20);
        }
    }

    @Test
    void aCursorOfAnotherPartitionOfTheSameMapIsRejected() {
        var codec = OrderedCodecs.partitioned(OrderedCodecs.record(Reading.class));
        DistributedMap<Reading, String> map = client.map("cursors", codec, Codecs.utf8());
        fill(map, 0, 6, i -> new Reading(i < 3 ? "a" : "b", i));
        String cursor = map.range().withComponents("b").page(null, 1).nextCursor();

        assertThat(map.range().withComponents("b").page(cursor, 9).entries()).hasSize(2);
        assertThatThrownBy(() -> map.range().withComponents("a").page(cursor, 9))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("The cursor does not belong to this range");
    }

    @Test
    void aPrefixSelectsTheLongerKeysOfADescendingCodec() {
        var descending = OrderedCodecs.descending(OrderedCodecs.string());
        var map = client.partitionedMap("prefixes", Codecs.utf8(), descending, Codecs.utf8());
        List.of("", "a", "ab", "ab\0", "abc", "ab}", "ac").forEach(word -> map.put("ann", word, "v"));

        assertThat(keys(map.partition("ann").startingWith("ab"))).containsExactly("ab}", "abc", "ab\0", "ab");
        assertThat(map.partition("ann").startingWith("").count()).isEqualTo(7);
    }

    @Test
    void aMapIsScannedInOrderWhileItsShardsSplitAndMerge() {
        DistributedMap<Long, String> map = events(client, "scan");
        fill(map, 0, 6_000, i -> i);
        assertThat(keys(map.range().before(100L).reversed().list(3))).containsExactly(99L, 98L, 97L);

        Iterator<Map.Entry<Long, String>> iterator = map.range().iterator();
        List<Long> seen = new ArrayList<>(List.of(iterator.next().getKey()));
        KeyRange.Page<Long, String> page = map.range().page(null, 1_000);
        Runnable merge = cluster.splitAt(map.storeKey(1L));
        IntStream.range(0, 1_500).forEach(i -> seen.add(iterator.next().getKey()));
        CompletableFuture<Void> merging = CompletableFuture.runAsync(merge, task -> new Thread(task).start());
        do {
            assertThat(keys(map.range().from(4_000L))).isEqualTo(numbers(4_000, 6_000));
            assertThat(map.range().from(10L).count()).isEqualTo(5_990);
        } while (!merging.isDone());
        merging.join();
        iterator.forEachRemaining(entry -> seen.add(entry.getKey()));

        assertThat(seen).isEqualTo(numbers(0, 6_000));
        assertThat(keys(events(node, "scan")
                        .range()
                        .page(page.nextCursor(), 1_000)
                        .entries()))
                .isEqualTo(numbers(1_000, 2_000));
        assertThat(map.range().from(5L).delete()).isEqualTo(5_995);
        assertThat(keys(map.range())).isEqualTo(numbers(0, 5));
    }

    @Test
    void aScanFetchesLargeValuesOneByOne() {
        DistributedMap<Long, String> map = events(client, "large");
        fill(map, 0, 10, i -> i);
        map.put(4L, "x".repeat(5 << 20));
        assertThat(map.range().from(3L).to(5L).stream()
                        .map(entry -> entry.getValue().length()))
                .containsExactly(2, 5 << 20, 2);
        assertThat(keys(map.range().page(null, 10).entries())).isEqualTo(numbers(0, 5));
        map.clear();
    }

    /**
     * The transactions do not conflict with each other, so they run concurrently. At every moment, some transaction
     * therefore holds a lock in the partition.
     */
    @Test
    void readsAndDeletesSeeWholeTransactionsAndAreNotStarvedByThem() {
        PartitionedMap<String, Long, String> map = orders(client, "busy");
        AtomicBoolean running = new AtomicBoolean(true);
        AtomicLong next = new AtomicLong();
        List<CompletableFuture<Boolean>> writers = IntStream.range(0, 24)
                .mapToObj(writer -> inThread(() -> {
                    ElastickvNode through = cluster.node(writer % 3);
                    while (running.get()) {
                        long id = next.getAndIncrement();
                        through.store().transact(tx -> {
                            List.of("ann", "bob").forEach(who -> {
                                tx.put(map, key(who, 2 * id), "first half");
                                tx.put(map, key(who, 2 * id + 1), "second half");
                            });
                            return true;
                        });
                    }
                    return true;
                }))
                .toList();
        Map<String, Long> deleted = new HashMap<>();
        try {
            await().atMost(PATIENCE).until(() -> next.get() > 50);
            CompletableFuture<Boolean> moves = inThread(() -> {
                cluster.splitAt(map.storeKey(key("ann", 0L))).run();
                return true;
            });
            for (int round = 0; round < 5 || !moves.isDone(); round++) {
                for (String who : List.of("ann", "bob")) {
                    long committed = map.partition(who).count();
                    assertThat(committed).isEven();
                    assertThat(map.partition(who).reversed().list(1_000).size()).isEven();
                    long removed = map.partition(who).delete();
                    assertThat(removed).isEven().isGreaterThanOrEqualTo(committed);
                    deleted.merge(who, removed, Long::sum);
                }
            }
            moves.join();
        } finally {
            running.set(false);
        }
        writers.forEach(CompletableFuture::join);
        deleted.forEach(
                (who, count) -> assertThat(count + map.partition(who).count()).isEqualTo(2 * next.get()));
    }

    @Test
    void aPartitionInWhichKeysExpireAllTheTimeCanBeCounted() {
        PartitionedMap<String, Long, String> map = orders(client, "expiring");
        map.put("ann", -1L, "stays");
        LongStream.range(0, 1_500)
                .mapToObj(i -> map.withExpiry(Expiry.after(Duration.ofMillis(1 + i)))
                        .async()
                        .put(key("ann", i), "v"))
                .toList()
                .forEach(CompletableFuture::join);
        List<Long> counts = new ArrayList<>();
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(5)).until(() -> {
            counts.add(orders(cluster.node(counts.size() % 3), "expiring")
                    .partition("ann")
                    .count());
            return counts.contains(1L);
        });
        assertThat(counts).isSortedAccordingTo((one, other) -> Long.compare(other, one));
        assertThat(keys(map.partition("ann"))).containsExactly(-1L);
    }

    @Test
    void watchesAndNearCachesLearnOfADelete() {
        PartitionedMap<String, Long, String> map = orders(client, "watched");
        fill(map, 0, 1_200, i -> key("ann", i));
        List<Change<PartitionedMap.Key<String, Long>, String>> changes = new CopyOnWriteArrayList<>();
        Watch.Registration registration = map.watch().from(map.watch().now()).listen(changes::add);
        try (registration;
                NearCache<PartitionedMap.Key<String, Long>, String> cache = map.cached(10)) {
            for (long last : List.of(1L, 1_198L)) {
                assertThat(cache.get(key("ann", last))).isPresent();
                orders(node, "watched").partition("ann").to(last).delete();
                await().atMost(PATIENCE).until(() -> cache.get(key("ann", last)).isEmpty() && changes.size() >= 2);
            }
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(changes)
                            .map(change -> change.kind()
                                    + (change.key() == null
                                            ? ""
                                            : " " + change.key().sortKey()))
                            .containsExactly("DELETE 0", "DELETE 1", "RESET", "PUT 1199", "SYNCED"));
        }
    }

    @Test
    void aTransactionThatReadADeletedKeyRunsAgain() {
        PartitionedMap<String, Long, String> map = orders(node, "conflict");
        map.put("ann", 1L, "old");
        AtomicBoolean first = new AtomicBoolean(true);
        node.store().transact(tx -> {
            String read = tx.get(map, key("ann", 1L)).orElse("absent");
            if (first.getAndSet(false)) {
                orders(client, "conflict").partition("ann").delete();
            }
            tx.put(map, key("bob", 1L), read);
            return true;
        });
        assertThat(map.get("bob", 1L)).contains("absent");
    }

    @Test
    void aDeleteSurvivesARestartOfAllNodes() {
        fill(orders(node, "durable"), 0, 1_500, i -> key("ann", i));
        assertThat(orders(node, "durable")
                        .partition("ann")
                        .after(0L)
                        .before(1_499L)
                        .delete())
                .isEqualTo(1_498);
        orders(node, "durable").put("ann", 7L, "again");
        IntStream.range(0, 3).forEach(cluster::crash);
        IntStream.range(0, 3).forEach(cluster::restart);
        cluster.awaitReady();
        node = cluster.node(0);
        assertThat(keys(orders(node, "durable").partition("ann"))).containsExactly(0L, 7L, 1_499L);
    }
}
