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
 * Replaces each node bean with an observed view if {@code elastickv.observe-calls} is set. Maps, caches and sessions
 * are built from the node bean, so their calls are observed too. A node class of the application is not replaced,
 * because other beans may inject it by its class.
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

    /** Fetches the registry at its first use, because the beans that configure the registry may depend on the node. */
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
