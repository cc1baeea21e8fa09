package io.elastickv.micrometer;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.AsyncKeyRange;
import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.AsyncSlotView;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Functions;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapIndex;
import io.elastickv.api.NearCache;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.SlotView;
import io.elastickv.api.Topic;
import io.elastickv.api.Transaction;
import io.elastickv.api.Watch;
import io.elastickv.api.internal.IndexLookup;
import io.elastickv.embedded.internal.shared.Wrapper;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the methods of an API interface, and records an {@link ObservedCall} for each method that sends requests.
 * Views that the methods return are wrapped too.
 *
 * @param prefix precedes the name of the method in the tag {@code operation}
 * @param map the name of the map to which the target belongs, or null if the target belongs to the store
 */
record ObservingProxy(
        Object target,
        ObservationRegistry registry,
        MapTags tags,
        String prefix,
        @Nullable String map) implements InvocationHandler {

    /** The API interfaces whose calls are observed. Each interface is mapped to the prefix of its operation names. */
    private static final Map<Class<?>, String> VIEWS = Map.ofEntries(
            Map.entry(KeyValueStore.class, ""),
            Map.entry(AsyncKeyValueStore.class, ""),
            Map.entry(DistributedMap.class, ""),
            Map.entry(AsyncDistributedMap.class, ""),
            Map.entry(PartitionedMap.class, ""),
            Map.entry(ConcurrentMap.class, "asMap."),
            Map.entry(SlotView.class, "slot."),
            Map.entry(AsyncSlotView.class, "slot."),
            Map.entry(KeyRange.class, "range."),
            Map.entry(AsyncKeyRange.class, "range."),
            Map.entry(MapIndex.class, "index."),
            Map.entry(MapIndex.Async.class, "index."),
            Map.entry(DistributedSet.class, "set."),
            Map.entry(DistributedSet.Async.class, "set."),
            Map.entry(DistributedSortedSet.class, "sortedSet."),
            Map.entry(DistributedSortedSet.Async.class, "sortedSet."),
            Map.entry(DistributedQueue.class, "queue."),
            Map.entry(Topic.class, "topic."),
            Map.entry(DistributedCounter.class, "counter."),
            Map.entry(DistributedCounter.Async.class, "counter."),
            Map.entry(Functions.class, "function."));

    /**
     * The return types of lazy methods. A method that returns one of these types sends no request itself. The requests
     * are sent later, when the caller uses the returned object.
     */
    private static final Set<Class<?>> LAZY_RESULTS = Set.of(
            Iterable.class,
            Iterator.class,
            Spliterator.class,
            Stream.class,
            Set.class,
            Collection.class,
            Watch.class,
            NearCache.class);

    private static final Set<String> LOCAL_METHODS = Set.of(
            "name", "storeKey", "lockFor", "markOptional", "register", "registerTransaction", "listen", "subscribe");

    /** Returns an observed view of a node or store, or the argument if it already reports to the registry. */
    static <T> T observe(Class<T> type, T target, ObservationRegistry registry) {
        // A registry that forwards to another registry has the same configuration.
        boolean isObserved = Proxy.isProxyClass(target.getClass())
                && Proxy.getInvocationHandler(target) instanceof ObservingProxy handler
                && handler.registry.observationConfig().equals(registry.observationConfig());
        return isObserved ? target : create(type, new ObservingProxy(target, registry, new MapTags(), "", null));
    }

    private static <T> T create(Class<T> type, ObservingProxy handler) {
        Class<?>[] interfaces = handler.target instanceof IndexLookup
                ? new Class<?>[] {type, Wrapper.class, IndexLookup.class}
                : new Class<?>[] {type, Wrapper.class};
        return type.cast(Proxy.newProxyInstance(Wrapper.class.getClassLoader(), interfaces, handler));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        Class<?> declaring = method.getDeclaringClass();
        Class<?> returned = method.getReturnType();
        if (declaring == Wrapper.class) {
            return target;
        }
        if (declaring == Object.class) {
            boolean comparesIdentity = method.getName().equals("equals") && !(proxy instanceof Map);
            return comparesIdentity ? proxy == arguments[0] : forward(target, method, arguments);
        }
        String viewPrefix = VIEWS.get(returned);
        if (viewPrefix != null) {
            Object view = forward(target, method, arguments);
            String name = view instanceof DistributedMap<?, ?> named ? named.name() : map;
            return create(returned, new ObservingProxy(view, registry, tags, viewPrefix, name));
        }
        if (returned == Iterable.class && declaring == KeyValueStore.class) {
            // Run the default keys() method on the proxy, so that the scan of each page is observed.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (proxy instanceof ElastickvNode
                || declaring == Iterable.class
                || LAZY_RESULTS.contains(returned)
                || LOCAL_METHODS.contains(method.getName())) {
            return forward(target, method, arguments);
        }
        return observeCall(method, arguments);
    }

    private @Nullable Object observeCall(Method method, Object[] arguments) throws Throwable {
        ObservedCall call = new ObservedCall(registry, tags, prefix + method.getName());
        Object result;
        try {
            if (map != null) {
                call.usesMap(map);
            } else {
                call.usesStore();
                findMaps(call, method, arguments);
            }
            result = forward(target, method, arguments);
        } catch (Throwable e) {
            call.end(e);
            throw e;
        }
        if (method.getReturnType() == CompletableFuture.class) {
            CompletableFuture<?> observed = call.endWith((CompletableFuture<?>) result);
            // The caller needs a queue's original future, because cancelling that future ends a wait for messages.
            // Likewise, only the original future knows whether the caller has received an ephemeral entry.
            return target instanceof DistributedQueue<?> || method.getName().equals("putEphemeral") ? result : observed;
        }
        call.end(null);
        return result;
    }

    /**
     * Tells {@code call} which maps an operation on the store uses. If the operation is a transaction, this method
     * replaces the transaction's body in {@code arguments} with a wrapper that reports the maps.
     */
    private void findMaps(ObservedCall call, Method method, Object[] arguments) {
        int count = method.getParameterCount();
        if (count == 0) {
            return;
        }
        // The keys are normally the first argument. In a call of a function, the function's name comes first and the
        // keys come second.
        call.usesMapsOf(arguments[target instanceof Functions && count > 1 ? 1 : 0]);
        if (method.getName().equals("transact") && arguments[count - 1] instanceof Function<?, ?> function) {
            @SuppressWarnings("unchecked")
            Function<Transaction, ?> body = (Function<Transaction, ?>) function;
            arguments[count - 1] = body.compose((Transaction transaction) -> reportingMaps(transaction, call));
        }
    }

    private static Transaction reportingMaps(Transaction transaction, ObservedCall call) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            if (arguments != null) {
                call.usesMapsOf(arguments[0]);
            }
            return forward(transaction, method, arguments);
        };
        return (Transaction)
                Proxy.newProxyInstance(Transaction.class.getClassLoader(), new Class<?>[] {Transaction.class}, handler);
    }

    private static Object forward(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
