package io.elastickv.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.CacheManager;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Warns if Spring Boot has picked a per-instance cache that the application did not ask for. */
record LocalCacheWarning(ConfigurableListableBeanFactory beans, Environment environment)
        implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCacheWarning.class);

    /** The value of {@code spring.cache.type} for each of Spring Boot's configurations of a per-instance cache. */
    private static final Map<String, String> LOCAL_TYPES = Map.of(
            "SimpleCacheConfiguration", "simple",
            "CaffeineCacheConfiguration", "caffeine",
            "Cache2kCacheConfiguration", "cache2k");

    private static final List<String> JCACHE_CUSTOMIZERS = List.of(
            BootClasses.JCACHE_MANAGER_CUSTOMIZER_3,
            BootClasses.JCACHE_PROPERTIES_CUSTOMIZER_3,
            BootClasses.JCACHE_MANAGER_CUSTOMIZER_4,
            BootClasses.JCACHE_PROPERTIES_CUSTOMIZER_4);

    @Override
    public void afterSingletonsInstantiated() {
        if (environment.containsProperty("spring.cache.type")) {
            return;
        }
        for (String name : beans.getBeanNamesForType(CacheManager.class, false, false)) {
            String factory = beans.containsBeanDefinition(name)
                    ? beans.getBeanDefinition(name).getFactoryBeanName()
                    : null;
            String type = factory != null && factory.startsWith("org.springframework.boot.")
                    ? LOCAL_TYPES.get(factory.substring(factory.lastIndexOf('.') + 1))
                    : null;
            if (type != null) {
                LOG.warn(
                        "@EnableCaching uses a separate cache in each instance, so an eviction does not reach the"
                                + " other instances. {} To keep separate caches without this warning, set"
                                + " spring.cache.type={}.",
                        String.join(" ", obstacles()),
                        type);
            }
        }
    }

    /** Describes everything that keeps the starter from providing the cache manager, each with its remedy. */
    private List<String> obstacles() {
        ClassLoader loader = beans.getBeanClassLoader();
        List<String> obstacles = new ArrayList<>();
        if (!ClassUtils.isPresent("io.elastickv.spring.cache.ElastickvCacheManager", loader)) {
            obstacles.add("To share the caches, add the dependency io.elastickv:elastickv-spring-cache.");
        }
        Boolean enabled = environment.getProperty("elastickv.cache.enabled", Boolean.class);
        if (enabled == null) {
            ProviderChoice.ForCaches.otherChoice(environment, loader)
                    .ifPresent(choice -> obstacles.add("Elastickv does not provide the caches, because " + choice
                            + " indicates another cache provider. To share the caches, set"
                            + " elastickv.cache.enabled=true."));
        } else if (!enabled) {
            obstacles.add("The property elastickv.cache.enabled is false. To share the caches, set it to true.");
        }
        for (String type : JCACHE_CUSTOMIZERS) {
            if (ClassUtils.isPresent(type, loader)) {
                for (String name : beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false)) {
                    obstacles.add("Elastickv does not provide the caches, because the bean '" + name + "' is a "
                            + ClassUtils.getShortName(type) + ", which indicates a JCache provider. Spring Boot has"
                            + " not selected a JCache provider, so the bean has no effect. To share the caches,"
                            + " remove the bean.");
                }
            }
        }
        if (obstacles.isEmpty()) {
            obstacles.add("To see why ElastickvCacheAutoConfiguration did not provide the caches, start the"
                    + " application with --debug.");
        }
        return obstacles;
    }
}
