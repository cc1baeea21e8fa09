package io.elastickv.spring;

import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.CacheManager;
import org.springframework.core.env.Environment;

/** Warns if Spring Boot has picked a per-instance cache that the application did not ask for. */
record LocalCacheWarning(ConfigurableListableBeanFactory beans, Environment environment)
        implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCacheWarning.class);
    private static final Set<String> LOCAL_CONFIGURATIONS =
            Set.of("SimpleCacheConfiguration", "CaffeineCacheConfiguration", "Cache2kCacheConfiguration");

    @Override
    public void afterSingletonsInstantiated() {
        if (environment.containsProperty("spring.cache.type")) {
            return;
        }
        for (String name : beans.getBeanNamesForType(CacheManager.class, false, false)) {
            String factory = beans.containsBeanDefinition(name)
                    ? beans.getBeanDefinition(name).getFactoryBeanName()
                    : null;
            if (factory != null
                    && factory.startsWith("org.springframework.boot.")
                    && LOCAL_CONFIGURATIONS.contains(factory.substring(factory.lastIndexOf('.') + 1))) {
                LOG.warn("@EnableCaching uses a separate cache in each instance, so an eviction does not reach"
                        + " the other instances. To share the caches, add the dependency"
                        + " io.elastickv:elastickv-spring-cache and configure no other cache provider. To keep"
                        + " separate caches without this warning, set spring.cache.type, for example to simple.");
            }
        }
    }
}
