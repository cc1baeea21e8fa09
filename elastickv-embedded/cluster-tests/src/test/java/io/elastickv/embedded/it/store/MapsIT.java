package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.Grant;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.NearCache;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MapsIT extends ServicesFixture {
    private static Map<String, Long> entries(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "k" + i, i -> (long) i));
    }

    @Test
    void aMapHasOnlyItsOwnEntriesWhereverTheyMove() {
        DistributedMap<String, Long> map = numbers(client, "a");
        DistributedMap<String, Long> other = numbers(node, "a:k1");
        map.putAll(entries(5_000));
        other.put("x", 1L);
        splitAndMergeAt(map.storeKey("k7"));
        assertThat(map.size()).isEqualTo(5_000);
        assertThat(new HashMap<>(map.asMap())).isEqualTo(entries(5_000));
        assertThat(map.entries("k499")).hasSize(11);
        assertThat(node.store().get(b("ekv:map:a:k7")).orElseThrow().value()).isEqualTo(b("7"));
        map.clear();
        assertThat(map.entries()).isEmpty();
        assertThat(other.async().size().join()).isEqualTo(1);
    }

    @Test
    void theViewBehavesAsAMapOfTheJdk() {
        ConcurrentMap<String, Long> view = numbers(node, "view").asMap();
        ConcurrentMap<String, Long> model = new ConcurrentHashMap<>();
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 500; i++) {
            String key = "k" + random.nextInt(4);
            long value = random.nextInt(3);
            Object ofOtherTypes = Map.entry(value, key);
            List<Function<ConcurrentMap<String, Long>, Object>> calls = List.of(
                    map -> map.put(key, value),
                    map -> map.putIfAbsent(key, value),
                    map -> map.remove(key),
                    map -> map.remove(key, value),
                    map -> map.replace(key, value),
                    map -> map.replace(key, value, 2L),
                    map -> map.merge(key, value, (a, b) -> a.equals(b) ? null : b),
                    map -> map.compute(key, (same, old) -> old == null ? value : null),
                    map -> map.computeIfPresent(key, (same, old) -> value),
                    map -> map.values().removeIf(one -> one == value),
                    map -> map.keySet().contains(key),
                    map -> map.entrySet().contains(Map.entry(key, value)),
                    map -> map.entrySet().contains(ofOtherTypes),
                    map -> map.entrySet().remove(Map.entry(key, value)),
                    Map::isEmpty,
                    HashMap::new);
            Function<ConcurrentMap<String, Long>, Object> call = calls.get(random.nextInt(calls.size()));
            assertThat(call.apply(view)).isEqualTo(call.apply(model));
        }
    }

    @Test
    void whatCannotBeReadIsNamedButNotShown() {
        node.map("users", Codecs.utf8(), Codecs.utf8()).put("ann", "secret");
        assertThatThrownBy(() -> numbers(node, "users").get("ann"))
                .isInstanceOf(CodecException.class)
                .hasMessageContainingAll("users", "ann", "Long")
                .hasMessageNotContaining("secret")
                .hasNoCause();
    }

    @Test
    void aBoundedMapLosesItsOldestEntries() {
        numbers(node, "bounded").putAll(entries(400));
        DistributedMap<String, Long> map = numbers(node, "bounded").withMaxSize(100);
        map.put("newest", 1L);
        await().atMost(PATIENCE).until(() -> map.size() == 90);
        assertThat(map.containsKey("newest")).isTrue();
    }

    @Test
    void writersWhoAreFasterThanTheEvictionWaitForIt() {
        AtomicLong batches = new AtomicLong();
        onAllNodes(60, through -> {
            DistributedMap<String, Long> map = numbers(through, "flooded").withMaxSize(1_000);
            long batch = batches.incrementAndGet();
            map.putAll(LongStream.range(0, 250).boxed().collect(Collectors.toMap(i -> batch + "/" + i, i -> i)));
            // The bound is sizeLimit + 4 nodes * (allowedExcess + inFlightWrites) + margin. The margin is needed
            // because size() does not read a consistent snapshot.
            assertThat(map.size()).isLessThan(1_000 + 4 * (1_000 + 250) + 2_000);
        });
        await().atMost(PATIENCE).until(() -> numbers(node, "flooded").size() <= 1_000);
    }

    @Test
    void aWriteThatWaitsForAnEvictionInVainStillSucceedsInTime() throws Exception {
        DistributedMap<String, Long> map =
                numbers(node, "stuck").withMaxSize(10).withTimeout(Duration.ofSeconds(6));
        numbers(node, "stuck").putAll(entries(2_000));
        try (Grant asIfAnotherNodeEvicted =
                client.coordination().semaphore("ekv.eviction:stuck", 1).acquire()) {
            // The test holds the semaphore that eviction needs, so the map cannot shrink. Once the node notices that
            // the map is too large, it delays each write to let the eviction catch up. The delay must end after 3 s,
            // half of the write's timeout, which leaves enough time to perform the write.
            await().atMost(PATIENCE).until(() -> millisOf(() -> map.put("k", 1L)) > 2_900);
            assertThat(millisOf(() -> node.store()
                            .withTimeout(Duration.ofSeconds(6))
                            .transact(tx -> {
                                tx.put(map, "k", 2L);
                                return true;
                            })))
                    .isGreaterThan(500L);
            assertThat(map.get("k")).contains(2L);
        }
        await().atMost(PATIENCE).until(() -> map.size() <= 10);
    }

    private static long millisOf(Runnable call) {
        long beganNanos = System.nanoTime();
        call.run();
        return Duration.ofNanos(System.nanoTime() - beganNanos).toMillis();
    }

    @Test
    void manyViewsOnManyNodesEvictNoMoreThanOne() {
        numbers(node, "shared").putAll(entries(3_000));
        onAllNodes(50, through -> numbers(through, "shared").withMaxSize(1_000).put("k1", 1L));
        DistributedMap<String, Long> map = numbers(node, "shared");
        await().atMost(PATIENCE).during(Duration.ofMillis(500)).until(map::size, size -> size >= 895 && size <= 905);
    }

    @Test
    void aSmallMapLosesItsOldestEntriesWhateverTheirShards() {
        DistributedMap<String, Long> map = numbers(node, "small").withMaxSize(4);
        for (long i = 0; i < 14; i++) {
            map.put("k" + i, i);
            await().atMost(PATIENCE).until(() -> map.size() <= 4);
            if (i == 9) {
                // Force an extra eviction here, so that the node sees k9 as older than k10. The node estimates the
                // entries' ages from shard versions, which it records each time it starts to count the map's entries.
                // If k9 is written during a count, no new count may start before k10, and both keys would get the same
                // age. The extra eviction starts a count between the two writes.
                map.put("separator", -1L);
                await().atMost(PATIENCE).until(() -> map.size() <= 4);
                map.remove("separator");
            }
        }
        assertThat(map.asMap().values()).containsExactlyInAnyOrder(10L, 11L, 12L, 13L);
    }

    @Test
    void aNearCacheAnswersFromMemoryUntilTheEntryChanges() {
        DistributedMap<String, String> elsewhere = node.map("near", Codecs.utf8(), Codecs.utf8());
        elsewhere.put("k", "1");
        try (NearCache<String, String> cache =
                client.map("near", Codecs.utf8(), Codecs.utf8()).cached(1)) {
            // If the client does not know every leader yet, the cache registers its watch in the background.
            await().atMost(Duration.ofSeconds(30))
                    .until(() ->
                            cache.get("k").isPresent() && cache.statistics().hits() > 0);
            String first = cache.get("k").orElseThrow();
            assertThat(cache.get("k")).containsSame(first);
            assertThat(cache.get("other")).isEmpty();
            assertThat(cache.get("k").orElseThrow()).as("after its eviction").isNotSameAs(first);
            elsewhere.put("k", "2");
            await().until(() -> cache.get("k").equals(Optional.of("2")));
            cache.put("k", "3");
            assertThat(cache.get("k")).contains("3");
            node.store().clear();
            await().until(() -> cache.get("k").isEmpty());
        }
    }

    @Test
    void keysThatOnlyBeginLikeThoseOfTheSystemAreOrdinary() {
        byte[] own = ReservedKeys.system(ReservedKeys.INTENT, 77, new byte[4]);
        List<Bytes> keys = IntStream.range(8, own.length + 3)
                .filter(length -> length != own.length)
                .mapToObj(length -> Bytes.copyOf(Arrays.copyOf(own, length)))
                .toList();
        keys.forEach(key -> client.store().put(key, key));
        splitAndMergeAt(Bytes.copyOf(own));

        assertThat(client.store().keys()).containsAll(keys);
        assertThat(client.store().deleteAll(keys)).isEqualTo(keys.size());
        assertThatThrownBy(() -> client.store().put(Bytes.copyOf(own), b("forged")))
                .isInstanceOf(InvalidRequestException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 300_000})
    void snapshotsThroughAllNodesAtOnceAreEachOfOneMoment(int valueBytes) {
        String name = "snapshot" + valueBytes;
        DistributedMap<Long, Bytes> map = node.map(name, Codecs.int64(), Codecs.bytes());
        LongStream.range(-40, 0).forEach(key -> map.put(key, Bytes.copyOf(new byte[valueBytes])));
        AtomicBoolean over = new AtomicBoolean();
        CompletableFuture<Boolean> writer = inThread(() -> {
            for (long key = 0; key < 10_000 && !over.get(); key++) {
                map.put(key, b("v"));
            }
            return true;
        });

        onAllNodes(valueBytes < 100 ? 10 : 1, through -> {
            Set<Long> keys =
                    through.map(name, Codecs.int64(), Codecs.bytes()).snapshot().keySet();
            assertThat(Collections.max(keys))
                    .as("no write without all before it")
                    .isEqualTo(keys.size() - 41);
        });
        over.set(true);
        writer.join();
        map.clear();
    }

    @Test
    void conditionalWritesBehaveAsInAMapOfTheJdk() {
        var idle = numbers(client, "conditional-idle").withExpiry(Expiry.after(Duration.ofHours(1)));
        idle.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(1)));
        for (var map : List.of(numbers(client, "conditional").async(), idle.async())) {
            Map<String, Long> model = new HashMap<>();
            Random random = new Random(1);
            for (int i = 0; i < 60; i++) {
                long a = random.nextInt(2);
                long b = random.nextInt(2);
                switch (random.nextInt(4)) {
                    case 0 ->
                        assertThat(map.getAndPutIfAbsent("k", a).join().orElse(null))
                                .isEqualTo(model.putIfAbsent("k", a));
                    case 1 ->
                        assertThat(map.replace("k", a).join().orElse(null)).isEqualTo(model.replace("k", a));
                    case 2 -> assertThat(map.replace("k", a, b).join()).isEqualTo(model.replace("k", a, b));
                    default -> assertThat(map.remove("k", a).join()).isEqualTo(model.remove("k", a));
                }
                assertThat(map.get("k").join().orElse(null)).isEqualTo(model.get("k"));
            }
        }
    }

    @Test
    void concurrentReplacementsLoseNoUpdateAndKeepTheExpiry() {
        numbers(node, "replacing").withExpiry(Expiry.after(Duration.ofHours(1))).put("k", 0L);
        onAllNodes(5, through -> {
            var map = numbers(through, "replacing").async();
            long seen;
            do {
                seen = map.get("k").join().orElseThrow();
            } while (!map.replace("k", seen, seen + 1).join());
        });
        var entry = numbers(node, "replacing").getVersioned("k").orElseThrow();
        assertThat(entry.value()).isEqualTo(20);
        assertThat(entry.expiresAt()).isPresent();
    }

    @Test
    void anExpectedValueMatchesByEqualityOrByEncoding() {
        var lists = node.map("matching", Codecs.utf8(), Codecs.serializable(Object.class))
                .async();
        lists.put("k", new ArrayList<>(List.of(1))).join();
        assertThat(lists.replace("k", List.of(1), new AtomicLong(7)).join()).isTrue();
        assertThat(lists.remove("k", new AtomicLong(7)).join()).isTrue();
    }

    @Test
    void everyKeyOfEveryMapHasItsOwnLock() {
        var here = node.map("locked", Codecs.bytes(), Codecs.utf8());
        var there = client.map("locked", Codecs.bytes(), Codecs.utf8());
        var other = client.map("locked too", Codecs.bytes(), Codecs.utf8());
        List<Bytes> keys =
                List.of(b("k"), Bytes.copyOf(new byte[] {-1}), Bytes.copyOf(new byte[] {-2}), b("k".repeat(1_500)));
        for (Bytes key : keys) {
            assertThat(here.lockFor(key).tryLock()).isTrue();
            assertThat(there.lockFor(key).tryLock()).isFalse();
            assertThat(other.lockFor(key).tryLock()).isTrue();
            other.lockFor(key).unlock();
        }
        assertThat(node.coordination().holder("ekv:map:locked:k")).contains(node.name());
        for (Bytes key : keys) {
            here.lockFor(key).unlock();
            assertThat(there.lockFor(key).tryLock()).isTrue();
            there.lockFor(key).unlock();
        }
    }

    @Test
    void anEphemeralEntryEndsWithItsNode() {
        try (ElastickvNode writer = cluster.startClient("ephemeral")) {
            numbers(writer, "ephemeral")
                    .async()
                    .putEphemeral("k", 1L, Duration.ofHours(1))
                    .join();
            assertThat(numbers(node, "ephemeral").get("k")).contains(1L);
        }
        await().atMost(PATIENCE).until(() -> numbers(node, "ephemeral").size() == 0);
    }
}
