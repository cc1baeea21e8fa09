package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.micrometer.ObservedStores;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Makes calls to the node produce Micrometer observations if {@code elastickv.observe-calls} is set. To do so, this
 * class replaces each node bean with an observing proxy. Maps, caches and sessions are built from the node bean, so
 * their calls are observed too.
 *
 * <p>A node bean is not replaced if its class is the application's own implementation of {@link ElastickvNode}. The
 * proxy would not be an instance of that class, so other beans could no longer inject the node by that class.
 */
record CallObservation(Environment environment, ObjectProvider<ObservationRegistry> registries)
        implements BeanPostProcessor {

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof ElastickvNode node
                        && isBuiltIn(bean.getClass())
                        && environment.getProperty("elastickv.observe-calls", Boolean.class, false)
                ? ObservedStores.observeNode(node, new LazyRegistry(SingletonSupplier.of(this::registry)))
                : bean;
    }

    private static boolean isBuiltIn(Class<?> type) {
        return type.getName().startsWith("io.elastickv.") && type.getName().contains(".internal.");
    }

    private ObservationRegistry registry() {
        return registries.getIfAvailable(() -> ObservationRegistry.NOOP);
    }

    /**
     * Looks up the observation registry only when the registry is first used. An earlier lookup could cause a cycle,
     * because the beans that configure the registry may depend on the node.
     */
    private record LazyRegistry(Supplier<ObservationRegistry> registry) implements ObservationRegistry {
        @Override
        public @Nullable Observation getCurrentObservation() {
            return registry.get().getCurrentObservation();
        }

        @Override
        public Observation.@Nullable Scope getCurrentObservationScope() {
            return registry.get().getCurrentObservationScope();
        }

        @Override
        public void setCurrentObservationScope(Observation.@Nullable Scope scope) {
            registry.get().setCurrentObservationScope(scope);
        }

        @Override
        public ObservationConfig observationConfig() {
            return registry.get().observationConfig();
        }

        @Override
        public boolean isNoop() {
            return registry.get().isNoop();
        }
    }
}
