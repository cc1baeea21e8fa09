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
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * Starts a node with the context, without waiting for its cluster. It is closed after the web server has finished its
 * requests, and after the beans that use it.
 */
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@ConditionalOnProperty(name = "elastickv.enabled", matchIfMissing = true)
@EnableConfigurationProperties(ElastickvProperties.class)
@Import({Boot3Health.class, Boot4Health.class, ElastickvEndpoint.class})
public final class ElastickvAutoConfiguration {

    /** Never lazy: the other nodes need this one, whether or not the application has called it yet. */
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
