package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChunkParts;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the data of some slots from the source shard of a merge to the leader of the target shard. The data that one
 * step of a merge moves is called a merge chunk. Thread-safe.
 *
 * <p>This class is used only before cluster version 3; later versions use {@link ChunkTransfer}. For each step of a
 * shard merge, this class reads all the data to be moved into heap memory. The data is normally sent as one log entry,
 * but is sent in several parts if it has grown too large for one entry.
 */
final class ChunkSender {

    /**
     * Runs a task on a thread other than the event loop, because the task takes milliseconds. If the task fails,
     * reports the failure to {@code answer}.
     */
    interface Later {
        void run(Consumer<Answer> answer, Runnable task);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ChunkSender.class);

    /** The maximum size of the envelope around a command. */
    private static final int ENVELOPE_BYTES = 32;

    /**
     * The maximum number of times that a merge retries one part of its data if the leader of the receiving shard
     * refuses the part. All retries together take about one second. Retrying for longer could be futile, because the
     * receiving shard may have a different leader by then.
     */
    private static final int MAX_REFUSALS = 20;

    private static final long AFTER_REFUSAL_NANOS = 50_000_000L;

    /**
     * Each attempt to send a merge's data has an ID. The high bits of the ID hold the Raft term, and the low bits hold
     * a counter. This constant is the number of low bits.
     */
    private static final int ATTEMPT_BITS = 24;

    private final RpcSender<String> calls;
    private final Later later;
    private final SlotMoves.Sizes sizes;
    private final ClusterVersion version;
    private final AtomicLong attempts = new AtomicLong();

    ChunkSender(RpcSender<String> calls, Later later, SlotMoves.Sizes sizes, ClusterVersion version) {
        this.calls = calls;
        this.later = later;
        this.sizes = sizes;
        this.version = version;
    }

    /**
     * Reads the data of the slots that the source shard has given up in a merge, and sends the data to the target
     * shard.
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
        } else if (version.isActive(ClusterFeature.MERGES)) {
            LOG.debug(
                    "shard {}: slots {} to {} hold {} bytes, which exceeds one log entry, so they are moved in parts",
                    request.shard(),
                    request.first(),
                    request.last(),
                    bytes);
            long attempt = nextAttempt(term);
            List<Command> parts = parts(request, ChunkParts.of(piece, sizes.partBytes()), attempt);
            sendPart(request, host.loop(), parts, 0, 0, ended);
        } else {
            ended.accept(Answer.later("the slots hold " + bytes
                    + " bytes, which is too much to move before cluster version 2 is"
                    + " active; finish upgrading all nodes"));
        }
    }

    /**
     * Returns a unique number for a new attempt to send a merge's data. The number combines the Raft term with a
     * counter. The number is unique because a term has only one leader, and that leader increments the counter for each
     * attempt.
     */
    long nextAttempt(long term) {
        return term << ATTEMPT_BITS | (attempts.incrementAndGet() & ((1 << ATTEMPT_BITS) - 1));
    }

    /** Returns the Raft term from which {@link #nextAttempt} has formed an attempt's number. */
    static long termOf(long attempt) {
        return attempt >>> ATTEMPT_BITS;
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
     * Sends one part of the data, and sends the next part after the target shard has applied this part.
     *
     * <p>A busy leader of the target shard may refuse a part. A refused part is retried for a while, because a transfer
     * under load might otherwise never finish. The transfer fails if the retries are exhausted or a part is lost. A
     * later transfer then starts again from the first part.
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
        new TargetShard(calls, request.to(), request.leader()).takeIn(command, answer -> {
            if (answer.state() == Answer.State.NO_LEADER) {
                unanswered.accept(Answer.later(answer.text()));
            } else {
                answered.accept(answer);
            }
        });
    }
}
