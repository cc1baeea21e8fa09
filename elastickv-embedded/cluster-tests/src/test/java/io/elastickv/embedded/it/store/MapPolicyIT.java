package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Expiry;
import io.elastickv.api.ImportMode;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.PartitionedMap;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MapPolicyIT extends ServicesFixture {
    private static final MapPolicy HOUR = MapPolicy.none().withTimeToLive(Duration.ofHours(1));

    private static Map<String, Long> entries(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "k" + i, i -> (long) i));
    }

    private long minutesLeft(Bytes key) {
        return node.store()
                .metadata(key)
                .orElseThrow()
                .timeToLive()
                .map(Duration::toMinutes)
                .orElse(-1L);
    }

    @Test
    void everyKindOfWriteGetsTheExpiry() {
        var map = numbers(client, "paths");
        var parts = client.partitionedMap("parts", Codecs.utf8(), OrderedCodecs.int64(), Codecs.int64());
        map.put("replaced", 1L);
        numbers(node, "paths").setPolicy(HOUR);
        parts.setPolicy(HOUR);
        assertThat(minutesLeft(map.storeKey("replaced"))).isNegative();

        map.asMap().replace("replaced", 2L);
        map.async().put("async", 1L).join();
        map.putAll(entries(2));
        map.putIfAbsent("absent", 1L);
        map.computeIfAbsent("made", key -> 1L);
        onAllNodes(5, through -> numbers(through, "paths").merge("contended", 1L, Long::sum));
        client.store().transact(transaction -> {
            transaction.put(map, "transaction", 1L);
            return true;
        });
        try (var near = map.cached(10)) {
            near.put("near", 1L);
        }
        var part = new PartitionedMap.Key<>("p", 1L);
        parts.put(part, 1L);

        assertThat(map.asMap().keySet()).hasSize(9).allMatch(key -> minutesLeft(map.storeKey(key)) > 50);
        assertThat(minutesLeft(parts.storeKey(part))).isBetween(50L, 60L);
    }

    @Test
    void aMaximumSizeShrinksTheMapWithoutAWriteAndBindsOtherNodes() {
        var map = numbers(client, "shrinking");
        map.putAll(entries(300));
        numbers(node, "shrinking").setPolicy(MapPolicy.none().withMaxSize(100));
        await().atMost(PATIENCE).until(() -> map.size() <= 100);
        map.putAll(entries(300));
        await().atMost(PATIENCE).until(() -> map.size() <= 100);
    }

    @Test
    void aMaximumSizeSparesOldEntriesThatAnotherNodeReadsOften() {
        var map = numbers(node, "spared");
        map.setPolicy(MapPolicy.none().withMaxSize(100));
        map.putAll(entries(10));
        IntStream.range(0, 8)
                .forEach(i -> numbers(client, "spared").getAll(entries(10).keySet()));
        Map<String, Long> newer = new HashMap<>(entries(200));
        newer.keySet().removeAll(entries(10).keySet());
        map.putAll(newer);
        await().atMost(PATIENCE).until(() -> map.size() <= 100);
        assertThat(map.asMap()).containsAllEntriesOf(entries(10));
    }

    @Test
    @Tag("extended")
    void aNewClientExtendsAnEntryWithItsFirstReadAndFollowsAnotherClient() {
        var map = numbers(client, "first");
        map.setPolicy(HOUR);
        map.put("k", 1L);
        map.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(8)));
        try (var fresh = cluster.startClient("fresh")) {
            assertThat(numbers(fresh, "first").get("k")).isPresent();
            await().atMost(PATIENCE).until(() -> minutesLeft(map.storeKey("k")) > 60);
            map.setPolicy(HOUR);
            assertThat(numbers(fresh, "first").policy()).isEqualTo(HOUR);
        }
    }

    @Test
    void aHitInANearCacheCountsAsARead() {
        var map = numbers(client, "near");
        map.setPolicy(HOUR);
        map.put("k", 1L);
        try (var near = map.cached(10)) {
            await().atMost(PATIENCE)
                    .until(() -> near.get("k").isPresent() && near.statistics().hits() > 0);
            map.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(8)));
            await().atMost(PATIENCE).until(() -> near.get("k").isPresent() && minutesLeft(map.storeKey("k")) > 60);
        }
    }

    @Test
    void theLoserOfComputeIfAbsentGetsTheStoredValueDespiteAnExplicitExpiry() {
        var map = numbers(client, "race").withExpiry(Expiry.after(Duration.ofHours(1)));
        map.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(8)));
        assertThat(map.computeIfAbsent("k", key -> -map.put(key, 7L))).isEqualTo(7);
    }

    @Test
    @Tag("extended")
    void oneReadOfManyEntriesExtendsThemAll() {
        var map = numbers(client, "many");
        map.setPolicy(HOUR);
        map.putAll(entries(10_000));
        map.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(8)).withTimeToLive(Duration.ofDays(1)));
        assertThat(map.policy().timeToIdle()).isPresent();
        map.getAll(entries(10_000).keySet());
        await().atMost(PATIENCE)
                .until(() -> NodeInternals.of(node).size(HiddenKeys.DEADLINE).join() >= 10_000);
    }

    @Test
    @Tag("extended")
    void concurrentChangesSurviveAClearAndReturnWithABackup(@TempDir Path directory) {
        AtomicInteger maps = new AtomicInteger();
        onAllNodes(2, through -> numbers(through, "m" + maps.getAndIncrement()).setPolicy(HOUR));
        node.store().clear();
        await().atMost(PATIENCE)
                .until(() -> NodeInternals.of(node).size(HiddenKeys.SETTING).join() == 8);
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);
        numbers(node, "m0").setPolicy(MapPolicy.none());
        node.backups().importFrom(directory.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE);
        assertThat(IntStream.range(0, maps.get()))
                .allMatch(i -> numbers(client, "m" + i).policy().equals(HOUR));
    }

    @Test
    void functionsApplyTheExpiryAndTheSizeUnlessTheyChooseAnExpiry() {
        var map = numbers(client, "function:%");
        map.setPolicy(HOUR.withMaxSize(50));
        client.functions().register("set", (entry, value) -> {
            entry.set(value);
            return value;
        });
        client.functions().registerTransaction("fill", (transaction, keys, value) -> {
            keys.forEach(key -> transaction.put(key, value));
            transaction.put(keys.get(0), value, Expiry.never());
            return value;
        });

        client.functions().call("set", map.storeKey("one"), b("1"));
        client.functions()
                .transact("fill", List.of(map.storeKey("never"), map.storeKey("two"), b("ekv:map::k")), b("1"));
        assertThat(minutesLeft(map.storeKey("one"))).isBetween(50L, 60L);
        assertThat(minutesLeft(map.storeKey("two"))).isBetween(50L, 60L);
        assertThat(minutesLeft(map.storeKey("never"))).isNegative();
        assertThat(minutesLeft(b("ekv:map::k"))).isNegative();

        client.functions()
                .transact(
                        "fill", entries(90).keySet().stream().map(map::storeKey).toList(), b("1"));
        await().atMost(PATIENCE).until(() -> map.size() <= 50);
    }

    @Test
    void functionsAndAFailedPutIfAbsentCountAsReads() {
        var map = numbers(client, "peeked");
        map.setPolicy(HOUR);
        map.putAll(entries(2));
        map.setPolicy(MapPolicy.none().withTimeToIdle(Duration.ofHours(8)));
        client.functions().register("peek", (entry, argument) -> entry.value().orElseThrow());

        client.functions().call("peek", map.storeKey("k0"), Bytes.empty());
        map.putIfAbsent("k1", 7L);
        await().atMost(PATIENCE)
                .until(() -> minutesLeft(map.storeKey("k0")) > 60 && minutesLeft(map.storeKey("k1")) > 60);
    }

    @Test
    void invalidLimitsAreRefused() {
        assertThatThrownBy(() -> HOUR.withTimeToIdle(Duration.ZERO)).hasMessageContaining("timeToIdle");
        assertThatThrownBy(() -> HOUR.withTimeToLive(Duration.ofDays(40_000))).hasMessageContaining("timeToLive");
        assertThatThrownBy(() -> HOUR.withMaxSize(0)).hasMessageContaining("maxSize");
    }
}
