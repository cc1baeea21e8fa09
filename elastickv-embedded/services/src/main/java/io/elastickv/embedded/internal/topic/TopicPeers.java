package io.elastickv.embedded.internal.topic;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Sends a request to all other connected nodes. Thread-safe.
 *
 * <p>Every Redis {@code PUBLISH} asks the other nodes for their subscribers, so a stalled node must not delay each
 * request. After a node has failed to answer, requests no longer wait for that node. The node is probed in the
 * background until it answers again.
 */
final class TopicPeers {
    private static final long TIMEOUT_NANOS = 1_000_000_000L;

    private static final byte[] PROBE = ByteWriter.encode(new PeerRequest.Count(Scope.CHANNEL, false, List.of()));

    private final Store store;
    private final ReachableNodes nodes;

    /** The nodes that did not answer their last request. */
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    TopicPeers(Store store, ReachableNodes nodes) {
        this.store = store;
        this.nodes = nodes;
    }

    /** Returns the answers of the nodes that respond in time. */
    <T> CompletableFuture<List<T>> ask(PeerRequest request, Function<ByteReader, T> decoder) {
        byte[] payload = ByteWriter.encode(request);
        return Futures.all(nodes.others().map(node -> {
                    if (!silent.contains(node)) {
                        return call(node, payload, decoder);
                    }
                    if (request instanceof PeerRequest.Setting) {
                        Futures.ignore(call(node, payload, decoder), "asking a node that did not answer");
                    }
                    return CompletableFuture.completedFuture(Optional.<T>empty());
                }))
                .thenApply(answers -> answers.stream().flatMap(Optional::stream).toList());
    }

    private <T> CompletableFuture<Optional<T>> call(String node, byte[] payload, Function<ByteReader, T> decoder) {
        RpcMethod<T> method = new RpcMethod<>(
                RpcMethods.SUBSCRIPTIONS,
                TIMEOUT_NANOS,
                answer -> ByteReader.decode("a list of subscriptions", answer, decoder));
        return method.call(nodes.rpc, node, payload).thenApply(reply -> {
            // Before cluster version 3, a node may simply not know the request, so probing would be useless.
            if (reply.failure() != null && store.isActive(ClusterFeature.MESSAGES) && silent.add(node)) {
                probe(node);
            }
            return reply.answer();
        });
    }

    private void probe(String node) {
        Futures.ignore(
                call(node, PROBE, answer -> true).thenAccept(answer -> {
                    if (answer.isPresent() || store.hasEnded() || !nodes.all().contains(node)) {
                        silent.remove(node);
                    } else {
                        store.after(Backoff.STANDARD.firstNanos(), () -> probe(node));
                    }
                }),
                "probing a node that did not answer");
    }
}
