package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.Functions;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.transaction.TransactionalMap;
import io.elastickv.embedded.internal.transaction.Transactions;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Implements {@link Functions} for a node: validates each call and starts a {@link RoutedCall}. Thread-safe. */
public final class NodeFunctions implements Functions {

    /**
     * The limit on the keys and the argument of an internal call, which keeps the request below the size of a message.
     */
    private static final long MAX_INTERNAL_REQUEST_BYTES = 24 << 20;

    private final Store store;
    private final FunctionRunner runner;
    private final RoutedCall.Context context;

    /**
     * Creates the functions of a node.
     *
     * @param threads runs the functions
     */
    public NodeFunctions(
            String self,
            Store store,
            Router router,
            Rpc peers,
            CallExecutor executor,
            Executor threads,
            TransactionalMap.Finder maps) {
        this.store = store;
        this.runner = new FunctionRunner(store, executor, threads, maps);
        CallChannels channels = new CallChannels(store.scheduler().randomId());
        this.context =
                new RoutedCall.Context(self, store.direct(), peers, new FunctionRoutes(router), runner, channels);
    }

    /** Returns the handler for the calls that other nodes send to this node. */
    public RpcHandler handler() {
        return (from, payload, responder) -> runner.serve(payload, responder);
    }

    @Override
    public void register(String name, KeyFunction function) {
        ApiMapping.checkName(name);
        runner.keyFunctions.put(name, function);
    }

    @Override
    public void registerTransaction(String name, TransactionFunction function) {
        ApiMapping.checkName(name);
        runner.transactionFunctions.put(name, function);
    }

    @Override
    public Bytes call(String name, Bytes key, Bytes argument) {
        return store.await(true, here -> start(here, newRequest(name, false, List.of(key), argument), true));
    }

    @Override
    public CompletableFuture<Bytes> callAsync(String name, Bytes key, Bytes argument) {
        return onCallbackThread(() -> start(store.direct(), newRequest(name, false, List.of(key), argument), false));
    }

    @Override
    public Bytes transact(String name, List<Bytes> keys, Bytes argument) {
        return store.await(true, here -> start(here, newRequest(name, true, List.copyOf(keys), argument), true));
    }

    @Override
    public CompletableFuture<Bytes> transactAsync(String name, List<Bytes> keys, Bytes argument) {
        return onCallbackThread(
                () -> start(store.direct(), newRequest(name, true, List.copyOf(keys), argument), false));
    }

    /** Implements {@link io.elastickv.embedded.internal.shared.NodeInternals#call}. */
    public CompletableFuture<Bytes> callInternal(String name, List<Bytes> keys, Bytes argument, Duration timeout) {
        return onCallbackThread(
                () -> start(store.direct().withTimeout(timeout), internalRequest(name, keys, argument), false));
    }

    /** Like {@link #callInternal}, but runs the function on this node. */
    public CompletableFuture<Bytes> callHere(String name, List<Bytes> keys, Bytes argument, Duration timeout) {
        return onCallbackThread(
                () -> startHere(store.withTimeout(timeout), internalRequest(name, keys, argument), false));
    }

    /** Like {@link #transact}, but runs the function on this node. */
    public Bytes transactHere(String name, List<Bytes> keys, Bytes argument) {
        return store.await(true, here -> startHere(here, newRequest(name, true, keys, argument), true));
    }

    private CompletableFuture<Bytes> startHere(Store caller, FunctionRequest request, boolean blocking) {
        RoutedCall call = new RoutedCall(context, request, caller.deadlineNanos(), blocking);
        call.runHere();
        return call.result;
    }

    private FunctionRequest internalRequest(String name, List<Bytes> keys, Bytes argument) {
        return newRequest(
                name, true, store.isActive(ClusterFeature.TRANSACTION_FUNCTIONS), List.copyOf(keys), argument);
    }

    /**
     * Calls a transaction function, and bypasses the check with which this node refuses asynchronous calls when it is
     * busy. This method is for built-in services, such as work queues, that already limit how many calls they have in
     * flight. The future completes on any thread, including an event loop.
     */
    public CompletableFuture<Bytes> callDirectly(String name, List<Bytes> keys, Bytes argument, Duration timeout) {
        return Futures.guarded(
                () -> start(store.direct().withTimeout(timeout), newRequest(name, true, keys, argument), true));
    }

    private CompletableFuture<Bytes> onCallbackThread(Supplier<CompletableFuture<Bytes>> call) {
        return Futures.guarded(call).whenCompleteAsync((answer, failure) -> {}, store::callback);
    }

    private static FunctionRequest newRequest(String name, boolean transactional, List<Bytes> keys, Bytes argument) {
        return newRequest(name, transactional, false, keys, argument);
    }

    private static FunctionRequest newRequest(
            String name, boolean transactional, boolean internal, List<Bytes> keys, Bytes argument) {
        ApiMapping.checkName(name);
        ApiMapping.checkValue(argument);
        if (keys.isEmpty()) {
            throw ApiMapping.invalid("function " + name + " was called without keys; pass at least one key");
        }
        Transactions.checkKeys(keys, internal);
        long bytes = argument.length() + keys.stream().mapToLong(Bytes::length).sum();
        if (bytes > (internal ? MAX_INTERNAL_REQUEST_BYTES : (long) Limits.MAX_VALUE_BYTES + Transaction.MAX_BYTES)) {
            throw ApiMapping.invalid("the keys and the argument of function " + name + " have " + bytes
                    + " bytes, which is too large; pass fewer keys or a smaller argument");
        }
        return new FunctionRequest(name, transactional, internal, keys, argument, 0, null);
    }

    private CompletableFuture<Bytes> start(Store caller, FunctionRequest request, boolean blocking) {
        Bytes firstKey = request.keys().get(0);
        long deadlineNanos = caller.deadlineNanos();
        // A read waits until the cluster has formed and the shard has a leader.
        return context.routes().leaderOf(KeySlot.of(firstKey)) != null
                ? route(request, deadlineNanos, blocking)
                : caller.async().metadata(firstKey).thenCompose(served -> route(request, deadlineNanos, blocking));
    }

    private CompletableFuture<Bytes> route(FunctionRequest request, long deadlineNanos, boolean blocking) {
        RoutedCall call = new RoutedCall(context, request, deadlineNanos, blocking);
        call.route(null);
        return call.result;
    }
}
