package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.jcache.ElastickvCachingProvider;
import java.util.Optional;
import javax.cache.CacheManager;
import javax.cache.Caching;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** Gives the context's node to the JCache provider, and provides a JCache manager if Spring Boot has created none. */
@AutoConfiguration(
        after = ElastickvAutoConfiguration.class,
        afterName = {BootClasses.CACHE_3, BootClasses.CACHE_4})
@ConditionalOnClass({Caching.class, ElastickvCachingProvider.class})
@ConditionalOnBean(ElastickvProperties.class)
final class ElastickvJCacheAutoConfiguration {

    @Bean
    static NodeOffer elastickvJCacheNode() {
        return new NodeOffer();
    }

    /**
     * Creates the JCache manager. The bean is lazy, so that the application has time to choose the manager's node with
     * {@link ElastickvCachingProvider#useNode}.
     */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @Conditional(ProviderChoice.ForJCache.class)
    CacheManager elastickvJCacheManager(ApplicationContext context) {
        ClassLoader loader = context.getClassLoader();
        return Caching.getCachingProvider(ElastickvCachingProvider.class.getName(), loader)
                .getCacheManager(null, loader);
    }

    /**
     * Makes the node available to the JCache provider before any bean is created. Spring Boot and Hibernate ask the
     * provider for a cache manager without declaring a dependency on the node bean. The node may therefore not exist
     * yet, and the provider fetches the node bean on demand.
     */
    static final class NodeOffer implements BeanFactoryPostProcessor, DisposableBean {
        private @Nullable AutoCloseable offer;

        /** The node that a manager has taken. A background thread must not ask the bean factory during the start. */
        private volatile @Nullable ElastickvNode taken;

        @Override
        public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
            offer = ElastickvCachingProvider.offerNode(
                    () -> {
                        ElastickvNode node = beans.getBean(ElastickvNode.class);
                        taken = node;
                        return node;
                    },
                    () -> beans.getBean(ElastickvProperties.class)
                            .jcache()
                            .forProvider(
                                    beans.getBean(
                                            ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class),
                                    () -> Optional.ofNullable(taken)));
        }

        @Override
        public void destroy() throws Exception {
            if (offer != null) {
                offer.close();
            }
        }
    }
}
