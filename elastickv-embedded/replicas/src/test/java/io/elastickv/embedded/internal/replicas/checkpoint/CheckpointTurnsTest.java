package io.elastickv.embedded.internal.replicas.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CheckpointTurnsTest {
    private static final List<String> NODES = List.of("a", "b", "c");
    private static final long MILLI = 1_000_000;

    private final Map<String, RpcHandler> handlers = new HashMap<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private long nowNanos;

    private CheckpointTurns start(String self) {
        Rpc rpc = new Rpc() {
            @Override
            public void register(int method, RpcHandler handler) {
                handlers.put(self, handler);
            }

            @Override
            public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
                inFlight.add(() -> deliver(self, peer, callback));
            }

            @Override
            public boolean reaches(String peer) {
                return true;
            }
        };
        return new CheckpointTurns(self, rpc, () -> nowNanos, () -> {});
    }

    private void deliver(String from, String to, RpcCallback callback) {
        RpcHandler handler = handlers.get(to);
        if (handler == null) {
            callback.failure(RpcFailure.NOT_SENT);
        } else {
            handler.handle(
                    from,
                    ByteBuffer.allocate(0),
                    parts -> inFlight.add(() -> callback.success(ByteBuffer.wrap(parts[0]))));
        }
    }

    private void deliverAll() {
        while (!inFlight.isEmpty()) {
            inFlight.remove(0).run();
        }
    }

    @Test
    void replicasWriteOneAtATimeInWhateverOrderTheMessagesArrive() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            inFlight.clear();
            List<CheckpointTurns> turns = NODES.stream().map(this::start).toList();
            Set<CheckpointTurns> writing = new HashSet<>();
            Set<CheckpointTurns> done = new HashSet<>();
            for (int step = 0; step < 10_000 && done.size() < NODES.size(); step++) {
                nowNanos += random.nextInt(10) * MILLI;
                CheckpointTurns node = turns.get(random.nextInt(turns.size()));
                if (random.nextBoolean() && !inFlight.isEmpty()) {
                    inFlight.remove(random.nextInt(inFlight.size())).run();
                } else if (writing.contains(node) && random.nextInt(30) == 0) {
                    node.setWriting(false);
                    writing.remove(node);
                    done.add(node);
                } else if (!writing.contains(node) && !done.contains(node) && node.tryTake(NODES)) {
                    writing.add(node);
                }
                assertThat(writing).as("seed %d", seed).hasSizeLessThan(2);
            }
            assertThat(done).as("seed %d", seed).hasSameSizeAs(NODES);
        }
    }

    @Test
    void nodesOfEarlierReleasesDelayNoCheckpoint() {
        CheckpointTurns only = start("b");
        assertThat(only.tryTake(NODES)).isFalse();
        deliverAll();

        assertThat(only.tryTake(NODES)).isTrue();
    }

    @Test
    void anUnusedTurnExpires() {
        CheckpointTurns first = start("a");
        CheckpointTurns second = start("b");
        first.tryTake(NODES);
        deliverAll();

        nowNanos += 2_000 * MILLI;
        second.tryTake(NODES);
        deliverAll();

        assertThat(second.tryTake(NODES)).isTrue();
        assertThat(first.tryTake(NODES)).isFalse();
    }
}
