package io.elastickv.embedded.internal.client.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.Functions;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.internal.NodeInternals;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.ThirdVersion;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Creates the sets and sorted sets of a node, and sends their requests to the leader. Thread-safe. */
public final class Sets {
    private static final String FUNCTION = "elastickv.set";

    private final Store store;
    private final Functions functions;

    /** Registers the function that performs the operations of all sets and sorted sets. */
    public Sets(Store store, Functions functions) {
        this.store = store;
        this.functions = functions;
        functions.registerTransaction(FUNCTION, (tx, keys, argument) -> {
            SetRequest request = ByteReader.decode("a set request", UnsafeBytes.array(argument), SetRequest::read);
            if (!request.addsData()) {
                NodeInternals.allowOnFullNode(tx);
            }
            return encode(SetOperations.perform(tx, store.scheduler(), keys.get(0), request));
        });
    }

    public <E> DistributedSet<E> set(String name, Codec<E> codec) {
        return new StoreSet<>(SetTarget.of(this, name, false, codec));
    }

    public <E> DistributedSortedSet<E> sortedSet(String name, Codec<E> codec) {
        return new StoreSortedSet<>(SetTarget.of(this, name, true, codec));
    }

    SetReply call(Bytes key, SetRequest request) {
        awaitThirdVersion();
        return decode(functions.transact(FUNCTION, List.of(key), encode(request)));
    }

    CompletableFuture<SetReply> callAsync(Bytes key, SetRequest request) {
        Bytes argument = encode(request);
        CompletableFuture<Bytes> answer = store.isActive(ClusterVersion.THIRD)
                ? functions.transactAsync(FUNCTION, List.of(key), argument)
                : ThirdVersion.await(store)
                        .thenCompose(active -> functions.transactAsync(FUNCTION, List.of(key), argument));
        return answer.thenApply(Sets::decode);
    }

    SetReply callIn(Transaction tx, Bytes key, SetRequest request) {
        awaitThirdVersion();
        return SetOperations.perform(tx, store.scheduler(), key, request);
    }

    /** Runs a task on the node's callback executor. */
    void callback(Runnable task) {
        store.callback(task);
    }

    private void awaitThirdVersion() {
        if (!store.isActive(ClusterVersion.THIRD)) {
            store.await(false, ThirdVersion::await);
        }
    }

    private static Bytes encode(Writable message) {
        return UnsafeBytes.wrap(ByteWriter.encode(message));
    }

    private static SetReply decode(Bytes reply) {
        return ByteReader.decode("a set reply", UnsafeBytes.array(reply), SetReply::read);
    }
}
