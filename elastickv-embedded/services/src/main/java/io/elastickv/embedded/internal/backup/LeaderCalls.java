package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.BackupProtocol.Refusal;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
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
    private final RpcSender<String> rpc;
    private final Environment environment;

    LeaderCalls(Environment environment, RpcSender<String> rpc, Pause pause) {
        this.environment = environment;
        this.rpc = rpc;
        this.pause = pause;
    }

    /** Sends a request to {@code node}. The returned future never completes exceptionally. */
    <T> CompletableFuture<Outcome<T>> ask(
            String node, int method, Request request, long timeoutNanos, Function<ByteBuffer, T> decode) {
        return new RpcMethod<>(method, timeoutNanos, answer -> outcomeOf(node, answer, decode))
                .call(rpc, node, BackupProtocol.encode(request))
                .thenApply(reply -> reply.answer().orElseGet(() -> new Outcome<>(null, null, reply.problem())));
    }

    private static <T> Outcome<T> outcomeOf(String node, ByteBuffer answer, Function<ByteBuffer, T> decode) {
        Refusal refusal = BackupProtocol.refusal(answer);
        return refusal == null
                ? new Outcome<>(decode.apply(answer), null, "")
                : new Outcome<>(null, refusal, "node " + node + ": " + refusal.reason());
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
        RpcMethod.confirmed(method, 1_000_000_000L).send(rpc, node, BackupProtocol.encode(request));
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
