package io.elastickv.micrometer;

import io.elastickv.api.AsyncKeyRange;
import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.AsyncSlotView;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.SlotView;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Iterator;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a store so that each operation is recorded as a Micrometer observation. The handlers of the observation
 * registry can turn the observations into timers or tracing spans.
 *
 * <pre>{@code
 * ObservationRegistry registry = ObservationRegistry.create();
 * KeyValueStore store = ObservedStores.observe(node.store(), registry);
 * store.put(Bytes.utf8("hello"), Bytes.utf8("world"));
 * }</pre>
 *
 * <p>The observations are named {@code elastickv.calls}. The tag {@code operation} contains the method name, and the
 * tag {@code outcome} is {@code ok}, {@code not_applied} or {@code unknown}. Keys and values are not recorded.
 */
public final class ObservedStores {

    private static final Set<Class<?>> STORES = Set.of(KeyValueStore.class, AsyncKeyValueStore.class);
    private static final Set<Class<?>> SLOTS = Set.of(SlotView.class, AsyncSlotView.class);
    private static final Set<Class<?>> RANGES = Set.of(KeyRange.class, AsyncKeyRange.class);

    private ObservedStores() {}

    /**
     * Returns a view of a store that records an observation for each operation. Views obtained from the result, such as
     * {@link KeyValueStore#async()}, also record observations.
     *
     * @param store the store to observe
     * @param registry the registry that receives the observations
     * @return the observed view
     */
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
            if (STORES.contains(returned) || SLOTS.contains(returned) || RANGES.contains(returned)) {
                return proxy(returned, call(method, arguments), registry);
            }
            if (returned == Iterable.class) {
                // Run the default keys() method on the proxy, so that the scan of each page is observed.
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            if (returned == Iterator.class
                    || returned == Stream.class
                    || method.getDeclaringClass() == Iterable.class) {
                // The iteration over a range reads its pages later, at a pace that the caller determines.
                return call(method, arguments);
            }
            return observe(method, arguments);
        }

        private @Nullable Object observe(Method method, Object[] arguments) throws Throwable {
            Class<?> view = method.getDeclaringClass();
            String operation =
                    (SLOTS.contains(view) ? "slot." : RANGES.contains(view) ? "range." : "") + method.getName();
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
     * Returns a future that gets the result or exception of {@code call}, but only after the observation has been
     * stopped. Stages that the caller attaches to the future therefore do not count toward the observed time.
     *
     * <p>This method completes a new future instead of returning the result of {@code call.whenComplete}, which would
     * wrap the exception in a {@link CompletionException}.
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
