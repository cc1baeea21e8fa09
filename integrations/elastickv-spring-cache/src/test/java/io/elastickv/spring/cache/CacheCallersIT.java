package io.elastickv.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Tests callers that wait for another caller's load, callers that must not be blocked, and entries that cannot be
 * decoded.
 */
@Timeout(120)
class CacheCallersIT {
    /**
     * Settings with a very long wait for other callers' loads. A test with these settings fails if any caller has to
     * wait for that timeout.
     */
    private static final CacheSettings PATIENT = CacheSettings.defaults().withMaxLoadWait(Duration.ofHours(1));

    private static LocalCluster cluster;

    private final String name = UUID.randomUUID().toString();
    private final List<ElastickvCacheManager> managers = new ArrayList<>();

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(Duration.ofSeconds(60))
                .startAndAwaitReady();
    }

    @AfterEach
    void closeManagers() {
        managers.forEach(ElastickvCacheManager::close);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private ElastickvCacheManager manager(ElastickvNode node, CacheSettings settings) {
        var manager = new ElastickvCacheManager(node, settings);
        managers.add(manager);
        return manager;
    }

    private Cache cache(CacheSettings settings) {
        return manager(cluster.node(0), settings).getCache(name);
    }

    private static <T> FutureTask<T> inThread(Callable<T> call) {
        var task = new FutureTask<>(call);
        new Thread(task).start();
        return task;
    }

    @Test
    void aLoaderMayAskForItsOwnKey() {
        Cache cache = cache(PATIENT);
        Cache other = cache(PATIENT);
        assertThat(cache.get("a", () -> "outer " + other.get("a", () -> "inner")))
                .isEqualTo("outer inner");
        assertThat(other.get("a", String.class)).isEqualTo("outer inner");
        assertThat(cache.retrieve("b", () -> cache.retrieve("b", () -> completedFuture("inner")))
                        .join())
                .isEqualTo("inner");
    }

    @Test
    void loadersThatNeedEachOtherFinish() throws Exception {
        var settings = CacheSettings.defaults().withMaxLoadWait(Duration.ofMillis(100));
        Cache shared = cache(settings);
        for (Cache other : List.of(shared, cache(settings))) {
            var bothLoading = new CountDownLatch(2);
            var first = inThread(() -> loadBoth(shared, "a", "b", bothLoading));
            var second = inThread(() -> loadBoth(other, "b", "a", bothLoading));
            assertThat(List.of(first.get(), second.get())).containsOnly("v");
            shared.clear();
        }
    }

    private static String loadBoth(Cache cache, String outer, String inner, CountDownLatch bothLoading) {
        return cache.get(outer, () -> {
            bothLoading.countDown();
            bothLoading.await();
            return cache.get(inner, () -> "v");
        });
    }

    @Test
    void aWaiterRunsItsOwnLoaderWhenTheFirstCallerIsInterrupted() throws Exception {
        Cache cache = cache(PATIENT);
        var loading = new CountDownLatch(1);
        var first = inThread(() -> cache.get("k", () -> {
            loading.countDown();
            return new CompletableFuture<String>().get();
        }));
        loading.await();
        var second = new FutureTask<>(() -> cache.get("k", () -> "second"));
        var waiter = new Thread(second);
        waiter.start();
        await().atMost(Duration.ofSeconds(60))
                .until(() -> Arrays.stream(waiter.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("waitFor")));

        first.cancel(true);

        assertThat(second.get()).isEqualTo("second");
        assertThat(cache.get("k", String.class)).isEqualTo("second");
    }

    @Test
    void aWaitingFutureRunsItsOwnLoaderWhenTheFirstLoadIsCancelled() {
        var manager = manager(cluster.node(0), PATIENT);
        Cache cache = manager.getCache(name);
        var source = new CompletableFuture<String>();
        var first = cache.retrieve("k", () -> source);
        await().atMost(Duration.ofSeconds(60)).until(() -> source.getNumberOfDependents() > 0);
        var second = cache.retrieve("k", () -> completedFuture("second"));
        await().atMost(Duration.ofSeconds(60))
                .until(() -> manager.statistics(name).misses() == 2);

        source.cancel(true);

        assertThat(second.join()).isEqualTo("second");
        assertThatThrownBy(first::join).isInstanceOf(CompletionException.class);
    }

    @Test
    void waitersDoNotQueueForeverBehindLoadsThatFail() {
        Cache cache = cache(PATIENT.withMaxLoadWait(Duration.ofMillis(500)));
        var running = new AtomicInteger();
        var overlapped = new AtomicBoolean();
        Supplier<CompletableFuture<String>> failing = () -> {
            overlapped.compareAndSet(false, running.incrementAndGet() > 1);
            return new CompletableFuture<String>()
                    .orTimeout(100, TimeUnit.MILLISECONDS)
                    .whenComplete((value, failure) -> running.decrementAndGet());
        };

        var calls =
                Stream.generate(() -> cache.retrieve("k", failing)).limit(50).toList();

        calls.forEach(call -> assertThatThrownBy(call::join).hasCauseInstanceOf(TimeoutException.class));
        assertThat(overlapped).isTrue();
    }

    @Test
    void anUnreadableEntryIsAMissThatEveryKindOfWriteReplaces() {
        Cache older = cache(PATIENT.withValues(String.class, Codecs.utf8()));
        List.of("get", "retrieve", "absent", "put").forEach(key -> older.put(key, "old"));
        var manager = manager(cluster.node(0), PATIENT);
        Cache cache = manager.getCache(name);

        assertThat(cache.get("put")).isNull();
        assertThat(cache.retrieve("put").join()).isNull();
        assertThat(manager.statistics(name).unreadableEntries()).isEqualTo(2);
        cache.put("put", "new");
        assertThat(cache.get("get", () -> "new")).isEqualTo("new");
        assertThat(cache.retrieve("retrieve", () -> completedFuture("new")).join())
                .isEqualTo("new");
        assertThat(cache.putIfAbsent("absent", "new")).isNull();

        assertThat(Stream.of("get", "retrieve", "absent", "put").map(key -> cache.get(key, String.class)))
                .containsOnly("new");
    }

    @Test
    void aKeyMayBeLongerThanAKeyOfTheStore() {
        Cache cache = cache(PATIENT);
        String text = "x".repeat(Limits.MAX_KEY_BYTES);
        cache.put(text + 1, "v");
        assertThat(cache.get(text + 1, String.class)).isEqualTo("v");
        assertThat(cache.get(text + 2)).isNull();
    }

    @Test
    void statisticsCountEachCallOnce() {
        var manager = manager(cluster.node(0), PATIENT);
        manager.getCache("earlier");
        List<String> created = new ArrayList<>();
        manager.onCacheCreated(created::add);
        Cache cache = manager.getCache(name);
        cache.get("a", () -> "v");
        cache.put("b", null);
        List.of("a", "b", "b", "c").forEach(cache::get);
        cache.evict("a");

        assertThat(manager.statistics(name))
                .extracting(
                        CacheStatistics::hits,
                        CacheStatistics::misses,
                        CacheStatistics::puts,
                        CacheStatistics::evictions)
                .containsExactly(3L, 2L, 2L, 1L);
        assertThat(created).containsExactly("earlier", name);
    }

    @Test
    void backgroundWritesKeepTheirOrderAndAreFlushedByClose() {
        var manager = manager(cluster.node(0), PATIENT.withBackgroundWrites());
        Cache cache = manager.getCache(name);
        cache.put("cleared", "v");
        cache.clear();
        for (int i = 0; i < 100; i++) {
            cache.put("k", i);
            assertThat(cache.get("k", Integer.class)).isEqualTo(i);
        }
        cache.put("loaded", "old");
        cache.evict("loaded");
        assertThat(cache.get("loaded", () -> "new")).isEqualTo("new");
        manager.close();

        Cache other = cache(PATIENT);
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(other.get("k", Integer.class)).isEqualTo(99));
        assertThat(other.get("loaded", String.class)).isEqualTo("new");
        assertThat(other.get("cleared")).isNull();
    }

    @EnableCaching
    static class Caching {}

    static class Prices {
        @CachePut(cacheNames = "prices", key = "#p0")
        public Mono<String> mono(String key) {
            return Mono.just("v");
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public CompletableFuture<String> future(String key) {
            return completedFuture("v");
        }

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public Mono<Void> forgetAll() {
            return Mono.empty();
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public String plain(String key) {
            return "v";
        }
    }

    @Test
    void onlyOrdinaryCallersWaitForTheCluster() {
        // The node is closed, so any call that waited for the node would fail. A successful call therefore proves that
        // the call did not wait.
        ElastickvNode closed = cluster.startClient("client");
        var manager = manager(closed, PATIENT);
        Cache cache = manager.getCache("prices");
        closed.close();
        var eventLoop = Schedulers.newSingle("event-loop");
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(CacheManager.class, () -> manager);
            context.register(Caching.class, Prices.class);
            context.refresh();
            Prices prices = context.getBean(Prices.class);

            assertThatThrownBy(() -> prices.plain("a")).isInstanceOf(ElastickvException.class);
            assertThat(prices.mono("b").block()).isEqualTo("v");
            assertThat(prices.future("c").join()).isEqualTo("v");
            Mono.fromRunnable(() -> {
                        cache.put("d", "v");
                        cache.evict("e");
                        cache.evictIfPresent("f");
                    })
                    .subscribeOn(eventLoop)
                    .block();
            assertThat(cache.get("e")).isNull();
            prices.forgetAll().block();
            assertThat(cache.get("g")).isNull();
        } finally {
            eventLoop.dispose();
        }
    }
}
