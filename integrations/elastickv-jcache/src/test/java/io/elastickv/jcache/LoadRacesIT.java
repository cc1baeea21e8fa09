package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.expiry.CreatedExpiryPolicy;
import javax.cache.expiry.Duration;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CompletionListenerFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A load that has read an old row never overwrites a later change from another node. */
class LoadRacesIT {
    private static final List<CacheManager> managers = new ArrayList<>();
    private static LocalCluster cluster;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Database database = new Database();
    private final String name = UUID.randomUUID().toString();

    enum Load {
        GET,
        GET_ALL,
        LOAD_ALL,
        RELOAD_ALL,
        INVOKE,
        INVOKE_AND_SET
    }

    enum Change {
        REMOVE,
        GET_AND_REMOVE,
        REMOVE_KEYS,
        REMOVE_ALL,
        CLEAR,
        PUT,
        PUT_AND_REMOVE,
        INVOKE_REMOVE
    }

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .requestTimeout(java.time.Duration.ofSeconds(20))
                .startAndAwaitReady();
        for (ElastickvNode node : cluster.running()) {
            var properties = new Properties();
            properties.putAll(Map.of(ElastickvCachingProvider.NODE, node));
            managers.add(new ElastickvCachingProvider().getCacheManager(null, null, properties));
        }
    }

    @AfterAll
    static void stop() {
        managers.forEach(CacheManager::close);
        cluster.close();
    }

    @AfterEach
    void leavesNoMarkers() {
        threads.shutdown();
        assertThat(cluster.store(0).keys()).noneMatch(key -> key.toUtf8().contains("jcache.loads"));
    }

    static Stream<Arguments> races() {
        return Stream.of(Load.values())
                .flatMap(load -> Stream.of(Change.values()).map(change -> Arguments.of(load, change)));
    }

    @ParameterizedTest
    @MethodSource("races")
    void aChangeOnAnotherNodeWinsOverAnEarlierLoad(Load load, Change change) {
        var loading = open(0, readThrough());
        // The node that changes the entry needs no loader.
        var changing = open(1, new MutableConfiguration<>());
        var slow = startPaused(() -> action(load).accept(loading));

        database.row = "new";
        action(change).accept(changing);
        slow.run();

        assertThat(open(2, readThrough()).get("k")).isEqualTo("new");
    }

    @Test
    void anOldLoadIsDroppedAlthoughTheNewerValueHasExpired() {
        var loading = open(0, readThrough());
        var brief = open(
                1,
                readThrough()
                        .setExpiryPolicyFactory(CreatedExpiryPolicy.factoryOf(new Duration(TimeUnit.MILLISECONDS, 1))));
        var slow = startPaused(() -> loading.get("k"));

        brief.put("k", "new");
        await().until(() -> !brief.containsKey("k"));
        slow.run();

        assertThat(brief.containsKey("k")).isFalse();
    }

    @Test
    void concurrentLoadsDoNotCancelEachOther() {
        var first = open(0, readThrough());
        var second = open(1, readThrough());
        var earlier = startPaused(() -> first.get("k"));
        var later = startPaused(() -> second.get("k"));

        earlier.run();
        assertThat(first.containsKey("k")).isTrue();
        later.run();
    }

    @Test
    void aReloadReplacesTheValueOfAnEarlierLoad() {
        var first = open(0, readThrough());
        var second = open(1, readThrough());
        var earlier = startPaused(() -> first.get("k"));
        database.row = "new";
        var reload = startPaused(() -> loadAll(second, true));

        earlier.run();
        reload.run();

        assertThat(first.get("k")).isEqualTo("new");
    }

    @Test
    void destroyingTheCacheCancelsLoads() {
        var loading = open(0, readThrough());
        var slow = startPaused(() -> loading.get("k"));
        managers.get(1).destroyCache(name);
        slow.run();
        assertThat(loading.containsKey("k")).isFalse();
    }

    static class Parent {
        Parent(int unused) {}
    }

    static final class Unreadable extends Parent implements Serializable {
        Unreadable() {
            super(0);
        }
    }

    @Test
    void aValueThatCannotBeDeserializedIsRejected() {
        var cache = managers.get(0).createCache(name, new MutableConfiguration<String, Object>());
        assertThatThrownBy(() -> cache.put("k", new Unreadable()))
                .isInstanceOf(CacheException.class)
                .hasStackTraceContaining("no valid constructor");
    }

    private Consumer<Cache<String, String>> action(Load load) {
        return switch (load) {
            case GET -> cache -> cache.get("k");
            case GET_ALL -> cache -> cache.getAll(Set.of("k"));
            case LOAD_ALL -> cache -> loadAll(cache, false);
            case RELOAD_ALL -> cache -> loadAll(cache, true);
            case INVOKE -> cache -> cache.invoke("k", (entry, none) -> entry.getValue());
            // Spring's JCache adapter implements get(key, loader) in this way.
            case INVOKE_AND_SET ->
                cache -> cache.invoke("k", (entry, none) -> {
                    if (!entry.exists()) {
                        entry.setValue(database.load("k"));
                    }
                    return null;
                });
        };
    }

    private static Consumer<Cache<String, String>> action(Change change) {
        return switch (change) {
            case REMOVE -> cache -> cache.remove("k");
            case GET_AND_REMOVE -> cache -> cache.getAndRemove("k");
            case REMOVE_KEYS -> cache -> cache.removeAll(Set.of("k"));
            case REMOVE_ALL -> Cache::removeAll;
            case CLEAR -> Cache::clear;
            case PUT -> cache -> cache.put("k", "new");
            case PUT_AND_REMOVE -> action(Change.PUT).andThen(action(Change.REMOVE));
            case INVOKE_REMOVE ->
                cache -> cache.invoke("k", (entry, none) -> {
                    entry.remove();
                    return null;
                });
        };
    }

    /**
     * Starts an operation, and pauses it after its cache loader has read the database row. Running the returned
     * {@code Runnable} resumes the operation and waits for its end.
     */
    private Runnable startPaused(Runnable operation) {
        var pause = new CompletableFuture<Boolean>();
        database.pauses.add(pause);
        var running = CompletableFuture.runAsync(operation, threads);
        await().pollInterval(java.time.Duration.ofMillis(5)).until(database.pauses::isEmpty);
        return () -> {
            pause.complete(true);
            running.join();
        };
    }

    private static void loadAll(Cache<String, String> cache, boolean replace) {
        var done = new CompletionListenerFuture();
        cache.loadAll(Set.of("k"), replace, done);
        assertThat(done).succeedsWithin(java.time.Duration.ofSeconds(30));
    }

    private MutableConfiguration<String, String> readThrough() {
        return new MutableConfiguration<String, String>().setReadThrough(true).setCacheLoaderFactory(() -> database);
    }

    private Cache<String, String> open(int node, MutableConfiguration<String, String> settings) {
        return managers.get(node).createCache(name, settings);
    }

    private static final class Database implements CacheLoader<String, String> {
        final LinkedBlockingQueue<CompletableFuture<Boolean>> pauses = new LinkedBlockingQueue<>();
        volatile String row = "old";

        @Override
        public String load(String key) {
            String read = row;
            CompletableFuture<Boolean> pause = pauses.poll();
            if (pause != null) {
                pause.orTimeout(30, TimeUnit.SECONDS).join();
            }
            return read;
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            Map<String, String> rows = new HashMap<>();
            keys.forEach(key -> rows.put(key, load(key)));
            return rows;
        }
    }
}
