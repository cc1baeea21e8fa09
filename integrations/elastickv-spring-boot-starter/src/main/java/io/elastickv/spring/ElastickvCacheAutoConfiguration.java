package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.spring.cache.CacheSettings;
import io.elastickv.spring.cache.ElastickvCacheManager;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

/** Provides the cache manager for {@code @EnableCaching}, unless the application has chosen another provider. */
@AutoConfiguration(
        after = ElastickvAutoConfiguration.class,
        beforeName = {BootClasses.CACHE_3, BootClasses.CACHE_4})
@ConditionalOnClass(ElastickvCacheManager.class)
@ConditionalOnBean({ElastickvProperties.class, CacheAspectSupport.class})
@Conditional(ProviderChoice.ForCaches.class)
final class ElastickvCacheAutoConfiguration {

    /** Spring Boot builds another cache manager from each of the listed beans, so each of them is a choice. */
    @Bean
    @ConditionalOnMissingBean(
            value = {CacheManager.class, Cache.class},
            name = "cacheResolver",
            type = {
                "javax.cache.CacheManager",
                "org.springframework.boot.autoconfigure.cache.JCacheManagerCustomizer",
                "org.springframework.boot.autoconfigure.cache.JCachePropertiesCustomizer",
                "org.springframework.boot.cache.autoconfigure.JCacheManagerCustomizer",
                "org.springframework.boot.cache.autoconfigure.JCachePropertiesCustomizer"
            })
    ElastickvCacheManager cacheManager(ElastickvNode node, ElastickvProperties properties, Environment environment) {
        CacheSettings defaults = apply(properties.cache().defaults(), CacheSettings.defaults());
        Map<String, CacheSettings> named = new HashMap<>();
        Binder.get(environment)
                .bind("spring.cache.cache-names", Bindable.listOf(String.class))
                .orElse(List.of())
                .forEach(name -> named.put(name, defaults));
        properties.cache().caches().forEach((name, own) -> named.put(name, apply(own, defaults)));
        return new ElastickvCacheManager(node, defaults, named);
    }

    private static CacheSettings apply(CacheProperties.Settings properties, CacheSettings base) {
        CacheSettings settings = base;
        settings = Optional.ofNullable(properties.timeToLive())
                .map(settings::withTimeToLive)
                .orElse(settings);
        settings = Optional.ofNullable(properties.maxSize())
                .map(settings::withMaxSize)
                .orElse(settings);
        return settings;
    }
}
