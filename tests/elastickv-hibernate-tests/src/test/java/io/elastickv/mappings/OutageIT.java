package io.elastickv.mappings;

import static io.elastickv.mappings.Factories.assertCached;
import static io.elastickv.mappings.Factories.isCached;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.LocalCluster;
import io.elastickv.mappings.Items.Change;
import io.elastickv.mappings.Items.Item;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.cache.CacheException;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import org.hibernate.SessionFactory;
import org.hibernate.SharedSessionContract;
import org.hibernate.cache.jcache.internal.JCacheRegionFactory;
import org.hibernate.cache.spi.RegionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cuts one instance off from the cluster, while another instance keeps using the cache. */
@Tag("ci")
class OutageIT {
    private final LocalCluster cluster = LocalCluster.builder()
            .nodes(3)
            .shards(1)
            .requestTimeout(Duration.ofSeconds(30))
            .customize((i, node) -> node.requestTimeout(Duration.ofSeconds(i == 0 ? 3 : 30)))
            .startAndAwaitReady();
    private final Factories factories = new Factories();
    private final SessionFactory cutOff = factories.start(cluster.node(0), Items::addTo);
    private final SessionFactory other = factories.start(cluster.node(1), Items::addTo);
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        threads.shutdownNow();
        factories.close();
        cluster.close();
    }

    @Test
    void changesFailOrInvalidateAndEvictionsAreRepeated() throws Exception {
        Item evicted = cached(new Items.ReadOnly());
        Item refreshed = cached(new Items.Tagged());
        Map<Item, Change> refused = new HashMap<>();
        for (Change change : Change.values()) {
            Items.MUTABLE.forEach(type -> refused.put(cached(type.get()), change));
        }
        // A refused native update would clear all regions, and so hide a forgotten eviction.
        refused.values().removeIf(Change.NATIVE::equals);
        Map<Item, SharedSessionContract> flushed = new HashMap<>();
        for (Item item : List.of(cached(new Items.Nonstrict()), cached(new Items.ReadWrite()))) {
            flushed.put(item, (item instanceof Items.Nonstrict ? Change.UPDATE : Change.BULK).begin(cutOff, item));
            assertThat(other.<Object>fromTransaction(item::read)).isEqualTo("old");
        }
        factories.sql(evicted.update() + ";" + refreshed.update());
        var refreshing = cutOff.openSession();
        refreshing.beginTransaction();
        Item outdated = refreshing.find(refreshed.getClass(), refreshed.id);

        cluster.isolate(0);
        List<Future<?>> steps = new ArrayList<>();
        steps.add(fails(() -> cutOff.getCache().evict(evicted.getClass(), evicted.id)));
        steps.add(threads.submit(() -> {
            try (refreshing) {
                refreshing.refresh(outdated);
                assertThat(outdated.name).isEqualTo("new");
                refreshing.getTransaction().commit();
            }
        }));
        refused.forEach((item, change) -> steps.add(fails(() -> change.commit(cutOff, item))));
        flushed.forEach((item, session) -> steps.add(threads.submit(() -> {
            try (session) {
                session.getTransaction().commit();
            }
            assertThat(other.<Object>fromTransaction(item::read)).isEqualTo("new");
        })));
        for (Future<?> step : steps) {
            step.get();
        }
        assertThat(cutOff.<Object>fromTransaction(evicted::read)).isEqualTo("new");

        cluster.heal();
        for (SessionFactory factory : List.of(cutOff, other)) {
            Stream.concat(Stream.of(evicted, refreshed), flushed.keySet().stream())
                    .forEach(item -> assertCached(factory, item::read, "new"));
            refused.keySet()
                    .forEach(item -> assertThat(factory.<Object>fromTransaction(item::read))
                            .isEqualTo("old"));
        }
    }

    @Test
    void aFailedEvictionOfAllRegionsIsRepeatedForEachRegion() throws Exception {
        List<Item> items =
                Items.MUTABLE.stream().map(type -> cached(type.get())).toList();
        items.forEach(item -> factories.sql(item.update()));
        cluster.isolate(0);
        fails(cutOff.getCache()::evictAllRegions).get();
        cluster.heal();
        for (SessionFactory factory : List.of(cutOff, other)) {
            items.forEach(item -> assertCached(factory, item::read, "new"));
        }
    }

    @Test
    void aPutThatHangsBlocksNeitherReadsNorUpdates() throws Exception {
        Item hit = cached(new Items.ReadWrite());
        Item miss = cached(new Items.ReadWrite());
        other.getCache().evict(miss.getClass(), miss.id);
        var hangs = new CompletableFuture<Boolean>();
        var resume = new CompletableFuture<Boolean>();
        CacheEntryCreatedListener<Object, Object> listener = events -> {
            hangs.complete(true);
            resume.join();
        };
        var regions = (JCacheRegionFactory) other.getCache().unwrap(RegionFactory.class);
        regions.getCacheManager()
                .getCache(regions.qualify(hit.getClass().getName()))
                .registerCacheEntryListener(
                        new MutableCacheEntryListenerConfiguration<>(() -> listener, null, false, true));

        try {
            Future<?> slow = threads.submit(() -> other.fromTransaction(miss::read));
            hangs.get(30, TimeUnit.SECONDS);
            threads.submit(() -> {
                        assertThat(isCached(other, hit::read, "old")).isTrue();
                        Change.UPDATE.commit(other, hit);
                    })
                    .get(30, TimeUnit.SECONDS);
            assertThat(slow).isNotDone();
        } finally {
            resume.complete(true);
        }
    }

    private Future<?> fails(Runnable call) {
        return threads.submit(
                () -> assertThatThrownBy(call::run).hasStackTraceContaining(CacheException.class.getName()));
    }

    private Item cached(Item item) {
        other.inTransaction(session -> session.persist(item));
        assertCached(other, item::read, "old");
        return item;
    }
}
