package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RpcMethodTest {
    private static final byte[] REQUEST = {};
    private static final RpcMethod<Integer> NUMBER = new RpcMethod<>(7, 1_000, answer -> {
        if (answer.remaining() > Integer.BYTES) {
            throw new IllegalArgumentException("too long");
        }
        return answer.getInt();
    });

    private final Map<String, RpcCallback> pending = new HashMap<>();
    private final List<Long> timeouts = new ArrayList<>();
    private final RpcSender<String> rpc = (node, method, payload, timeoutNanos, callback) -> {
        pending.put(node, callback);
        timeouts.add(timeoutNanos);
    };

    @Test
    void aCallOfManyNodesWaitsForAllAndKeepsTheOrderOfTheAnswers() {
        CompletableFuture<List<Integer>> answers = NUMBER.callAll(rpc, Stream.of("a", "b", "c"), REQUEST);

        pending.get("c").success(ByteBuffer.allocate(4).putInt(0, 3));
        pending.get("a").success(ByteBuffer.allocate(4).putInt(0, 1));
        assertThat(answers).isNotDone();
        pending.get("b").failure(RpcFailure.NO_ANSWER);

        assertThat(answers).isCompletedWithValue(List.of(1, 3));
        assertThat(NUMBER.callAll(rpc, Stream.empty(), REQUEST)).isCompletedWithValue(List.of());
    }

    @Test
    void aMalformedAnswerIsNotAFailureOfTheTransport() {
        CompletableFuture<RpcReply<Integer>> reply = NUMBER.call(rpc, "a", REQUEST);

        pending.get("a").success(ByteBuffer.allocate(5));

        assertThat(reply)
                .isCompletedWithValue(new RpcReply<>(null, null, "the answer of node a cannot be read: too long"));
    }

    @Test
    void aBugInTheDecoderEndsTheCallAndReachesTheTransport() {
        CompletableFuture<RpcReply<Integer>> reply = NUMBER.call(rpc, "a", REQUEST);

        assertThatThrownBy(() -> pending.get("a").success(ByteBuffer.allocate(1)))
                .isInstanceOf(BufferUnderflowException.class);

        assertThat(reply).isCompletedWithValueMatching(ended -> ended.answer().isEmpty());
    }

    @Test
    void theRemainingTimeOnlyShortensTheTimeout() {
        for (long remainingNanos : List.of(5_000L, 300L, -20L)) {
            NUMBER.within(remainingNanos).send(rpc, "a", REQUEST);
        }

        assertThat(timeouts).containsExactly(1_000L, 300L, 1L);
    }
}
