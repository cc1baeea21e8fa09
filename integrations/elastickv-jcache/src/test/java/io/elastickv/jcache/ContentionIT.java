package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.LongStream;
import javax.cache.Cache;
import javax.cache.CacheManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests operations that compete for one key from three nodes. */
@Timeout(180)
class ContentionIT {
    private static final int THREADS = 24;
    private static final int CALLS = 240;

    private static final List<CacheManager> managers = new ArrayList<>();
    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(20))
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

    @Test
    void everyProcessorSeesAllEarlierChanges() throws Exception {
        List<Long> results = callConcurrently(
                open("counted"),
                cache -> cache.invoke("k", (entry, none) -> {
                    entry.setValue(entry.exists() ? entry.getValue() + 1 : 1);
                    return entry.getValue();
                }));

        assertThat(results)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, CALLS).boxed().toList());
    }

    @Test
    void processorsThatCreateAndRemoveAnEntryAlternate() throws Exception {
        var caches = open("toggled");
        List<Long> results = callConcurrently(
                caches,
                cache -> cache.invoke("k", (entry, none) -> {
                    if (entry.exists()) {
                        entry.remove();
                        return -1L;
                    }
                    entry.setValue(1L);
                    return 1L;
                }));

        assertThat(results.stream().mapToLong(Long::longValue).sum()).isZero();
        assertThat(caches.get(0).containsKey("k")).isFalse();
    }

    @Test
    void aProcessorThatLosesRunsAgainInTheCallingThread() {
        var caches = open("lost");
        caches.get(0).put("k", 1L);
        List<Thread> runs = new CopyOnWriteArrayList<>();

        long result = caches.get(0).invoke("k", (entry, none) -> {
            runs.add(Thread.currentThread());
            if (runs.size() == 1) {
                caches.get(1).put("k", 10L);
            }
            entry.setValue(entry.getValue() + 1);
            return entry.getValue();
        });

        assertThat(result).isEqualTo(11);
        assertThat(runs).containsExactly(Thread.currentThread(), Thread.currentThread());
        assertThat(caches.get(2).get("k")).isEqualTo(11);
    }

    private static List<Cache<String, Long>> open(String name) {
        return managers.stream()
                .map(manager -> manager.createCache(name, new CodecConfiguration<>(Codecs.utf8(), Codecs.int64())))
                .toList();
    }

    private static List<Long> callConcurrently(
            List<Cache<String, Long>> caches, Function<Cache<String, Long>, Long> operation) throws Exception {
        List<Callable<Long>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            var cache = caches.get(i % caches.size());
            calls.add(() -> operation.apply(cache));
        }
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            List<Long> results = new ArrayList<>();
            for (Future<Long> result : threads.invokeAll(calls)) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }
}
