package io.elastickv.spring.test;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.junit.TestCluster;
import io.elastickv.spring.ElastickvCustomizer;
import io.elastickv.spring.MapProperties;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.unit.DataSize;

/**
 * Adds a {@link TestCluster} to an application context, and replaces the application's node with the cluster's node 0.
 * This class is a record because Spring reuses a cached context only for tests whose customizers are equal.
 *
 * @param names the names of the nodes
 */
record TestClusterCustomizer(List<String> names) implements ContextCustomizer {

    static final String CLUSTER_BEAN = "elastickvTestCluster";

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        // Set the node's name and ports to constant test values. The production values may be placeholders that a test
        // cannot resolve. The test cluster does not need the production values, but the Spring Boot starter would still
        // try to bind those properties.
        Map<String, Object> properties =
                Map.of("elastickv.name", names.get(0), "elastickv.port", 0, "elastickv.bind-port", 0);
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(CLUSTER_BEAN, properties));
        // The post-processor runs after all configuration classes have registered their beans.
        context.addBeanFactoryPostProcessor(beans -> replaceNode(beans, context));
    }

    private void replaceNode(ConfigurableListableBeanFactory beans, ConfigurableApplicationContext context) {
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        String[] declared = beans.getBeanNamesForType(ElastickvNode.class, true, false);
        if (declared.length > 1) {
            throw new IllegalStateException("@ElastickvTest replaces one ElastickvNode bean, but the application has "
                    + List.of(declared) + ". Define the beans for the test with TestCluster instead.");
        }
        String nodeBean = declared.length == 0 ? "elastickvNode" : declared[0];
        if (registry.containsBeanDefinition(nodeBean)) {
            registry.removeBeanDefinition(nodeBean);
        }
        RootBeanDefinition cluster = new RootBeanDefinition(TestCluster.class, () -> start(context));
        RootBeanDefinition node = new RootBeanDefinition(
                ElastickvNode.class,
                () -> beans.getBean(CLUSTER_BEAN, TestCluster.class).node(0));
        node.setDependsOn(CLUSTER_BEAN);
        node.setDestroyMethodName(""); // The cluster closes its nodes.
        node.setLazyInit(false);
        registry.registerBeanDefinition(CLUSTER_BEAN, cluster);
        registry.registerBeanDefinition(nodeBean, node);
    }

    private TestCluster start(ConfigurableApplicationContext context) {
        Binder properties = Binder.get(context.getEnvironment());
        TestCluster.Builder cluster = TestCluster.builder()
                .names(names.toArray(String[]::new))
                .keepRunning(0)
                .customize(node -> tune(node, properties))
                .customize(node -> MapProperties.configure(node, context.getEnvironment()));
        context.getBeanProvider(ElastickvCustomizer.class)
                .orderedStream()
                .forEach(customizer -> cluster.customize(customizer::customize));
        return cluster.start();
    }

    /**
     * Applies the properties that affect how a node behaves. Properties that describe where the node runs are skipped.
     */
    private static void tune(Elastickv node, Binder properties) {
        properties.bind("elastickv.shards", Integer.class).ifBound(node::shards);
        properties.bind("elastickv.replication-factor", Integer.class).ifBound(node::replicationFactor);
        properties.bind("elastickv.durability", Durability.class).ifBound(node::durability);
        properties.bind("elastickv.storage", StorageEngine.class).ifBound(node::storage);
        properties
                .bind("elastickv.memory-limit", DataSize.class)
                .map(DataSize::toBytes)
                .ifBound(node::memoryLimit);
        properties.bind("elastickv.request-timeout", Duration.class).ifBound(node::requestTimeout);
        properties.bind("elastickv.election-timeout", Duration.class).ifBound(node::electionTimeout);
        if (properties.bind("elastickv.fail-fast", Boolean.class).orElse(false)) {
            node.failFast();
        }
        if (properties.bind("elastickv.lease-reads", Boolean.class).orElse(false)) {
            node.leaseReads();
        }
        properties.bind("elastickv.replace-dead-nodes-after", Duration.class).ifBound(node::replaceDeadNodesAfter);
        properties.bind("elastickv.watch-history-max-age", Duration.class).ifBound(node::watchHistoryMaxAge);
    }
}
