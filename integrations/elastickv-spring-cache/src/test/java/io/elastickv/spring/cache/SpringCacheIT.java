package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

class SpringCacheIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final CacheSettings DEFAULTS = CacheSettings.defaults();

    private static LocalCluster cluster;
    private static List<ElastickvNode> nodes;

    @BeforeAll
    static void start() {
        // These tests move the clock forward. Use a one-node cluster, because such a cluster immediately accepts a
        // clock jump of less than a minute.
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
        nodes = List.of(cluster.node(0), cluster.startClient("client"));
        nodes.get(1).awaitReady(PATIENCE);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    record Point(int x, String y) {}

    @EnableCaching
    static class Caching {}

    static class Prices {
        @Cacheable(cacheNames = "prices", key = "#p0")
        public String plain(String key, String value) {
            return value;
        }

        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public String once(String key, Callable<String> source) throws Exception {
            return source.call();
        }

        @Cacheable(cacheNames = "prices", key = "#p0")
        public CompletableFuture<String> later(String key, String value) {
            return CompletableFuture.completedFuture(value);
        }

        @CacheEvict("prices")
        public void forget(String key) {}
    }

    private static AnnotationConfigApplicationContext application(int node) {
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(CacheManager.class, () -> new ElastickvCacheManager(nodes.get(node), DEFAULTS));
        context.register(Caching.class, Prices.class);
        context.refresh();
        return context;
    }

    private static Cache cache(int node, String name, CacheSettings settings) {
        return new ElastickvCacheManager(nodes.get(node), DEFAULTS, Map.of(name, settings)).getCache(name);
    }

    @Test
    void annotatedMethodsOfTwoNodesShareValuesNullsAndEvictions() throws Exception {
        try (var first = application(0);
                var second = application(1)) {
            Prices a = first.getBean(Prices.class);
            Prices b = second.getBean(Prices.class);
            a.plain("tea", null);
            assertThat(b.plain("tea", "1")).isNull();
            assertThat(b.later("tea", "1").join()).isNull();
            b.forget("tea");
            assertThat(a.later("tea", "2").join()).isEqualTo("2");
            // The cache stores the result of a future in the background. Only the node that wrote the result can read
            // it at once.
            assertThat(a.plain("tea", "3")).isEqualTo("2");
            await().atMost(PATIENCE)
                    .until(() -> second.getBean(CacheManager.class)
                                    .getCache("prices")
                                    .get("tea")
                            != null);
            assertThat(b.plain("tea", "3")).isEqualTo("2");
            assertThatThrownBy(() -> a.once("rum", () -> {
                        throw new IOException();
                    }))
                    .isInstanceOf(IOException.class);
            assertThat(a.once("rum", () -> "4")).isEqualTo("4");
            assertThat(b.once("rum", () -> "5")).isEqualTo("4");
        }
    }

    @Test
    void oneLoaderRunsInTheCluster() {
        List<Cache> caches = List.of(cache(0, "once", DEFAULTS), cache(1, "once", DEFAULTS));
        var loads = new AtomicInteger();
        Callable<Integer> loader = () -> {
            int number = loads.incrementAndGet();
            await().atMost(PATIENCE).during(Duration.ofMillis(200)).until(() -> loads.get() == 1);
            return number;
        };
        var calls = IntStream.range(0, 8)
                .mapToObj(i -> CompletableFuture.supplyAsync(
                        () -> caches.get(i % 2).get("k", loader), task -> new Thread(task).start()))
                .toList();
        assertThat(calls.stream().map(CompletableFuture::join)).containsOnly(1);
        assertThat(loads).hasValue(1);
    }

    @Test
    void futuresShareALoadThatSurvivesCancellationAndFailuresAreNotKept() {
        Cache cache = cache(0, "futures", DEFAULTS);
        assertThatThrownBy(cache.retrieve("k", () -> CompletableFuture.failedFuture(new IOException()))::join)
                .hasCauseInstanceOf(IOException.class);
        var loads = new AtomicInteger();
        var source = new CompletableFuture<String>();
        Supplier<CompletableFuture<String>> loader = () -> {
            loads.incrementAndGet();
            return source;
        };
        var first = cache.retrieve("k", loader);
        var second = cache.retrieve("k", loader);
        await().atMost(PATIENCE).during(Duration.ofMillis(100)).until(() -> loads.get() == 1);
        first.cancel(true);
        source.complete("v");
        assertThat(second.join()).isEqualTo("v");
        assertThat(loads).hasValue(1);
    }

    @Test
    void settingsChooseCodecNullsAndTimeToLive() {
        Cache cache = cache(
                0,
                "text",
                DEFAULTS.withValues(String.class, Codecs.utf8())
                        .withoutNullValues()
                        .withTimeToLive(Duration.ofSeconds(30)));
        assertThat(cache.putIfAbsent("k", "v")).isNull();
        assertThat(cache.putIfAbsent("k", "w").get()).isEqualTo("v");
        cache.put("c", "v");
        var stored = nodes.get(1).map("spring.cache.text", Codecs.utf8(), Codecs.bytes());
        assertThat(stored.get("1:c").orElseThrow().toByteArray()).containsExactly(1, 'v');
        assertThat(stored.get("1:k").orElseThrow().toByteArray()).containsExactly(2, 0x80, 0, 0, 0, 0, 0, 0, 0, 1, 'v');
        assertThatThrownBy(() -> cache.put("k", null)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> cache.get("k", Long.class)).isInstanceOf(IllegalStateException.class);
        cluster.advanceClocks(Duration.ofSeconds(31));
        assertThat(cache.get("k")).isNull();
    }

    @Test
    void aBoundEvicts() {
        Cache cache = cache(0, "small", DEFAULTS.withMaxSize(10));
        IntStream.range(0, 30).forEach(i -> cache.put(i, i));
        var map = (DistributedMap<?, ?>) cache.getNativeCache();
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(map.size()).isBetween(1L, 10L));
        cache.clear();
        assertThat(map.size()).isZero();
    }

    @Test
    void keysAreTheSameOnlyIfEqual() {
        assertThat(Stream.of(
                                1,
                                1L,
                                "1",
                                List.of(1),
                                Set.of(1),
                                new int[] {1},
                                SimpleKey.EMPTY,
                                new SimpleKey("a, b", "c"),
                                new SimpleKey("a", "b, c"),
                                new Point(1, null),
                                new Point(1, "null"))
                        .map(CacheKeys::text))
                .doesNotHaveDuplicates();
        assertThat(CacheKeys.text(List.of(new Point(1, "a"))))
                .isEqualTo(CacheKeys.text(Arrays.asList(new Point(1, "a"))));
        assertThatThrownBy(() -> CacheKeys.text(new Object())).isInstanceOf(IllegalArgumentException.class);
    }
}
