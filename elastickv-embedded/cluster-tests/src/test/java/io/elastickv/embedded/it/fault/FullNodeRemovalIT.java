package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.Fence;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.Ballast;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Every way to remove data works while the nodes refuse writes because their memory is full. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FullNodeRemovalIT {
    private static final Bytes VALUE = Bytes.utf8("1");
    private static final int ENTRIES = 20;

    private static LocalCluster cluster;
    private static ElastickvNode node;
    private static KeyValueStore store;
    private static Grant grant;
    private static Fence fence;

    @BeforeAll
    static void fill() throws InterruptedException {
        cluster = Ballast.smallCluster(3);
        node = cluster.node(1);
        store = node.store();
        for (String name : List.of("store", "batch", "transaction", "function", "map", "bounded", "shorter", "same")) {
            map(name).putAll(IntStream.range(0, ENTRIES).boxed().collect(Collectors.toMap(i -> "k" + i, i -> 1L)));
        }
        for (ElastickvNode member : cluster.running()) {
            member.functions().register("set", (entry, value) -> {
                entry.set(value);
                return value;
            });
            member.functions().register("delete", (entry, value) -> {
                entry.delete();
                return value;
            });
        }
        for (int i = 0; i < ENTRIES; i++) {
            node.queue("jobs", Codecs.utf8()).enqueue("job".repeat(100));
            node.sortedSet("scores", Codecs.utf8()).add("k" + i, 1);
            node.set("open", Codecs.utf8()).add("k" + i);
        }
        fence = node.coordination()
                .withLease(Duration.ofHours(1))
                .mutex("fence")
                .acquire()
                .fence();
        grant = node.coordination().withLease(Duration.ofHours(1)).mutex("held").acquire();
        Ballast.fill(cluster);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void theStoreDeletesAndExpiresKeys() {
        assertThat(store.delete(key("store", 0))).isTrue();
        assertThat(store.delete(key("store", 1), Condition.valueIs(VALUE)).applied())
                .isTrue();
        assertThat(store.getAndDelete(key("store", 2))).isPresent();
        assertThat(store.deleteAll(List.of(key("store", 3), key("store", 4)))).isEqualTo(2);
        assertThat(store.expire(key("store", 5), Expiry.at(Instant.EPOCH), ExpiryCondition.ALWAYS))
                .isTrue();
        assertThat(store.expire(key("store", 6), Duration.ofMillis(1))).isTrue();
        await().until(() -> map("store").size() == ENTRIES - 7);
    }

    @Test
    void aBatchRunsUnlessItAddsData() {
        Bytes key = key("batch", 0);
        assertThatThrownBy(() -> store.execute(
                        Batch.builder().delete(key).put(key, Bytes.utf8("10")).build()))
                .isInstanceOf(OverloadedException.class);
        Bytes first = Bytes.utf8("{tag}1");
        Bytes second = Bytes.utf8("{tag}2");
        assertThatThrownBy(() -> store.execute(
                        Batch.builder().put(first, VALUE).delete(second).build()))
                .isInstanceOf(OverloadedException.class);

        store.execute(Batch.builder().put(key, VALUE).delete(key).build());
        store.execute(Batch.builder()
                .require(key("batch", 1), Condition.present())
                .delete(key("batch", 1))
                .build());
        assertThat(map("batch").size()).isEqualTo(ENTRIES - 2);
    }

    @Test
    void aValueIsNotReplacedByALongerValue() {
        Bytes key = key("shorter", 0);
        PutOptions ifUnchanged = PutOptions.defaults().when(Condition.valueIs(VALUE));
        assertThatThrownBy(() -> store.put(key, Bytes.utf8("10"), ifUnchanged)).isInstanceOf(OverloadedException.class);
        assertThat(store.put(key, Bytes.empty(), ifUnchanged).applied()).isTrue();
    }

    @Test
    void aTransactionDeletesKeysOfSeveralShards() {
        store.transact(tx -> {
            for (int i = 0; i < ENTRIES; i++) {
                assertThat(tx.get(map("transaction"), "k" + i)).isPresent();
                tx.delete(map("transaction"), "k" + i);
            }
            return true;
        });
        assertThat(map("transaction").size()).isZero();
    }

    @Test
    void aFunctionDeletesAlthoughOtherCallsOnItsKeyAreRefused() {
        List<CompletableFuture<Bytes>> deletes = new ArrayList<>();
        List<CompletableFuture<Bytes>> calls = new ArrayList<>();
        for (int i = 0; i < ENTRIES; i++) {
            deletes.add(node.functions().callAsync("delete", key("function", i), VALUE));
            calls.add(node.functions().callAsync("set", key("function", i), Bytes.utf8("10")));
        }
        deletes.forEach(CompletableFuture::join);
        await().until(() -> calls.stream().allMatch(CompletableFuture::isDone));
        assertThat(map("function").size()).isZero();
    }

    @Test
    void aMapRemovesEntries() {
        var map = map("map");
        assertThat(map.remove("k0")).isTrue();
        assertThat(map.compareAndRemove(
                        "k1", map.getVersioned("k1").orElseThrow().version()))
                .isTrue();
        assertThat(map.getAndRemove("k2")).contains(1L);
        assertThat(map.removeAll(List.of("k3", "k4"))).isEqualTo(2);
        assertThat(map.compute("k5", (key, old) -> null)).isEmpty();
        assertThat(map.merge("k6", 1L, (old, given) -> null)).isEmpty();
        assertThat(map.asMap().remove("k7", 1L)).isTrue();
        assertThat(map.asMap().entrySet().remove(Map.entry("k8", 1L))).isTrue();
        assertThat(map.asMap().keySet().removeIf("k9"::equals)).isTrue();
        assertThat(map.size()).isEqualTo(ENTRIES - 10);
        map.clear();
        assertThat(map.size()).isZero();
    }

    @Test
    void valuesAreChangedThroughEveryApi() {
        var map = map("same");
        map.put("k0", 2L);
        assertThat(map.compareAndSet("k1", map.getVersioned("k1").orElseThrow().version(), 2L))
                .isTrue();
        map.merge("k2", 1L, Long::sum);
        map.putAll(Map.of("k3", 2L, "k4", 2L));
        store.increment(key("same", 5), 1);
        node.functions().call("set", key("same", 6), Bytes.utf8("2"));
        store.execute(Batch.builder()
                .require(fence)
                .put(key("same", 7), Bytes.utf8("2"))
                .build());
        assertThat(IntStream.range(0, 8).mapToObj(i -> map.get("k" + i).orElseThrow()))
                .containsOnly(2L);

        assertThat(node.set("open", Codecs.utf8()).add("k0")).isFalse();
        assertThatThrownBy(() -> node.set("open", Codecs.utf8()).add("new")).isInstanceOf(OverloadedException.class);
        node.sortedSet("scores", Codecs.utf8()).add("k0", 2);
        assertThat(node.sortedSet("scores", Codecs.utf8()).score("k0")).hasValue(2);
    }

    @Test
    void eachJobIsAcknowledgedTogetherWithItsSmallerResult() throws InterruptedException {
        var jobs = node.queue("jobs", Codecs.utf8());
        for (int i = 0; i < ENTRIES; i++) {
            var job = jobs.receive(Duration.ofSeconds(20)).orElseThrow();
            store.transact(tx -> {
                tx.put(map("results"), "job" + job.id(), 1L);
                return tx.acknowledge(job);
            });
        }
        assertThat(map("results").size()).isEqualTo(ENTRIES);
        assertThat(jobs.counts().size()).isZero();
    }

    @Test
    void aRefusedWriteToABoundedMapStartsEviction() {
        assertThatThrownBy(() -> map("bounded").withMaxSize(10).put("new", 1L)).isInstanceOf(OverloadedException.class);
        await().until(() -> map("bounded").size() == 9);
    }

    @Test
    void aLockIsReleased() {
        grant.close();
        await().until(() -> node.coordination().holder("held").isEmpty());
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void clearingTheStoreMakesRoomForWrites() {
        Ballast.assertFull(node);
        store.clear();
        await().ignoreException(OverloadedException.class).until(() -> store.put(VALUE, VALUE) > 0);
    }

    private static DistributedMap<String, Long> map(String name) {
        return node.map(name, Codecs.utf8(), Codecs.int64());
    }

    private static Bytes key(String map, int number) {
        return map(map).storeKey("k" + number);
    }
}
