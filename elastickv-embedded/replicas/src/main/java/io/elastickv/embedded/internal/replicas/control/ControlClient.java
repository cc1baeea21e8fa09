package io.elastickv.embedded.internal.replicas.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the blocking control requests that the leader of every replication engine answers. {@link ControlProtocol}
 * describes the formats. Thread-safe.
 */
public class ControlClient {

    final Rpc rpc;
    private final Environment environment;

    /** Creates a client that sends its requests through {@code rpc}. */
    public ControlClient(Environment environment, Rpc rpc) {
        this.environment = environment;
        this.rpc = rpc;
    }

    /** Returns the handler that answers a request without the network, or null to send the request. */
    @Nullable
    RpcHandler localHandler(String node, int method) {
        return null;
    }

    /** Encodes a leader's answer to {@link #replication}. */
    public static byte[] encode(List<ReplicaInfo> replicas) {
        return ByteWriter.encode(out -> {
            out.putByte(1).putShort(replicas.size());
            for (ReplicaInfo replica : replicas) {
                out.putText(replica.node())
                        .putBoolean(replica.leader())
                        .putBoolean(replica.voter())
                        .putLong(replica.matchIndex())
                        .putLong(replica.commitIndex())
                        .putLong(replica.sinceLastContact().toNanos());
            }
        });
    }

    /**
     * Requests the progress of a shard's replicas from {@code leader}. Returns null if that node is not the leader or
     * does not respond.
     */
    public @Nullable List<ReplicaInfo> replication(String leader, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        byte[] answer = ask(leader, RpcMethods.REPLICATION_STATUS, request, deadlineNanos);
        if (answer == null || answer.length == 0 || answer[0] == 0) {
            return null;
        }
        return ByteReader.decodeNext(
                "the answer of node " + leader,
                ByteBuffer.wrap(answer).position(1),
                in -> List.copyOf(in.getList(in.getShort(), () -> readReplica(in))));
    }

    private static ReplicaInfo readReplica(ByteReader in) {
        return new ReplicaInfo(
                in.getText(),
                in.getBoolean(),
                in.getBoolean(),
                in.getLong(),
                in.getLong(),
                Duration.ofNanos(Math.max(0, in.getLong())));
    }

    /**
     * Requests that {@code leader} transfer the leadership to {@code target}. Returns true if that node is the leader
     * and will attempt the transfer.
     */
    public boolean transfer(String leader, int shard, String target, long deadlineNanos) {
        byte[] name = target.getBytes(UTF_8);
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putRaw(name));
        byte[] answer = ask(leader, RpcMethods.TRANSFER_LEADERSHIP, request, deadlineNanos);
        return answer != null && answer.length == 1 && answer[0] == 1;
    }

    /**
     * Requests that {@code leader} take the next step of adding or removing a replica. Returns null if the leader does
     * not respond.
     */
    public @Nullable Answer change(String leader, ReplicaProtocol.Change change, long deadlineNanos) {
        byte[] answer = ask(leader, RpcMethods.CHANGE_REPLICAS, change.encode(), deadlineNanos);
        return changed(answer);
    }

    static @Nullable Answer changed(byte @Nullable [] answer) {
        return answer == null ? null : ReplicaProtocol.answer(ByteBuffer.wrap(answer));
    }

    /**
     * Sends a request and waits for the response for one second or until the deadline, whichever comes first. Returns
     * null if the node does not respond in that time.
     */
    public byte @Nullable [] ask(String node, int method, byte[] request, long deadlineNanos) {
        RpcMethod<byte[]> call = RpcMethod.raw(method, 1_000_000_000L).within(deadlineNanos - environment.nanoTime());
        RpcHandler handler = localHandler(node, method);
        CompletableFuture<Optional<byte[]>> answer;
        if (handler != null) {
            CompletableFuture<byte[]> local = new CompletableFuture<>();
            handler.handle(node, ByteBuffer.wrap(request), Responders.to(local));
            answer = local.thenApply(Optional::of);
        } else {
            answer = call.call(rpc, node, request).thenApply(RpcReply::answer);
        }
        return environment.await(answer, call.timeoutNanos()) ? answer.join().orElse(null) : null;
    }

    public final Environment environment() {
        return environment;
    }
}
