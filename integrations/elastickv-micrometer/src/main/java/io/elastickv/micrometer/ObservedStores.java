package io.elastickv.micrometer;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.AsyncSlotView;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.SlotView;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Makes each call of a store an observation, of which the registry's handlers make timers or spans. It is named
 * {@code elastickv.calls}, with the tags {@code operation} (the method) and {@code outcome} ({@code ok},
 * {@code not_applied} or {@code unknown}). Keys and values are not recorded.
 */
public final class ObservedStores {

    private static final Set<Class<?>> STORES = Set.of(KeyValueStore.class, AsyncKeyValueStore.class);
    private static final Set<Class<?>> SLOTS = Set.of(SlotView.class, AsyncSlotView.class);

    private ObservedStores() {}

    /** The same store, observed; so are the views that it gives, such as {@link KeyValueStore#async()}. */
    public static KeyValueStore observe(KeyValueStore store, ObservationRegistry registry) {
        return proxy(
                KeyValueStore.class,
                Objects.requireNonNull(store, "store"),
                Objects.requireNonNull(registry, "registry"));
    }

    private static <T> T proxy(Class<T> type, Object target, ObservationRegistry registry) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new Observer(target, registry)));
    }

    private record Observer(Object target, ObservationRegistry registry) implements InvocationHandler {

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            Class<?> returned = method.getReturnType();
            if (method.getDeclaringClass() == Object.class) {
                return method.getName().equals("equals") ? proxy == arguments[0] : call(method, arguments);
            }
            if (STORES.contains(returned) || SLOTS.contains(returned)) {
                return proxy(returned, call(method, arguments), registry);
            }
            if (returned == Iterable.class) {
                // So that each page of keys() is a scan of the observed store.
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            return observe(method, arguments);
        }

        private @Nullable Object observe(Method method, Object[] arguments) throws Throwable {
            String operation = (SLOTS.contains(method.getDeclaringClass()) ? "slot." : "") + method.getName();
            Observation observation = Observation.createNotStarted("elastickv.calls", registry)
                    .contextualName("elastickv " + operation)
                    .lowCardinalityKeyValue("operation", operation)
                    .start();
            Object result;
            try {
                result = call(method, arguments);
            } catch (RuntimeException | Error e) {
                stop(observation, e);
                throw e;
            }
            if (result instanceof CompletableFuture<?> future) {
                return whenStopped(future, observation);
            }
            stop(observation, null);
            return result;
        }

        private Object call(Method method, Object[] arguments) throws Throwable {
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }

    /**
     * A future of its own: the caller's stages are not timed, and its exception is not wrapped as that of a dependent
     * stage would be.
     */
    private static <T> CompletableFuture<T> whenStopped(CompletableFuture<T> call, Observation observation) {
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<T> unused = call.whenComplete((value, failure) -> {
            try {
                stop(observation, failure);
            } finally {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(failure);
                }
            }
        });
        return result;
    }

    private static void stop(Observation observation, @Nullable Throwable failure) {
        String outcome = "ok";
        if (failure != null) {
            Throwable cause =
                    failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
            observation.error(cause);
            outcome = cause instanceof NotAppliedException ? "not_applied" : "unknown";
        }
        observation.lowCardinalityKeyValue("outcome", outcome).stop();
    }
}
