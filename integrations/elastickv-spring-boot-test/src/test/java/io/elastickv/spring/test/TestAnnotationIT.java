package io.elastickv.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.junit.TestCluster;
import io.elastickv.spring.ElastickvCustomizer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContextManager;

/** Drives Spring's test framework directly, to observe several contexts and their removal from the cache. */
final class TestAnnotationIT {

    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    static Path production;

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {
        @Bean
        ElastickvCustomizer productionDiscovery() {
            return builder -> builder.discovery(List::of).replicationFactor(5);
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class ApplicationWithOwnNode {
        @Bean
        ElastickvNode ownNode() {
            throw new AssertionError("The production node must not start.");
        }
    }

    @SpringBootTest(
            classes = Application.class,
            properties = {
                "elastickv.name=production",
                "elastickv.port=${PRODUCTION_PORT}",
                "elastickv.seeds=${PRODUCTION_SEEDS}",
                "elastickv.shards=2",
                "elastickv.request-timeout=60s"
            })
    @ElastickvTest
    static class OneNode {
        @DynamicPropertySource
        static void productionDirectory(DynamicPropertyRegistry properties) {
            properties.add("elastickv.data-directory", production::toString);
        }
    }

    static class SameSettings extends OneNode {}

    @ElastickvTest(nodes = 3)
    static class ThreeNodes extends OneNode {}

    @SpringBootTest(classes = ApplicationWithOwnNode.class)
    @ElastickvTest(names = "a")
    static class OwnNode {}

    @ElastickvTest(nodes = 3, names = "a")
    static class Contradictory extends OneNode {}

    private static ApplicationContext contextOf(Class<?> test) {
        return new TestContextManager(test).getTestContext().getApplicationContext();
    }

    private static void evict(Class<?> test) {
        new TestContextManager(test).getTestContext().markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
    }

    @Test
    void cachedContextsHaveSeparateClustersThatAreRecoveredAndDeleted() throws Exception {
        ApplicationContext one = contextOf(OneNode.class);
        assertThat(contextOf(SameSettings.class)).isSameAs(one);
        one.getBean(KeyValueStore.class).put(KEY, KEY);
        Path directory = one.getBean(TestCluster.class).dataDirectory(0);

        ApplicationContext three = contextOf(ThreeNodes.class);
        TestCluster cluster = three.getBean(TestCluster.class);
        assertThat(three.getBean(ElastickvNode.class)).isSameAs(cluster.node(0));
        assertThat(three.getBean(KeyValueStore.class).get(KEY)).isEmpty();
        assertThat(cluster.node(2).cluster().shards()).hasSize(2);
        assertThat(cluster.node(2).cluster().replicationFactor()).isEqualTo(5);
        assertThat(production).isEmptyDirectory();

        assertThatIllegalArgumentException().isThrownBy(() -> cluster.stop(0)).withMessageContaining("cutOff(0)");
        cluster.stop(1);
        cluster.cutOff(0);
        new TestContextManager(ThreeNodes.class)
                .afterTestMethod(new ThreeNodes(), Object.class.getMethod("toString"), null);
        cluster.node(0).store().put(KEY, KEY);
        assertThat(cluster.node(1).store().get(KEY)).isPresent();

        evict(OneNode.class);
        evict(ThreeNodes.class);
        assertThat(directory).doesNotExist();
        assertThat(cluster.dataDirectory(2)).doesNotExist();
    }

    @Test
    void theApplicationsOwnNodeBeanIsReplaced() {
        assertThat(contextOf(OwnNode.class)
                        .getBean("ownNode", ElastickvNode.class)
                        .name())
                .isEqualTo("a");
        evict(OwnNode.class);
    }

    @Test
    void contradictoryAttributesAreRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> contextOf(Contradictory.class))
                .withMessageContaining("nodes = 3 and names = [a]");
    }
}
