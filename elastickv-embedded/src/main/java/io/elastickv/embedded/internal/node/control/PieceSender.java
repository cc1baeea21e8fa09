package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.Piece;
import io.elastickv.embedded.internal.command.PieceParts;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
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
 * Sends what a shard gave away to the leader of the one that takes it in: as one entry of its log, or as several if it
 * has become more than that takes. Thread-safe.
 */
final class PieceSender {

    /** Runs what takes milliseconds; if that fails it tells who waits. */
    interface Later {
        void run(Consumer<Answer> answer, Runnable task);
    }

    private static final Logger LOG = LoggerFactory.getLogger(PieceSender.class);

    /** Shorter than what whoever asks waits before it takes a step for not taken. */
    private static final long TAKE_IN_NANOS = 3_000_000_000L;

    /** What there is around a command, at most. */
    private static final int ENVELOPE_BYTES = 32;

    /** A part that is refused for a second is not worth waiting for: perhaps another node leads. */
    private static final int MOST_REFUSALS = 20;

    private static final long AFTER_REFUSAL_NANOS = 50_000_000L;

    /** Of the number of an attempt; the rest is the term. */
    private static final int ATTEMPT_BITS = 24;

    private final ReplicaChanges.Calls calls;
    private final Later later;
    private final SlotMoves.Sizes sizes;
    private final ClusterVersion version;
    private final AtomicLong attempts = new AtomicLong();

    PieceSender(ReplicaChanges.Calls calls, Later later, SlotMoves.Sizes sizes, ClusterVersion version) {
        this.calls = calls;
        this.later = later;
        this.sizes = sizes;
        this.version = version;
    }

    /**
     * Reads what was given and sends it.
     *
     * @param term in which this node leads the shard that gave it
     * @param sessions what that shard remembers
     * @param ended is told how that went
     */
    void send(
            OwnershipProtocol.Absorb request,
            ShardHost host,
            long term,
            List<Piece.Session> sessions,
            Consumer<Answer> ended) {
        Piece piece = host.stateMachine().readGiven(request.epoch(), sessions);
        if (piece == null) {
            ended.accept(Answer.later("the slots are deleted"));
            return;
        }
        Command whole = absorbing(request, piece);
        int bytes = ByteWriter.sizeOf(whole) + ENVELOPE_BYTES;
        if (bytes <= sizes.commandBytes()) {
            send(request, SlotMoves.encoded(whole), ended, ended);
        } else if (version.isAtLeast(ClusterVersion.SECOND)) {
            LOG.info(
                    "shard {}: slots {} to {} need {} bytes: they are moved part by part",
                    request.shard(),
                    request.first(),
                    request.last(),
                    bytes);
            // Only one node leads in a term, and it counts.
            long attempt = term << ATTEMPT_BITS | (attempts.incrementAndGet() & ((1 << ATTEMPT_BITS) - 1));
            List<Command> parts = parts(request, PieceParts.of(piece, sizes.partBytes()), attempt);
            sendPart(request, host.loop(), parts, 0, 0, ended);
        } else {
            ended.accept(Answer.later(
                    "the slots need " + bytes + " bytes, which is too much until all nodes run the present version"));
        }
    }

    private static OwnershipCommand.AbsorbSlots absorbing(OwnershipProtocol.Absorb request, Piece piece) {
        return new OwnershipCommand.AbsorbSlots(
                request.shard(), request.epoch(), request.first(), request.last(), piece);
    }

    private static List<Command> parts(OwnershipProtocol.Absorb request, List<Piece> pieces, long attempt) {
        List<Command> parts = new ArrayList<>();
        for (Piece piece : pieces) {
            boolean isLast = parts.size() == pieces.size() - 1;
            parts.add(new OwnershipCommand.AbsorbPart(attempt, parts.size(), isLast, absorbing(request, piece)));
        }
        return parts;
    }

    /**
     * Each part once the one before is there. One that a busy leader refuses is tried again for a while, or under load
     * there would never be all of them; after that, or if one gets lost, the next attempt begins anew.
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
            } else if (taken.isDone() || refused == MOST_REFUSALS) {
                ended.accept(taken);
            } else {
                Runnable again = () -> sendPart(request, loop, parts, number, refused + 1, ended);
                loop.executeUnlessEnded(
                        () -> loop.tickAt(now -> later.run(ended, again), loop.nowNanos() + AFTER_REFUSAL_NANOS));
            }
        };
        send(request, SlotMoves.encoded(parts.get(number)), answered, ended);
    }

    /** Sends what is to be taken in; {@code unanswered} is told if there is no answer. */
    private void send(
            OwnershipProtocol.Absorb request, byte[] command, Consumer<Answer> answered, Consumer<Answer> unanswered) {
        byte[] message = ByteWriter.encode(out -> out.putInt(request.to()).putRaw(command));
        calls.call(request.leader(), OwnershipProtocol.METHOD_TAKE_IN, message, TAKE_IN_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer bytes) {
                Answer taken;
                try {
                    taken = ReplicaProtocol.answer(bytes);
                } catch (IllegalArgumentException e) {
                    taken = Answer.later("an answer cannot be read: " + e.getMessage());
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
