package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Sends the requests of a merge's source shard to the target shard, where {@link MergeTarget} handles them. A request
 * that gets no response ends with {@link Answer.State#NO_LEADER}.
 *
 * @param leader the node that is believed to lead the target shard
 */
record TargetShard(ReplicaChanges.Calls calls, int shard, String leader) {

    private static final long TAKE_IN_NANOS = 3_000_000_000L;

    /**
     * The timeout for asking the target shard's leader to check the memory of its nodes. The timeout is longer than the
     * time for which that leader waits for each node's answer.
     */
    private static final long CHECK_MEMORY_NANOS = 8_000_000_000L;

    /** Returns an instance that sends its requests to the given leader of the given shard. */
    TargetShard at(int otherShard, String otherLeader) {
        return new TargetShard(calls, otherShard, otherLeader);
    }

    /** Asks the target shard to apply an encoded command. */
    void takeIn(byte[] command, Consumer<Answer> answer) {
        byte[] message = ByteWriter.encode(out -> out.putInt(shard).putRaw(command));
        call(RpcMethods.MERGE_TAKE_IN, message, TAKE_IN_NANOS, answer);
    }

    /** Asks whether the target shard's nodes have enough free memory for additional slots. */
    void checkMemory(DataSize slots, Consumer<Answer> answer) {
        byte[] message = ByteWriter.encode(out -> MemoryReport.write(slots, out.putInt(shard)));
        call(RpcMethods.MERGE_CHECK_MEMORY, message, CHECK_MEMORY_NANOS, answer);
    }

    private void call(int method, byte[] message, long timeoutNanos, Consumer<Answer> answer) {
        RpcCallback callback = RpcCallback.of(
                bytes -> answer.accept(decode(bytes)),
                failure -> answer.accept(Answer.noLeader("node " + leader + " does not answer: " + failure)));
        calls.call(leader, method, message, timeoutNanos, callback);
    }

    private Answer decode(ByteBuffer bytes) {
        try {
            return ReplicaProtocol.answer(bytes);
        } catch (IllegalArgumentException e) {
            return Answer.later("the answer of node " + leader + " cannot be read: " + e.getMessage());
        }
    }
}
