package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NearCacheOptions;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.spring.CacheProperties.Near;
import io.elastickv.spring.CacheProperties.Single;
import io.elastickv.spring.cache.CacheSettings;
import io.elastickv.spring.cache.ElastickvCacheManager;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/** Provides the cache manager for {@code @EnableCaching}, unless the application has chosen another provider. */
@AutoConfiguration(
        after = ElastickvAutoConfiguration.class,
        beforeName = {BootClasses.CACHE_3, BootClasses.CACHE_4})
@ConditionalOnClass(ElastickvCacheManager.class)
@ConditionalOnBean(ElastickvProperties.class)
final class ElastickvCacheAutoConfiguration {

    /**
     * Creates the Elastickv cache manager unless the application declares one of the beans that are listed below.
     * Spring Boot builds a different cache manager from such a bean, so the bean shows that the application has chosen
     * another provider.
     */
    @Bean
    @ConditionalOnBean(CacheAspectSupport.class)
    @Conditional(ProviderChoice.ForCaches.class)
    @ConditionalOnMissingBean(
            value = {CacheManager.class, Cache.class},
            name = "cacheResolver",
            type = {
                "javax.cache.CacheManager",
                BootClasses.JCACHE_MANAGER_CUSTOMIZER_3,
                BootClasses.JCACHE_PROPERTIES_CUSTOMIZER_3,
                BootClasses.JCACHE_MANAGER_CUSTOMIZER_4,
                BootClasses.JCACHE_PROPERTIES_CUSTOMIZER_4
            })
    ElastickvCacheManager cacheManager(ElastickvNode node, ElastickvProperties properties, Environment environment) {
        Single all = properties.cache().defaults();
        CacheSettings defaults = settings(all, all);
        var named = new NamedProperties<>(environment, "elastickv.cache.caches", Single.class);
        named.check(own -> settings(own, all));
        List<String> declared = Binder.get(environment)
                .bind("spring.cache.cache-names", Bindable.listOf(String.class))
                .orElse(List.of());
        declared.forEach(named::markInUse);
        var manager = ElastickvCacheManager.withSettings(
                node,
                new NamedCaches<>(
                        named,
                        (name, own) -> own.map(found -> settings(found, all)).orElse(defaults),
                        () -> CacheRoom.of(node).storedSpringCaches()));
        declared.forEach(manager::getCache);
        named.names().forEach(manager::getCache);
        return manager;
    }

    @Bean
    CacheMeters elastickvCacheMeters(ListableBeanFactory beans) {
        return new CacheMeters(beans);
    }

    private static CacheSettings settings(Single own, Single all) {
        CacheSettings result = CacheSettings.defaults();
        result = pick(own, all, Single::timeToLive).map(result::withTimeToLive).orElse(result);
        result = pick(own, all, Single::timeToIdle).map(result::withTimeToIdle).orElse(result);
        result = pick(own, all, Single::maxSize).map(result::withMaxSize).orElse(result);
        result = pick(own, all, Single::maxBytes)
                .map(DataSize::toBytes)
                .map(result::withMaxBytes)
                .orElse(result);
        result =
                pick(own, all, Single::maxLoadWait).map(result::withMaxLoadWait).orElse(result);
        result = pick(own, all, Single::evictable).map(result::withEvictable).orElse(result);
        result = pick(own, all, Single::backgroundWrites).orElse(false) ? result.withBackgroundWrites() : result;
        result = pick(own, all, Single::transactionAware).orElse(false) ? result.withTransactionAwareness() : result;
        result = pick(own, all, Single::nullValues).orElse(true) ? result : result.withoutNullValues();
        result = pick(own, all, Single::hashTags).orElse(true) ? result : result.withoutHashTags();
        return pick(own.near(), all.near(), Near::enabled).orElse(false)
                ? result.withNearCache(nearCache(own.near(), all.near()))
                : result;
    }

    private static NearCacheOptions nearCache(Near own, Near all) {
        NearCacheOptions result = NearCacheOptions.defaults();
        result = pick(own, all, Near::maxEntries).map(result::withMaxEntries).orElse(result);
        result = pick(own, all, Near::maxBytes)
                .map(DataSize::toBytes)
                .map(result::withMaxBytes)
                .orElse(result);
        result =
                pick(own, all, Near::maxStaleness).map(result::withMaxStaleness).orElse(result);
        return pick(own, all, Near::expireAfterAccess)
                .map(result::withExpireAfterAccess)
                .orElse(result);
    }

    /**
     * Returns the value of a setting for one cache. If the cache has no value of its own, returns the value that is
     * configured for all caches.
     */
    private static <P, T> Optional<T> pick(P own, P all, Function<P, @Nullable T> setting) {
        return Optional.ofNullable(setting.apply(own)).or(() -> Optional.ofNullable(setting.apply(all)));
    }
}
