package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChunkParts;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a merge chunk from the source shard to the leader of the target shard. A merge chunk is the data of the slots
 * that one step of a shard merge moves. The chunk is sent as one log entry, or in several parts if it has grown too
 * large for one entry. Thread-safe.
 */
final class ChunkSender {

    /** Runs a task that takes milliseconds outside the event loop, and reports a failure to {@code answer}. */
    interface Later {
        void run(Consumer<Answer> answer, Runnable task);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ChunkSender.class);

    /**
     * The timeout for a command sent to the target shard. It is shorter than the time after which the placement driver
     * assumes that a merge step was not executed.
     */
    private static final long TAKE_IN_NANOS = 3_000_000_000L;

    /** The maximum size of the envelope around a command. */
    private static final int ENVELOPE_BYTES = 32;

    /**
     * The maximum number of retries when the target's leader refuses a part of a chunk. The retries end after about one
     * second, because the target may have a new leader by then.
     */
    private static final int MAX_REFUSALS = 20;

    private static final long AFTER_REFUSAL_NANOS = 50_000_000L;

    /** The low bits of an attempt's ID hold a counter. The remaining bits hold the Raft term. */
    private static final int ATTEMPT_BITS = 24;

    private final ReplicaChanges.Calls calls;
    private final Later later;
    private final SlotMoves.Sizes sizes;
    private final ClusterVersion version;
    private final AtomicLong attempts = new AtomicLong();

    ChunkSender(ReplicaChanges.Calls calls, Later later, SlotMoves.Sizes sizes, ClusterVersion version) {
        this.calls = calls;
        this.later = later;
        this.sizes = sizes;
        this.version = version;
    }

    /**
     * Reads the slots that were given away and sends them to the target shard.
     *
     * @param term the Raft term in which this node leads the source shard
     * @param sessions the source shard's client sessions
     * @param ended receives the outcome
     */
    void send(
            OwnershipProtocol.Absorb request,
            ShardHost host,
            long term,
            List<MergeChunk.Session> sessions,
            Consumer<Answer> ended) {
        MergeChunk piece = host.stateMachine().readGiven(request.epoch(), sessions);
        if (piece == null) {
            ended.accept(Answer.later("the source shard has already deleted the slots"));
            return;
        }
        Command whole = absorbing(request, piece);
        int bytes = ByteWriter.sizeOf(whole) + ENVELOPE_BYTES;
        if (bytes <= sizes.commandBytes()) {
            send(request, SlotMoves.encoded(whole), ended, ended);
        } else if (version.isAtLeast(ClusterVersion.SECOND)) {
            LOG.info(
                    "shard {}: slots {} to {} hold {} bytes, which exceeds one log entry, so they are moved in parts",
                    request.shard(),
                    request.first(),
                    request.last(),
                    bytes);
            // The ID is unique because a term has only one leader, and that leader counts its attempts.
            long attempt = term << ATTEMPT_BITS | (attempts.incrementAndGet() & ((1 << ATTEMPT_BITS) - 1));
            List<Command> parts = parts(request, ChunkParts.of(piece, sizes.partBytes()), attempt);
            sendPart(request, host.loop(), parts, 0, 0, ended);
        } else {
            ended.accept(Answer.later("the slots hold " + bytes
                    + " bytes, which is too much to move before cluster version 2 is"
                    + " active; finish upgrading all nodes"));
        }
    }

    private static OwnershipCommand.AbsorbSlots absorbing(OwnershipProtocol.Absorb request, MergeChunk piece) {
        return new OwnershipCommand.AbsorbSlots(
                request.shard(), request.epoch(), request.first(), request.last(), piece);
    }

    private static List<Command> parts(OwnershipProtocol.Absorb request, List<MergeChunk> pieces, long attempt) {
        List<Command> parts = new ArrayList<>();
        for (MergeChunk piece : pieces) {
            boolean isLast = parts.size() == pieces.size() - 1;
            parts.add(new OwnershipCommand.AbsorbPart(attempt, parts.size(), isLast, absorbing(request, piece)));
        }
        return parts;
    }

    /**
     * Sends one part, and sends the next part once the target has applied it. A part that a busy leader refuses is
     * retried for a while, because otherwise a transfer under load might never finish. If the retries are exhausted or
     * a part is lost, the next attempt starts again from the first part.
     */
    private void sendPart(
            OwnershipProtocol.Absorb request,
            EventLoop loop,
            List<Command> parts,
            int number,
            int refused,
            Consumer<Answer> ended) {
        Consumer<Answer> answered = taken -> {
            if (taken.isDone() && number < parts.size() - 1) {
                later.run(ended, () -> sendPart(request, loop, parts, number + 1, 0, ended));
            } else if (taken.isDone() || refused == MAX_REFUSALS) {
                ended.accept(taken);
            } else {
                Runnable again = () -> sendPart(request, loop, parts, number, refused + 1, ended);
                loop.executeUnlessEnded(
                        () -> loop.tickAt(now -> later.run(ended, again), loop.nowNanos() + AFTER_REFUSAL_NANOS));
            }
        };
        send(request, SlotMoves.encoded(parts.get(number)), answered, ended);
    }

    /** Sends a command to the target's leader. Notifies {@code unanswered} if the leader does not respond. */
    private void send(
            OwnershipProtocol.Absorb request, byte[] command, Consumer<Answer> answered, Consumer<Answer> unanswered) {
        byte[] message = ByteWriter.encode(out -> out.putInt(request.to()).putRaw(command));
        calls.call(request.leader(), RpcMethods.MERGE_TAKE_IN, message, TAKE_IN_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer bytes) {
                Answer taken;
                try {
                    taken = ReplicaProtocol.answer(bytes);
                } catch (IllegalArgumentException e) {
                    taken = Answer.later(
                            "the answer of node " + request.leader() + " cannot be read: " + e.getMessage());
                }
                answered.accept(taken);
            }

            @Override
            public void failure(RpcFailure failure) {
                unanswered.accept(Answer.later("node " + request.leader() + " does not answer: " + failure));
            }
        });
    }
}
