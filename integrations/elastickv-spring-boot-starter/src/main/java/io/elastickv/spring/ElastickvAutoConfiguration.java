package io.elastickv.spring;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.Elastickv;
import io.elastickv.micrometer.ElastickvMetrics;
import io.elastickv.micrometer.ObservedStores;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Starts a node together with the application context, and provides the {@link ElastickvNode}, {@link KeyValueStore}
 * and {@link AsyncKeyValueStore} beans. Spring Boot applies this configuration automatically. Two properties are
 * required:
 *
 * <pre>
 * elastickv.name=n1
 * elastickv.data-directory=data/n1
 * </pre>
 *
 * <p>Startup does not wait for the cluster to form. At shutdown, the node closes after the web server has completed its
 * requests and after the beans that depend on the node are destroyed.
 */
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@ConditionalOnProperty(name = "elastickv.enabled", matchIfMissing = true)
@EnableConfigurationProperties(ElastickvProperties.class)
@Import({Boot3Health.class, Boot4Health.class, ElastickvEndpoint.class})
public final class ElastickvAutoConfiguration {

    /** The method is static because Spring needs this bean before it binds any properties. */
    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor elastickvServiceLinkFilter(ConfigurableEnvironment environment) {
        return handler -> new ServiceLinkFilter(handler, environment);
    }

    /**
     * Starts the node. The bean is never lazy, because other nodes need this node even if the application has not used
     * it yet.
     */
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    ElastickvNode elastickvNode(ElastickvProperties properties, ObjectProvider<ElastickvCustomizer> customizers) {
        try {
            Elastickv builder = properties.toBuilder();
            customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
            return builder.start();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("check the properties elastickv.*: " + e.getMessage(), e);
        }
    }

    @Bean
    @ConditionalOnMissingBean
    KeyValueStore elastickvStore(
            ElastickvNode node, ElastickvProperties properties, ObjectProvider<ObservationRegistry> registries) {
        if (!properties.observeCalls()) {
            return node.store();
        }
        ObservationRegistry registry = registries.getIfAvailable();
        if (registry == null) {
            throw new IllegalStateException(
                    "elastickv.observe-calls needs an ObservationRegistry: add spring-boot-starter-actuator");
        }
        return ObservedStores.observe(node.store(), registry);
    }

    @Bean
    @ConditionalOnMissingBean
    AsyncKeyValueStore elastickvAsyncStore(KeyValueStore store) {
        return store.async();
    }

    @Bean
    @ConditionalOnMissingBean
    ElastickvMetrics elastickvMetrics(ElastickvNode node) {
        return new ElastickvMetrics(node);
    }

    @Bean
    NodeProbes elastickvProbes(ElastickvNode node) {
        return new NodeProbes(node);
    }

    @Bean
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    NodeAvailability applicationAvailability(NodeProbes probes) {
        return new NodeAvailability(probes);
    }
}
