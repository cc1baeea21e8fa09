package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the sets and sorted sets of a node, and sends their requests to the leader unless a read lease permits a
 * local answer. Thread-safe.
 */
public final class Sets {
    private static final String FUNCTION = "elastickv.set";

    private final Store store;
    private final NodeFunctions functions;

    /** Registers the function that performs the operations of all sets and sorted sets. */
    public Sets(Store store, NodeFunctions functions) {
        this.store = store;
        this.functions = functions;
        functions.registerTransaction(FUNCTION, (tx, keys, argument) -> {
            SetRequest request = ByteReader.decode("a set request", UnsafeBytes.array(argument), SetRequest::read);
            if (!request.addsData()) {
                NodeInternals.allowOnFullNode(tx);
            }
            return SetOperations.perform(tx, store.scheduler(), keys.get(0), request, Sets::encode);
        });
    }

    public <E> DistributedSet<E> set(String name, Codec<E> codec) {
        return new StoreSet<>(SetTarget.of(this, name, false, codec));
    }

    public <E> DistributedSortedSet<E> sortedSet(String name, Codec<E> codec) {
        return new StoreSortedSet<>(SetTarget.of(this, name, true, codec));
    }

    SetReply call(Bytes key, SetRequest request) {
        await(request.feature());
        Bytes argument = encode(request);
        return decode(
                readsHere(key, request)
                        ? functions.transactHere(FUNCTION, List.of(key), argument)
                        : functions.transact(FUNCTION, List.of(key), argument));
    }

    CompletableFuture<SetReply> callAsync(Bytes key, SetRequest request) {
        Bytes argument = encode(request);
        return since(
                        request.feature(),
                        () -> readsHere(key, request)
                                ? functions.callHere(FUNCTION, List.of(key), argument, store.timeout())
                                : functions.transactAsync(FUNCTION, List.of(key), argument))
                .thenApply(Sets::decode);
    }

    private boolean readsHere(Bytes key, SetRequest request) {
        return request.onlyReads() && store.leasedReads().covers(UnsafeBytes.array(key));
    }

    /** Performs a request on this node, so the leader need not know the operation. */
    <R extends @Nullable Object> R callIn(
            Transaction tx, Bytes key, SetRequest request, Function<SetReply, R> toResult) {
        await(ClusterFeature.COLLECTIONS);
        return SetOperations.perform(tx, store.scheduler(), key, request, toResult);
    }

    /** Performs a removal in a transaction of this node, which commits only if {@code toResult} does not throw. */
    <R extends @Nullable Object> R removeHere(Bytes key, SetRequest request, Function<SetReply, R> toResult) {
        await(ClusterFeature.COLLECTIONS);
        return store.blocking().transact(List.of(key), removal(key, request, toResult));
    }

    <R extends @Nullable Object> CompletableFuture<R> removeHereAsync(
            Bytes key, SetRequest request, Function<SetReply, R> toResult) {
        return since(
                ClusterFeature.COLLECTIONS,
                () -> store.async().transact(List.of(key), removal(key, request, toResult)));
    }

    private <R extends @Nullable Object> Function<Transaction, R> removal(
            Bytes key, SetRequest request, Function<SetReply, R> toResult) {
        return tx -> {
            NodeInternals.allowOnFullNode(tx);
            return SetOperations.perform(tx, store.scheduler(), key, request, toResult);
        };
    }

    boolean leadersCheckPops() {
        return store.isActive(ClusterFeature.EXTENDED_SETS);
    }

    /** Runs a task on the node's callback executor. */
    void callback(Runnable task) {
        store.callback(task);
    }

    private void await(ClusterFeature feature) {
        if (!store.isActive(feature)) {
            store.await(false, here -> here.whenActive(feature));
        }
    }

    private <R extends @Nullable Object> CompletableFuture<R> since(
            ClusterFeature feature, Supplier<CompletableFuture<R>> call) {
        return store.isActive(feature) ? call.get() : store.whenActive(feature).thenCompose(active -> call.get());
    }

    private static Bytes encode(Writable message) {
        return UnsafeBytes.wrap(ByteWriter.encode(message));
    }

    private static SetReply decode(Bytes reply) {
        return ByteReader.decode("a set reply", UnsafeBytes.array(reply), SetReply::read);
    }
}
