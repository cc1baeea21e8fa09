package io.elastickv.micrometer;

import io.elastickv.api.AsyncDistributedMap;
import io.elastickv.api.AsyncKeyRange;
import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.AsyncSlotView;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.DistributedLatch;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.FencedLock;
import io.elastickv.api.FencedReadWriteLock;
import io.elastickv.api.Functions;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapIndex;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Members;
import io.elastickv.api.NearCache;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.SlotView;
import io.elastickv.api.Topic;
import io.elastickv.api.Transaction;
import io.elastickv.api.Watch;
import io.elastickv.api.internal.CallSpans;
import io.elastickv.api.internal.IndexLookup;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.PageReads;
import io.elastickv.embedded.internal.shared.Wrapper;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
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
            Map.entry(Coordination.class, "coordination."),
            Map.entry(FencedLock.class, "lock."),
            Map.entry(DistributedSemaphore.class, "semaphore."),
            Map.entry(DistributedLatch.class, "latch."),
            Map.entry(Members.class, "member."),
            Map.entry(MemberCall.class, "member."),
            Map.entry(Functions.class, "function."));

    /** The types of a map's views that send requests only when the caller uses them. */
    private static final Set<Class<?>> COLLECTIONS = Set.of(Iterable.class, Set.class, Collection.class);

    /** The methods of an {@link Iterable} that create an iterator. */
    private static final Set<String> ITERATIONS =
            Set.of("iterator", "spliterator", "stream", "parallelStream", "forEach");

    /** The return types of methods that only start or prepare work in the background. */
    private static final Set<Class<?>> BACKGROUND = Set.of(Watch.class, NearCache.class, Election.class);

    private static final Set<String> LOCAL_METHODS = Set.of(
            "name",
            "storeKey",
            "markOptional",
            "drop",
            "register",
            "registerTransaction",
            "subscribe",
            "observe",
            "fence",
            "isHeldByCurrentThread",
            "newCondition");

    private record Sides(FencedLock readLock, FencedLock writeLock) implements FencedReadWriteLock {}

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
                : type == ElastickvNode.class
                        ? new Class<?>[] {type, Wrapper.class, CallSpans.Provider.class, FailFast.class}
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
        if (declaring == CallSpans.Provider.class) {
            return new AdapterSpans(registry, tags, (String) arguments[0], (String) arguments[1]);
        }
        if (declaring == FailFast.class) {
            return view(ElastickvNode.class, FailFast.viewOf((ElastickvNode) target), prefix);
        }
        if (declaring == Object.class) {
            return method.getName().equals("equals")
                    ? isEqual(proxy, arguments[0])
                    : forward(target, method, arguments);
        }
        if (returned == FencedReadWriteLock.class) {
            FencedReadWriteLock both = (FencedReadWriteLock) forward(target, method, arguments);
            return new Sides(
                    view(FencedLock.class, both.readLock(), "lock."),
                    view(FencedLock.class, both.writeLock(), "lock."));
        }
        String viewPrefix = VIEWS.get(returned);
        if (viewPrefix != null) {
            return view(returned, forward(target, method, arguments), viewPrefix);
        }
        if (returned == Iterable.class && declaring == KeyValueStore.class) {
            // Run the default keys() method on the proxy, so that the scan of each page is observed.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (proxy instanceof ElastickvNode
                || proxy instanceof Members
                || BACKGROUND.contains(returned)
                || LOCAL_METHODS.contains(method.getName())) {
            return forward(target, method, arguments);
        }
        if (COLLECTIONS.contains(returned)) {
            return view(returned, forward(target, method, arguments), prefix + method.getName() + ".");
        }
        if (proxy instanceof Iterable && ITERATIONS.contains(method.getName())) {
            PageReads.offer(new ObservedPages(registry, tags, prefix + "scan", map));
            try {
                return forward(target, method, arguments);
            } finally {
                PageReads.withdraw();
            }
        }
        if (method.getName().equals("handleAsync")) {
            arguments[0] = arguments[0] instanceof Function<?, ?> handler ? observeAsyncHandler(handler) : null;
            return forward(target, method, arguments);
        }
        if (method.getName().equals("listen") || method.getName().equals("handle")) {
            arguments[arguments.length - 1] = observeHandler(arguments[arguments.length - 1]);
            return forward(target, method, arguments);
        }
        return observeCall(method, arguments);
    }

    private <T> T view(Class<T> type, Object view, String viewPrefix) {
        String name = view instanceof DistributedMap<?, ?> named ? named.name() : map;
        return create(type, new ObservingProxy(view, registry, tags, viewPrefix, name));
    }

    @SuppressWarnings("ReferenceEquality") // Most views are equal only to themselves.
    private boolean isEqual(Object proxy, Object other) {
        boolean asksTarget = proxy instanceof Map || proxy instanceof Set || coordinates();
        return proxy == other || (asksTarget && target.equals(Wrapper.unwrap(other)));
    }

    private boolean coordinates() {
        return target instanceof FencedLock
                || target instanceof DistributedSemaphore
                || target instanceof DistributedLatch
                || target instanceof Coordination;
    }

    private Object observeHandler(Object handler) {
        if (target instanceof MemberCall && handler instanceof Function<?, ?> function) {
            return observeMemberHandler(function);
        }
        return target instanceof DistributedQueue && handler instanceof Consumer<?> consumer
                ? observeQueueHandler(consumer)
                : handler;
    }

    private <A, R> Function<A, R> observeMemberHandler(Function<A, R> handler) {
        return argument ->
                new ObservedCall(registry, tags, "member.handle").handle(Kind.SERVER, () -> handler.apply(argument));
    }

    private <A> Function<A, CompletionStage<?>> observeAsyncHandler(Function<A, ?> handler) {
        return argument -> {
            ObservedCall call = new ObservedCall(registry, tags, "member.handle");
            CompletionStage<?> stage = call.startHandler(Kind.SERVER, () ->
                    (CompletionStage<?>) Objects.requireNonNull(handler.apply(argument), "the future is null"));
            return stage.whenComplete((result, failure) -> call.end(failure));
        };
    }

    private <M> Consumer<M> observeQueueHandler(Consumer<M> handler) {
        return message -> new ObservedCall(registry, tags, "queue.handle").handle(Kind.CONSUMER, () -> {
            handler.accept(message);
            return true;
        });
    }

    private @Nullable Object observeCall(Method method, Object[] arguments) throws Throwable {
        ObservedCall call = new ObservedCall(registry, tags, prefix + method.getName());
        try {
            start(call, method, arguments);
        } catch (Throwable e) {
            call.end(e);
            throw e;
        }
        continueInFunctions(call.caller, method, arguments);
        Object result = call.invoke(() -> forward(target, method, arguments));
        if (method.getReturnType() == CompletableFuture.class) {
            boolean handsOver = target instanceof DistributedQueue
                    || coordinates()
                    || method.getName().equals("putEphemeral");
            return CallFuture.of(call.caller, (CompletableFuture<?>) result, handsOver, call::end);
        }
        if (target instanceof MemberCall && result instanceof Map<?, ?> futures) {
            return call.endWithAll(futures);
        }
        call.end(null);
        return result;
    }

    /** Waits, scans and messages have their own timers, because they would distort the latency of the store's calls. */
    private void start(ObservedCall call, Method method, Object[] arguments) {
        if (coordinates()) {
            call.start(ObservedCall.COORDINATION, null);
        } else if (target instanceof MemberCall) {
            call.sends(Kind.CLIENT);
            call.start(ObservedCall.MESSAGES, null);
        } else if (target instanceof Collection) {
            call.scans(map);
        } else if (map != null) {
            call.usesMap(map);
        } else {
            if (method.getName().startsWith("enqueue")) {
                call.sends(Kind.PRODUCER);
            }
            call.usesStore();
            findMaps(call, method, arguments);
        }
    }

    /** Continues the trace in the body of a transaction or computation, which may run on another thread. */
    private static void continueInFunctions(TracePosition caller, Method method, Object[] arguments) {
        int last = method.getParameterCount() - 1;
        if (last < 0 || caller.observation() == null) {
            return;
        }
        if (arguments[last] instanceof Function<?, ?> body && method.getParameterTypes()[last] == Function.class) {
            arguments[last] = caller.function(body);
        } else if (arguments[last] instanceof BiFunction<?, ?, ?> body
                && method.getParameterTypes()[last] == BiFunction.class) {
            arguments[last] = caller.biFunction(body);
        }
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

    @SuppressWarnings("ReferenceEquality")
    private Transaction reportingMaps(Transaction transaction, ObservedCall call) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            if (method.getName().equals("enqueue")) {
                ObservedCall enqueue = new ObservedCall(call.inside(false), tags, "transaction.enqueue");
                enqueue.sends(Kind.PRODUCER);
                enqueue.start(ObservedCall.MESSAGES, null);
                Object result = enqueue.invoke(() -> forward(transaction, method, arguments));
                enqueue.end(null);
                return result;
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
