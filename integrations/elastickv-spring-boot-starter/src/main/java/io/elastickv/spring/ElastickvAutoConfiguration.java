package io.elastickv.spring;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.micrometer.ElastickvMetrics;
import io.elastickv.micrometer.ObservedStores;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;

/**
 * Starts a node together with the application context, and provides the {@link ElastickvNode}, {@link KeyValueStore}
 * and {@link AsyncKeyValueStore} beans. Spring Boot applies this configuration automatically. Without any property, a
 * single development node starts. Each member of a cluster needs these properties:
 *
 * <pre>
 * elastickv.name=n1
 * elastickv.data-directory=data/n1
 * elastickv.host=10.0.0.1
 * elastickv.seeds=10.0.0.1:7801,10.0.0.2:7801,10.0.0.3:7801
 * </pre>
 *
 * <p>Instances without a lasting name or volume need these properties instead:
 *
 * <pre>
 * elastickv.disposable=true
 * elastickv.meeting-place=jdbc
 * elastickv.generate-shared-secret=true
 * elastickv.wait-for-meeting-place=always
 * elastickv.backup.retention=1d
 * </pre>
 *
 * <p>The application's startup waits for the cluster only if the node is disposable or {@code elastickv.await-cluster}
 * is set. At shutdown, a disposable node begins to make its data safe at once. The web server then completes its
 * requests, and the beans that depend on the node are destroyed. The node closes after both, and before the
 * {@code DataSource} of its meeting place.
 */
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@ConditionalOnProperty(name = "elastickv.enabled", matchIfMissing = true)
@EnableConfigurationProperties(ElastickvProperties.class)
@Import({Boot3Health.class, Boot4Health.class, ElastickvEndpoint.class, ElastickvStatusEndpoint.class})
public final class ElastickvAutoConfiguration {

    /** Creates the configuration. Spring calls this constructor. */
    public ElastickvAutoConfiguration() {}

    /** The method is static because Spring needs this bean before it binds any properties. */
    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor elastickvServiceLinkFilter(ConfigurableEnvironment environment) {
        return handler -> new ServiceLinkFilter(handler, environment);
    }

    @Bean
    static CallObservation elastickvCallObservation(
            Environment environment, ObjectProvider<ObservationRegistry> registries) {
        return new CallObservation(environment, registries);
    }

    @Bean(MeetingPlaces.BEAN_NAME)
    MeetingPlaces elastickvMeetingPlaces(ConfigurableListableBeanFactory beans) {
        return new MeetingPlaces(beans);
    }

    @Bean
    @ConditionalOnMissingBean(ElastickvNode.class)
    NodeLauncher elastickvNodeLauncher(
            ElastickvProperties properties,
            Environment environment,
            ObjectProvider<ElastickvCustomizer> customizers,
            MeetingPlaces meetingPlaces) {
        return new NodeLauncher(
                properties, environment, customizers.orderedStream().toList(), meetingPlaces);
    }

    /**
     * Starts the node. The bean is never lazy, because the other nodes of the cluster need this node even before the
     * application uses it. Spring does not close the bean itself, because another application context may share the
     * node. The {@code NodeLauncher} closes the node instead.
     */
    @Bean(destroyMethod = "")
    @Lazy(false)
    @ConditionalOnMissingBean
    ElastickvNode elastickvNode(NodeLauncher launcher) {
        try {
            return launcher.launch();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("check " + launcher.sourcesOfSettings() + ": " + e.getMessage(), e);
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
                    "elastickv.observe-calls needs an ObservationRegistry bean, but the application has none. Declare"
                            + " the bean, or let spring-boot-starter-actuator provide it through"
                            + " ObservationAutoConfiguration.");
        }
        // This call has no effect if the node is already observed.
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
    @Lazy(false)
    LocalCacheWarning elastickvLocalCacheWarning(ConfigurableListableBeanFactory beans, Environment environment) {
        return new LocalCacheWarning(beans, environment);
    }

    @Bean
    @Lazy(false)
    StopListener elastickvStopListener(ConfigurableApplicationContext context) {
        return new StopListener(context);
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
