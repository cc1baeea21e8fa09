package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeMetrics;
import io.elastickv.micrometer.ObservedStores;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests {@code elastickv.observe-calls} in applications that declare their own beans. */
class CallObservationIT {
    private static final Bytes KEY = Bytes.utf8("key");
    private static ElastickvNode node;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final ObservationRegistry registry = ObservationRegistry.create();

    record OwnNode(String name, KeyValueStore store, ClusterView cluster, Backups backups, NodeMetrics metrics)
            implements ElastickvNode {
        @Override
        public void awaitReady(Duration timeout) {}

        @Override
        public void close() {}
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private ApplicationContextRunner observed(ElastickvNode bean) {
        registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        return Applications.on(bean, new ApplicationContextRunner())
                .withBean(ObservationRegistry.class, () -> registry)
                .withPropertyValues(
                        "elastickv.observe-calls=true",
                        "elastickv.shedlock.enabled=false",
                        "elastickv.lock-registry.enabled=false");
    }

    @Test
    void aStoreThatTheApplicationObservesItselfIsCountedOnce() {
        observed(node)
                .run(context -> ObservedStores.observe(
                                context.getBean(ElastickvNode.class).store(), registry)
                        .get(KEY));
        assertThat(meters.get("elastickv.calls").timer().count()).isOne();
    }

    @Test
    void aNodeClassOfTheApplicationIsNotReplaced() {
        var own = new OwnNode("own", node.store(), node.cluster(), node.backups(), node.metrics());
        observed(own).run(context -> {
            assertThat(context.getBean(OwnNode.class)).isSameAs(own);
            context.getBean(KeyValueStore.class).get(KEY);
        });
        assertThat(meters.get("elastickv.calls").timer().count()).isOne();
    }

    @Test
    void countersAreObservedAndIdGeneratorsAreNot() {
        observed(node).run(context -> {
            ElastickvNode bean = context.getBean(ElastickvNode.class);
            assertThat(bean.counter("visits").incrementAndGet()).isOne();
            assertThat(bean.counter("visits").async().get().join()).isOne();
            assertThat(bean.idGenerator("orders").nextId()).isPositive();
            assertThat(bean.members().list()).containsExactly(node.members().local());
        });
        assertThat(meters.get("elastickv.calls").timers())
                .extracting(timer -> timer.getId().getTag("operation"))
                .containsExactlyInAnyOrder("counter.incrementAndGet", "counter.get");
    }
}
