package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.spring.cache.ElastickvCacheManager;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.io.Serializable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import javax.cache.configuration.MutableConfiguration;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

class CacheAutoConfigurationIT {
    private static ElastickvNode node;

    record Product(String name, String loadedBy) implements Serializable {}

    @EnableCaching
    static class Caching {}

    static class Catalog {
        @Cacheable(cacheNames = "products", key = "#p0")
        public Product find(String name, String caller) {
            return new Product(name, caller);
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static ApplicationContextRunner application() {
        return Applications.on(node, new ApplicationContextRunner(), "CacheAutoConfiguration")
                .withUserConfiguration(Caching.class);
    }

    @Test
    void twoApplicationsShareTheirCachesWithoutAnyBeanOrProperty() {
        for (String caller : List.of("first", "second")) {
            application()
                    .withBean(Catalog.class)
                    .run(context -> assertThat(context.getBean(Catalog.class).find("tea", caller))
                            .isEqualTo(new Product("tea", "first")));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "spring.cache.cache-names=a, ElastickvCacheManager",
        "spring.cache.type=simple, ConcurrentMapCacheManager",
        "spring.cache.type=none, NoOpCacheManager",
        "spring.cache.jcache.provider=io.elastickv.jcache.ElastickvCachingProvider, JCacheCacheManager",
        "elastickv.cache.enabled=false, JCacheCacheManager"
    })
    void aPropertyChoosesTheProvider(String property, String manager) {
        application()
                .withPropertyValues(property)
                .run(context -> assertThat(
                                context.getBean(CacheManager.class).getClass().getSimpleName())
                        .isEqualTo(manager));
    }

    @Test
    void aCacheInheritsTheSettingsThatItDoesNotOverride() {
        application()
                .withPropertyValues(
                        "elastickv.cache.null-values=false",
                        "elastickv.cache.time-to-live=1h",
                        "elastickv.cache.near.enabled=true",
                        "elastickv.cache.caches.stock-levels.nullValues=true",
                        "elastickv.cache.caches.stock_levels.near.enabled=false")
                .run(context -> {
                    var manager = context.getBean(ElastickvCacheManager.class);
                    assertThatIllegalArgumentException()
                            .isThrownBy(() -> manager.getCache("other").put("key", null));
                    assertThat(manager.nearCacheStatistics("other")).isPresent();

                    manager.getCache("stockLevels").put("key", null);
                    assertThat(manager.nearCacheStatistics("stockLevels")).isEmpty();
                    var map = node.map("spring.cache.stockLevels", Codecs.utf8(), Codecs.bytes());
                    assertThat(map.asMap().keySet())
                            .singleElement()
                            .satisfies(key -> assertThat(node.store()
                                            .get(map.storeKey(key))
                                            .orElseThrow()
                                            .expiresAt())
                                    .isPresent());
                });
    }

    @Test
    void theSettingsOfACacheInUseApplyToNoOtherSpelling() {
        var application = application().withPropertyValues("elastickv.cache.caches.top-ten.null-values=false");
        application.run(context -> {
            var manager = context.getBean(CacheManager.class);
            manager.getCache("top-ten").get("key");
            manager.getCache("top_ten").put("key", null);
            manager.getCache("top-ten").put("key", "value");
        });
        application.run(context -> {
            var manager = context.getBean(CacheManager.class);
            manager.getCache("topTen").put("key", null);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> manager.getCache("top-ten").put("key", null));
        });
    }

    /** Returns whether the only entry of a cache's map has an expiry. */
    private static boolean expires(String mapName) {
        var map = node.map(mapName, Codecs.bytes(), Codecs.bytes());
        return node.store()
                .metadata(map.storeKey(map.entries().iterator().next().getKey()))
                .orElseThrow()
                .expiresAt()
                .isPresent();
    }

    private static BooleanSupplier putExpires(ApplicationContext context, String kind, String name) {
        if (kind.equals("jcache")) {
            var cache = context.getBean(javax.cache.CacheManager.class).createCache(name, new MutableConfiguration<>());
            return () -> {
                cache.remove("key");
                cache.put("key", "value");
                return expires("jcache|default|" + name);
            };
        }
        var cache = context.getBean(CacheManager.class).getCache(name);
        return () -> {
            cache.put("key", "value");
            return expires("spring.cache." + name);
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"cache", "jcache"})
    void aCacheLosesABorrowedExpiryWhenTheCacheWithTheExactNameIsUsed(String kind) {
        var application = application().withPropertyValues("elastickv." + kind + ".caches.api-keys.time-to-live=1h");
        application.run(context -> {
            var similar = putExpires(context, kind, "api_keys");
            assertThat(similar.getAsBoolean()).isTrue();
            assertThat(putExpires(context, kind, "api-keys").getAsBoolean()).isTrue();
            assertThat(similar.getAsBoolean()).isFalse();
        });
        // The exact name is now stored in the cluster, and this context does not use it.
        application
                .withPropertyValues("elastickv." + kind + ".caches.api_keys.max-size=5")
                .run(context -> {
                    assertThat(putExpires(context, kind, "api_keys").getAsBoolean())
                            .isFalse();
                    assertThat(putExpires(context, kind, "apiKeys").getAsBoolean())
                            .isFalse();
                });
    }

    @Test
    void aPropertyDefersThePutsOfOneCacheToTheCommit() {
        application()
                .withPropertyValues("elastickv.cache.caches.deferred.transaction-aware=true")
                .run(context -> {
                    var manager = context.getBean(CacheManager.class);
                    TransactionSynchronizationManager.initSynchronization();
                    TransactionSynchronizationManager.setActualTransactionActive(true);
                    try {
                        List.of("deferred", "direct")
                                .forEach(name -> manager.getCache(name).put("key", "value"));
                    } finally {
                        TransactionSynchronizationManager.clear();
                    }
                    assertThat(manager.getCache("deferred").get("key")).isNull();
                    assertThat(manager.getCache("direct").get("key")).isNotNull();
                });
    }

    @Test
    void onlyAnEvictableCacheSkipsAPutThatFindsNoRoom() {
        application()
                .withPropertyValues(
                        "elastickv.cache.max-bytes=1KB",
                        "elastickv.cache.evictable=false",
                        "elastickv.cache.caches.pages.evictable=true")
                .run(context -> {
                    var manager = context.getBean(ElastickvCacheManager.class);
                    manager.getCache("pages").put("key", new byte[2_000]);
                    assertThat(manager.statistics("pages").skippedPuts()).isEqualTo(1);
                    assertThatThrownBy(() -> manager.getCache("tokens").put("key", new byte[2_000]))
                            .isInstanceOf(OverloadedException.class);
                });
    }

    @Test
    void aMisspelledCachePropertyFailsTheStart() {
        application()
                .withPropertyValues("elastickv.cache.caches.a.time-to-life=1h")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("time-to-life"));
    }

    @Test
    void cacheTrafficHasMetersAndIsObserved() {
        var meters = new SimpleMeterRegistry();
        var observations = ObservationRegistry.create();
        observations.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        application()
                .withBean(ObservationRegistry.class, () -> observations)
                .withPropertyValues("elastickv.observe-calls=true", "elastickv.cache.caches.hot.near.enabled=true")
                .run(context -> {
                    context.getBean(CacheMeters.class).bindTo(meters);
                    var cache = context.getBean(CacheManager.class).getCache("measured");
                    cache.put("key", "value");
                    List.of("key", "key", "absent").forEach(cache::get);

                    for (var expected : Map.of("hit", 2.0, "miss", 1.0).entrySet()) {
                        assertThat(meters.get("cache.gets")
                                        .tags("cache", "measured", "cache.manager", "cacheManager")
                                        .tag("result", expected.getKey())
                                        .functionCounter()
                                        .count())
                                .isEqualTo(expected.getValue());
                    }
                    assertThat(meters.get("elastickv.cache.near.entries")
                                    .gauge()
                                    .getId()
                                    .getTag("cache"))
                            .isEqualTo("hot");
                    await().atMost(Duration.ofSeconds(60))
                            .untilAsserted(() -> assertThat(meters.find("elastickv.map.calls")
                                            .tag("map", "spring.cache.measured")
                                            .timers())
                                    .isNotEmpty());
                });
    }

    @Test
    void theApplicationsOwnManagerWins() {
        application()
                .withBean(ConcurrentMapCacheManager.class)
                .run(context -> assertThat(context)
                        .hasSingleBean(CacheManager.class)
                        .doesNotHaveBean(ElastickvCacheManager.class));
    }

    @Test
    void eachContextHasAJCacheManagerOfItsOwn() {
        var application = application().withPropertyValues("spring.cache.type=jcache", "spring.cache.cache-names=j");
        application.run(first -> {
            application.run(second -> {
                assertThat(second.getBean(javax.cache.CacheManager.class))
                        .isNotSameAs(first.getBean(javax.cache.CacheManager.class));
                second.getBean(CacheManager.class).getCache("j").put("key", "value");
            });
            assertThat(first.getBean(CacheManager.class).getCache("j").get("key", String.class))
                    .isEqualTo("value");
        });
    }

    @Test
    void aJCacheManagerCanBeInjectedNextToTheSpringManager() {
        application().run(context -> {
            var manager = context.getBean(javax.cache.CacheManager.class);
            assertThat(manager.unwrap(ElastickvNode.class)).isSameAs(node);
            var cache = manager.createCache("names", new MutableConfiguration<String, String>());
            cache.put("key", "value");
            assertThat(cache.get("key")).isEqualTo("value");
        });
    }

    @Test
    void propertiesSetTheExpiryOfJCacheCaches() {
        application()
                .withPropertyValues(
                        "elastickv.jcache.time-to-live=90m",
                        "elastickv.jcache.caches.com.shop.article.timeToLive=150m",
                        "elastickv.jcache.caches[com.shop.Outer$Inner].time-to-live=210m")
                .run(context -> Map.of("other", 1L, "com.shop.Article", 2L, "com.shop.Outer$Inner", 3L)
                        .forEach((name, hours) -> {
                            context.getBean(javax.cache.CacheManager.class)
                                    .createCache(name, new MutableConfiguration<>())
                                    .put(1, "v");
                            var map = node.map("jcache|default|" + name, Codecs.bytes(), Codecs.bytes());
                            var entry = node.store()
                                    .metadata(map.storeKey(
                                            map.entries().iterator().next().getKey()))
                                    .orElseThrow();
                            assertThat(entry.timeToLive().orElseThrow().toHours())
                                    .isEqualTo(hours);
                        }));
    }

    private static List<String> warnings(ApplicationContextRunner application) {
        var logger = (Logger) LoggerFactory.getLogger(LocalCacheWarning.class);
        var log = new ListAppender<ILoggingEvent>();
        log.start();
        logger.addAppender(log);
        try {
            application.run(context -> assertThat(context).hasSingleBean(CacheManager.class));
            return log.list.stream().map(Object::toString).toList();
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void aPerInstanceCacheIsReportedUnlessItWasChosen() {
        var withoutModules =
                application().withClassLoader(new FilteredClassLoader("io.elastickv.spring.cache", "javax.cache"));
        assertThat(warnings(withoutModules.withPropertyValues("spring.cache.type=simple")))
                .isEmpty();
        assertThat(warnings(application().withBean(ConcurrentMapCacheManager.class)))
                .isEmpty();
        assertThat(warnings(withoutModules)).singleElement().asString().contains("WARN", "elastickv-spring-cache");
    }

    @ParameterizedTest
    @CsvSource({
        "elastickv.cache.enabled=false, elastickv.cache.enabled is false",
        "spring.cache.redis.time-to-live=1h, because spring.cache.redis indicates"
    })
    void theWarningNamesThePropertyThatTurnedTheSharedCachesOff(String property, String reason) {
        assertThat(warnings(application()
                        .withClassLoader(new FilteredClassLoader("javax.cache"))
                        .withPropertyValues(property)))
                .singleElement()
                .asString()
                .contains(reason)
                .doesNotContain("dependency");
    }

    @Test
    void theWarningNamesAJCacheCustomizerThatHasNoProvider() {
        Class<?> type = ClassUtils.resolveClassName(
                ClassUtils.isPresent(BootClasses.JCACHE_MANAGER_CUSTOMIZER_3, null)
                        ? BootClasses.JCACHE_MANAGER_CUSTOMIZER_3
                        : BootClasses.JCACHE_MANAGER_CUSTOMIZER_4,
                null);
        Object customizer = ProxyFactory.getProxy(type, (MethodInterceptor) call -> null);
        assertThat(warnings(application()
                        .withClassLoader(new FilteredClassLoader("javax.cache.Caching"))
                        .withInitializer(context -> context.getBeanFactory().registerSingleton("vets", customizer))))
                .singleElement()
                .asString()
                .contains("'vets' is a JCacheManagerCustomizer", "remove the bean")
                .doesNotContain("dependency");
    }
}
