package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import java.io.ObjectInputFilter;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.Configuration;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.CacheEntryExpiredListener;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.event.CacheEntryUpdatedListener;
import javax.cache.event.EventType;
import javax.cache.expiry.CreatedExpiryPolicy;
import javax.cache.expiry.Duration;
import javax.cache.integration.CacheWriter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the TCK cannot see, as it knows only one node. */
class AcrossNodesIT {
    private static LocalCluster cluster;
    private static final List<CacheManager> managers = new ArrayList<>();

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(3)
                .shards(2)
                .requestTimeout(java.time.Duration.ofSeconds(30))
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
    void processorsLoseNoUpdate() throws Exception {
        countTo60(open("count", numbers()));
    }

    @Test
    void writerSeesEachChangeOnceAndInOrder() throws Exception {
        var writer = new Writer();
        countTo60(open("written", numbers().setWriteThrough(true).setCacheWriterFactory(() -> writer)));
        assertThat(writer.values).hasSize(60).isSorted().doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource({"0,true", "0,false", "1,true", "1,false"})
    void listenerHearsEachChangeOnceAndNoClear(int node, boolean synchronous) {
        var caches = open("heard" + node + synchronous, numbers());
        var cache = caches.get(0);
        cache.put("k", 1L);
        List<String> heard = listen(caches.get(node), true, synchronous);
        cache.put("k", 2L);
        cache.remove("k");
        cache.put("k", 3L);
        cache.clear();
        caches.get(2).put("k", 4L);
        await().untilAsserted(() ->
                assertThat(heard).containsExactly("UPDATED 1 2", "REMOVED 2 2", "CREATED null 3", "CREATED null 4"));
    }

    @Test
    void expiryIsHeardOnOtherNodes() {
        var caches = open(
                "expiring",
                numbers()
                        .setExpiryPolicyFactory(
                                CreatedExpiryPolicy.factoryOf(new Duration(TimeUnit.MILLISECONDS, 50))));
        List<String> withOld = listen(caches.get(1), true, false);
        List<String> without = listen(caches.get(2), false, false);
        caches.get(0).put("k", 1L);
        await().untilAsserted(() -> {
            assertThat(withOld).containsExactly("CREATED null 1", "EXPIRED 1 1");
            assertThat(without).containsExactly("CREATED null 1", "EXPIRED null null");
        });
    }

    @Test
    void closingKeepsEntriesAndDestroyingRemovesThem() {
        var caches = open("kept", numbers());
        caches.get(0).put("k", 1L);
        caches.get(0).close();
        assertThat(caches.get(1).get("k")).isEqualTo(1);
        managers.get(0).destroyCache("kept");
        assertThat(caches.get(1).get("k")).isNull();
    }

    record Refused() implements Serializable {}

    @Test
    void serialFilterOfTheJvmApplies() {
        ObjectInputFilter.Config.setSerialFilter(ObjectInputFilter.Config.createFilter("!" + Refused.class.getName()));
        var caches = open("filtered", new MutableConfiguration<String, Object>());
        caches.get(0).put("k", new Refused());
        assertThatThrownBy(() -> caches.get(1).get("k"))
                .isInstanceOf(CacheException.class)
                .hasStackTraceContaining("REJECTED");
    }

    @Test
    void storedBytesStayAsTheyAre() {
        assertThat(new Envelope(EventType.REMOVED, 0, 7, 0, Bytes.utf8("a"))
                        .encode()
                        .toByteArray())
                .containsExactly(1, 2, 0, 0, 0, 0, 0, 0, 0, 7, 97);
        assertThat(new Envelope(EventType.CREATED, 5, 7, 9, Bytes.utf8("a"))
                        .encode()
                        .toByteArray())
                .containsExactly(2, 0, 0, 0, 0, 5, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 9, 97);
    }

    private static MutableConfiguration<String, Long> numbers() {
        return new CodecConfiguration<>(Codecs.utf8(), Codecs.int64());
    }

    private static <V> List<Cache<String, V>> open(String name, Configuration<String, V> settings) {
        return managers.stream()
                .map(manager -> manager.createCache(name, settings))
                .toList();
    }

    private static void countTo60(List<Cache<String, Long>> caches) throws Exception {
        List<Callable<Long>> calls = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            var cache = caches.get(i % caches.size());
            calls.add(() -> cache.invoke("k", (entry, none) -> {
                entry.setValue(entry.exists() ? entry.getValue() + 1 : 1);
                return entry.getValue();
            }));
        }
        ExecutorService threads = Executors.newFixedThreadPool(6);
        Set<Long> results = new HashSet<>();
        try {
            for (var result : threads.invokeAll(calls)) {
                results.add(result.get());
            }
        } finally {
            threads.shutdown();
        }
        assertThat(results).hasSize(60);
        assertThat(caches.get(0).get("k")).isEqualTo(60);
    }

    private static List<String> listen(Cache<String, Long> cache, boolean old, boolean synchronous) {
        var listener = new Listener();
        cache.registerCacheEntryListener(
                new MutableCacheEntryListenerConfiguration<String, Long>(() -> listener, null, old, synchronous));
        return listener.heard;
    }

    private static final class Listener
            implements CacheEntryCreatedListener<String, Long>,
                    CacheEntryUpdatedListener<String, Long>,
                    CacheEntryRemovedListener<String, Long>,
                    CacheEntryExpiredListener<String, Long> {
        final List<String> heard = new CopyOnWriteArrayList<>();

        @Override
        public void onCreated(Iterable<CacheEntryEvent<? extends String, ? extends Long>> events) {
            events.forEach(this::note);
        }

        @Override
        public void onUpdated(Iterable<CacheEntryEvent<? extends String, ? extends Long>> events) {
            events.forEach(this::note);
        }

        @Override
        public void onRemoved(Iterable<CacheEntryEvent<? extends String, ? extends Long>> events) {
            events.forEach(this::note);
        }

        @Override
        public void onExpired(Iterable<CacheEntryEvent<? extends String, ? extends Long>> events) {
            events.forEach(this::note);
        }

        private void note(CacheEntryEvent<?, ?> event) {
            heard.add(event.getEventType() + " " + event.getOldValue() + " " + event.getValue());
        }
    }

    private static final class Writer implements CacheWriter<String, Long> {
        final List<Long> values = new CopyOnWriteArrayList<>();

        @Override
        public void write(Cache.Entry<? extends String, ? extends Long> entry) {
            values.add(entry.getValue());
        }

        @Override
        public void writeAll(Collection<Cache.Entry<? extends String, ? extends Long>> entries) {
            throw new AssertionError();
        }

        @Override
        public void delete(Object key) {
            throw new AssertionError();
        }

        @Override
        public void deleteAll(Collection<?> keys) {
            throw new AssertionError();
        }
    }
}
