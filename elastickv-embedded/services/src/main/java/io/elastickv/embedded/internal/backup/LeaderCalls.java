package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.BackupProtocol.Refusal;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Sends the exporting node's RPCs to the shard leaders and returns the outcomes as futures. Thread-safe. */
final class LeaderCalls {

    /** Sends an RPC to a node, which may be the local node. */
    @FunctionalInterface
    interface Rpc {
        /** See {@link io.elastickv.embedded.internal.transport.NodeRpc#call}. */
        void call(String node, int method, byte[] payload, long timeoutNanos, RpcCallback callback);
    }

    /**
     * The outcome of an RPC.
     *
     * @param value the response if the request was granted, otherwise null
     * @param refusal the leader's refusal, or null if the request was granted or no valid response arrived
     * @param problem a human-readable description of the failure, or empty if the request was granted
     */
    record Outcome<T>(@Nullable T value, @Nullable Refusal refusal, String problem) {}

    /** Waits between attempts. */
    @FunctionalInterface
    interface Pause {
        /** Waits for the given time. Throws an {@link ExportFailedException} if the export should be abandoned. */
        void millis(long millis) throws InterruptedException, ExportFailedException;
    }

    final Pause pause;
    private final Rpc rpc;
    private final Environment environment;

    LeaderCalls(Environment environment, Rpc rpc, Pause pause) {
        this.environment = environment;
        this.rpc = rpc;
        this.pause = pause;
    }

    /** Sends a request to {@code node}. The returned future never completes exceptionally. */
    <T> CompletableFuture<Outcome<T>> ask(
            String node, int method, Request request, long timeoutNanos, Function<ByteBuffer, T> decode) {
        CompletableFuture<Outcome<T>> future = new CompletableFuture<>();
        RpcCallback callback = RpcCallback.of(answer -> future.complete(outcomeOf(node, answer, decode)), failure -> {
            String problem = failure == RpcFailure.NO_ANSWER ? " did not answer" : " cannot be reached";
            future.complete(new Outcome<>(null, null, "node " + node + problem));
        });
        rpc.call(node, method, BackupProtocol.encode(request), timeoutNanos, callback);
        return future;
    }

    private static <T> Outcome<T> outcomeOf(String node, ByteBuffer answer, Function<ByteBuffer, T> decode) {
        try {
            Refusal refusal = BackupProtocol.refusal(answer);
            return refusal == null
                    ? new Outcome<>(decode.apply(answer), null, "")
                    : new Outcome<>(null, refusal, "node " + node + ": " + refusal.reason());
        } catch (MalformedMessageException e) {
            return new Outcome<>(null, null, "node " + node + " sent an invalid response: " + e.getMessage());
        }
    }

    /** Notifies {@code node} that its part of an export can be discarded. Delivery is not guaranteed. */
    void end(String node, long export, int shard) {
        sendOneWay(node, RpcMethods.BACKUP_END, new Request(export, shard, 0));
    }

    /** Notifies {@code node} that its part of an export is still needed. Delivery is not guaranteed. */
    void keepAlive(String node, long export, int shard) {
        sendOneWay(node, RpcMethods.BACKUP_FETCH, new Request(export, shard, BackupProtocol.NO_BLOCK));
    }

    private void sendOneWay(String node, int method, Request request) {
        rpc.call(node, method, BackupProtocol.encode(request), 1_000_000_000L, RpcCallback.IGNORED);
    }

    /** Waits for an RPC to complete. The RPC's own timeout bounds the wait. */
    <T> Outcome<T> await(CompletableFuture<Outcome<T>> call) throws InterruptedException {
        try {
            return environment.get(call, TimeUnit.HOURS.toNanos(1));
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("an RPC neither succeeded nor timed out", e);
        }
    }

    long nanoTime() {
        return environment.nanoTime();
    }

    RandomGenerator random() {
        return environment.random();
    }
}
