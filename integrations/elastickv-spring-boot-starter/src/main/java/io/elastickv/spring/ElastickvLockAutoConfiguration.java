package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.shedlock.ElastickvLockProvider;
import io.elastickv.spring.integration.ElastickvLockRegistry;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Provides locks to ShedLock and Spring Integration. This auto-configuration runs last. If another auto-configuration
 * has already defined a lock provider, this class therefore sees that provider and defines none.
 */
@AutoConfiguration(after = ElastickvAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnBean(ElastickvProperties.class)
final class ElastickvLockAutoConfiguration {

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({LockProvider.class, ElastickvLockProvider.class})
    @ConditionalOnProperty(name = "elastickv.shedlock.enabled", matchIfMissing = true)
    static class ShedLock {
        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        ElastickvLockProvider elastickvLockProvider(ElastickvNode node, ElastickvProperties properties) {
            return new ElastickvLockProvider(node, properties.shedlock().mapName());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({LockRegistry.class, ElastickvLockRegistry.class})
    @ConditionalOnProperty(name = "elastickv.lock-registry.enabled", matchIfMissing = true)
    static class SpringIntegration {
        @Bean
        @ConditionalOnMissingBean(LockRegistry.class)
        ElastickvLockRegistry elastickvLockRegistry(ElastickvNode node, ElastickvProperties properties) {
            return new ElastickvLockRegistry(
                    node.coordination(), properties.lockRegistry().name());
        }
    }
}
