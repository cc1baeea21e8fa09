package io.elastickv.embedded.internal.client.topic;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends a request to all other connected nodes. Thread-safe.
 *
 * <p>Every Redis {@code PUBLISH} asks the other nodes for their subscribers, so a stalled node must not delay each
 * request. After a node has failed to answer, requests no longer wait for that node until it answers again.
 */
final class Peers {
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private final String self;
    private final Rpc rpc;

    /** The nodes that did not answer their last request. The value says whether another request is in flight. */
    private final Map<String, Boolean> silent = new ConcurrentHashMap<>();

    private volatile Supplier<List<String>> nodes = List::of;

    Peers(String self, Rpc rpc) {
        this.self = self;
        this.rpc = rpc;
    }

    void setNodes(Supplier<List<String>> value) {
        nodes = value;
    }

    /** Returns the answers of the nodes that respond in time. */
    <T> CompletableFuture<List<T>> ask(PeerRequest request, Function<ByteReader, T> decoder) {
        List<String> others =
                nodes.get().stream().filter(node -> !node.equals(self)).toList();
        silent.keySet().retainAll(others);
        byte[] payload = ByteWriter.encode(request);
        return Futures.all(others.stream().map(node -> {
                    if (!silent.containsKey(node)) {
                        return call(node, payload, decoder);
                    }
                    if (silent.replace(node, false, true) || request instanceof PeerRequest.Setting) {
                        Futures.ignore(call(node, payload, decoder), "asking a node that did not answer");
                    }
                    return CompletableFuture.completedFuture(Optional.<T>empty());
                }))
                .thenApply(answers -> answers.stream().flatMap(Optional::stream).toList());
    }

    private <T> CompletableFuture<Optional<T>> call(String node, byte[] payload, Function<ByteReader, T> decoder) {
        CompletableFuture<Optional<T>> result = new CompletableFuture<>();
        rpc.call(node, RpcMethods.SUBSCRIPTIONS, payload, TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                silent.remove(node);
                try {
                    result.complete(Optional.of(ByteReader.decode("a list of subscriptions", answer, decoder)));
                } finally {
                    result.complete(Optional.empty()); // Has an effect only if the answer is malformed.
                }
            }

            @Override
            public void failure(RpcFailure failure) {
                silent.put(node, false);
                result.complete(Optional.empty());
            }
        });
        return result;
    }
}
