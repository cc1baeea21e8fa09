package io.elastickv.embedded.internal.transport;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes a request to another node, and sends it. Every call ends with exactly one {@link RpcReply}, on a thread
 * that {@link RpcCallback} describes. No method blocks, and no future fails.
 *
 * @param number the method's number in {@code RpcMethods}
 * @param decoder reads an answer, and throws {@link IllegalArgumentException} if the answer is malformed. The buffer is
 *     valid only during the decoding.
 */
public record RpcMethod<A>(int number, long timeoutNanos, Function<ByteBuffer, A> decoder) {
    private static final Logger LOG = LoggerFactory.getLogger(RpcMethod.class);

    /** Returns a method whose answer only confirms the request. */
    public static RpcMethod<Boolean> confirmed(int number, long timeoutNanos) {
        return new RpcMethod<>(number, timeoutNanos, answer -> true);
    }

    /** Returns a method that copies its answer. */
    public static RpcMethod<byte[]> raw(int number, long timeoutNanos) {
        return new RpcMethod<>(number, timeoutNanos, answer -> {
            byte[] copy = new byte[answer.remaining()];
            answer.get(copy);
            return copy;
        });
    }

    /** Returns this method with a timeout that does not exceed the caller's remaining time. */
    public RpcMethod<A> within(long remainingNanos) {
        return new RpcMethod<>(number, Math.max(1, Math.min(timeoutNanos, remainingNanos)), decoder);
    }

    /** Sends a request whose loss does no harm, and ignores the answer. */
    public <P> void send(RpcSender<P> rpc, P node, byte[] request) {
        rpc.call(node, number, request, timeoutNanos, RpcCallback.IGNORED);
    }

    /** Sends a request, and passes the outcome to {@code then}. */
    public <P> void call(RpcSender<P> rpc, P node, byte[] request, Consumer<RpcReply<A>> then) {
        rpc.call(node, number, request, timeoutNanos, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                // The caller must also continue after any other failure of the decoder, such as a lack of memory.
                RpcReply<A> reply = new RpcReply<>(null, null, "an answer cannot be read");
                try {
                    reply = new RpcReply<>(decoder.apply(answer), null, "");
                } catch (IllegalArgumentException e) {
                    reply = new RpcReply<>(
                            null, null, "the answer of node " + node + " cannot be read: " + e.getMessage());
                    LOG.warn("RPC method {}: {}", number, reply.problem());
                } finally {
                    then.accept(reply);
                }
            }

            @Override
            public void failure(RpcFailure failure) {
                String problem = failure == RpcFailure.NO_ANSWER ? " does not answer" : " cannot be reached";
                then.accept(new RpcReply<>(null, failure, "node " + node + problem));
            }
        });
    }

    /** Sends a request, and returns a future of the outcome. */
    public <P> CompletableFuture<RpcReply<A>> call(RpcSender<P> rpc, P node, byte[] request) {
        CompletableFuture<RpcReply<A>> reply = new CompletableFuture<>();
        call(rpc, node, request, reply::complete);
        return reply;
    }

    /** Sends a request to several nodes, and returns the answers that arrive in time, in the order of the nodes. */
    public <P> CompletableFuture<List<A>> callAll(RpcSender<P> rpc, Stream<P> nodes, byte[] request) {
        List<CompletableFuture<RpcReply<A>>> replies =
                nodes.map(node -> call(rpc, node, request)).toList();
        return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> replies.stream()
                        .flatMap(reply -> reply.join().answer().stream())
                        .toList());
    }
}
