package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.function.Consumer;

/**
 * Sends the requests of a merge's source shard to the target shard, where {@link MergeTarget} handles them. A request
 * that gets no response ends with {@link Answer.State#NO_LEADER}.
 *
 * @param leader the node that is believed to lead the target shard
 */
record TargetShard(RpcSender<String> calls, int shard, String leader) {

    private static final RpcMethod<Answer> TAKE_IN =
            new RpcMethod<>(RpcMethods.MERGE_TAKE_IN, 3_000_000_000L, ReplicaProtocol::answer);

    /** The timeout is longer than the time for which the target's leader waits for each node's answer. */
    private static final RpcMethod<Answer> CHECK_MEMORY =
            new RpcMethod<>(RpcMethods.MERGE_CHECK_MEMORY, 8_000_000_000L, ReplicaProtocol::answer);

    /** Returns an instance that sends its requests to the given leader of the given shard. */
    TargetShard at(int otherShard, String otherLeader) {
        return new TargetShard(calls, otherShard, otherLeader);
    }

    /** Asks the target shard to apply an encoded command. */
    void takeIn(byte[] command, Consumer<Answer> answer) {
        byte[] message = ByteWriter.encode(out -> out.putInt(shard).putRaw(command));
        call(TAKE_IN, message, answer);
    }

    /** Asks whether the target shard's nodes have enough free memory for additional slots. */
    void checkMemory(DataSize slots, Consumer<Answer> answer) {
        byte[] message = ByteWriter.encode(out -> MemoryReport.write(slots, out.putInt(shard)));
        call(CHECK_MEMORY, message, answer);
    }

    private void call(RpcMethod<Answer> method, byte[] message, Consumer<Answer> answer) {
        method.call(
                calls,
                leader,
                message,
                reply -> answer.accept(reply.answer()
                        .orElseGet(() -> reply.failure() == null
                                ? Answer.later(reply.problem())
                                : Answer.noLeader(reply.problem()))));
    }
}
