package io.elastickv.embedded.internal.node.control;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.Piece;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of moving slots from a shard to its left neighbour (ADR 0016), each at the leader that takes it. Whoever
 * asks may ask again: each step counts once. Thread-safe; nothing blocks.
 */
public final class SlotMoves {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMoves.class);
    private static final Answer NOT_LEADER = Answer.noLeader("");

    /**
     * How much is moved at once.
     *
     * @param pieceBytes what a piece should have at most. Its callers wait while it is read, sent and taken in, and the
     *     other callers of the shard that takes it in while it is applied; its entries take some four times as much as
     *     objects, at both leaders and their followers
     * @param mostBytes what a slot may have that is a piece by itself, and what a piece may have grown to before it is
     *     given
     * @param sessionsBytes what may be remembered for retries, which goes along with each piece
     * @param commandBytes what an entry of the log, and a message, may have; what was given with more is taken in part
     *     by part
     */
    public record Sizes(long pieceBytes, long mostBytes, long sessionsBytes, int commandBytes) {

        /**
         * 64 MiB take some two seconds, in which nobody serves the slot; heaps below 768 MB have no room for so much.
         */
        public static final Sizes DEFAULTS = new Sizes(
                256 << 10,
                Math.max(16 << 20, Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 12)),
                8 << 20,
                CommandLimits.MAX_COMMAND_BYTES);

        /** Of a part: half, so that others come in between, and there is room for what surrounds it. */
        int partBytes() {
            return commandBytes / 2;
        }
    }

    private final OwnershipChanges owners;
    private final Executor readers;
    private final Sizes sizes;
    private final ClusterVersion version;
    private final PieceSender sender;
    /** The shards of which a piece is being read or sent. */
    private final Set<Integer> sending = ConcurrentHashMap.newKeySet();

    /** @param readers reads pieces, which takes milliseconds */
    SlotMoves(
            OwnershipChanges owners,
            ReplicaChanges.Calls calls,
            Executor readers,
            Sizes sizes,
            ClusterVersion version) {
        this.sizes = sizes;
        this.version = version;
        this.owners = owners;
        this.sender = new PieceSender(calls, this::later, sizes, version);
        this.readers = readers;
    }

    /** Tells how far the slots from {@code first} on, which are the shard's first, fit into a piece. */
    void measure(int shard, int first, Consumer<Answer> answer) {
        owners.onLeader(
                shard,
                host -> {
                    ShardStateMachine machine = host.stateMachine();
                    Ownership now = machine.ownership();
                    if (now.given() != null
                            || now.slots().isEmpty()
                            || now.slots().first() != first) {
                        answer.accept(Answer.later("it has slots " + now.slots() + " meanwhile"));
                        return;
                    }
                    Supplier<List<Piece.Session>> sessions = machine.sessions();
                    later(answer, () -> answer.accept(measured(machine, first, sessions.get())));
                },
                () -> answer.accept(NOT_LEADER));
    }

    private Answer measured(ShardStateMachine machine, int first, List<Piece.Session> sessions) {
        if (!version.isAtLeast(ClusterVersion.SECOND)) {
            // It may be too much by the time that it is given: large values may be in the log already.
            return Answer.later("shards are not merged before all nodes run the present version");
        }
        long bytes = 0;
        for (Piece.Session session : sessions) {
            bytes += ByteWriter.sizeOf(session);
        }
        if (bytes > sizes.sessionsBytes()) {
            return Answer.refused("it remembers " + bytes + " bytes of results for retries, too many to be moved");
        }
        int last = machine.measure(KeySlot.COUNT, sizes.pieceBytes(), sizes.mostBytes());
        return last < first
                ? Answer.refused(
                        "slot " + first + " has more than " + sizes.mostBytes() + " bytes, or too many entries")
                : Answer.done(Integer.toString(last));
    }

    /**
     * Gives slots away, unless they have become too large for a piece, and sends them to who takes them in. That is a
     * step of its own, and asked for again by whoever drives the merge; but nobody serves the slots before it is done.
     */
    void give(OwnershipProtocol.Give request, Consumer<Answer> answer) {
        int shard = request.shard();
        owners.onLeader(
                shard,
                host -> {
                    Ownership now = host.stateMachine().ownership();
                    if (isGiven(now.given(), request.epoch(), request.first(), request.last(), request.to())) {
                        answer.accept(Answer.done("the slots are given"));
                    } else if (now.epoch() != request.expectedEpoch()
                            || now.given() != null
                            || now.slots().isEmpty()
                            || now.slots().first() != request.first()) {
                        answer.accept(Answer.refused("its epoch is " + now.epoch() + ", expected "
                                + request.expectedEpoch() + "; it has " + now.slots()));
                    } else {
                        later(answer, () -> {
                            long most = sizes.mostBytes();
                            if (host.stateMachine().measure(request.last(), most, most) < request.last()) {
                                answer.accept(Answer.refused(
                                        "the slots have grown to more than " + most + " bytes, or too many entries"));
                                return;
                            }
                            Command give = new OwnershipCommand.GiveSlots(
                                    request.expectedEpoch(),
                                    request.epoch(),
                                    request.first(),
                                    request.last(),
                                    request.to());
                            host.loop()
                                    .execute(() -> owners.propose(
                                            host, encoded(give), sending(request, answer), "slots are given"));
                        });
                    }
                },
                () -> answer.accept(NOT_LEADER));
    }

    /** Answers that they are given once they are sent, however that went. */
    private Consumer<Answer> sending(OwnershipProtocol.Give request, Consumer<Answer> answer) {
        return given -> {
            if (given.state() != State.DONE || request.leader().isEmpty()) {
                answer.accept(given);
                return;
            }
            absorb(
                    new OwnershipProtocol.Absorb(
                            request.shard(),
                            request.to(),
                            request.epoch(),
                            request.first(),
                            request.last(),
                            request.leader()),
                    sent -> answer.accept(given));
        };
    }

    static byte[] encoded(Command command) {
        return CommandCodec.encode(Envelope.of(command));
    }

    private static boolean isGiven(@Nullable GivenSlots given, long epoch, int first, int last, int to) {
        return given != null
                && given.epoch() == epoch
                && given.slots().equals(new SlotSpan(first, last))
                && given.to() == to;
    }

    /** Reads what was given and sends it to the leader of the shard that takes it in. */
    void absorb(OwnershipProtocol.Absorb request, Consumer<Answer> answer) {
        int shard = request.shard();
        owners.onLeader(
                shard,
                host -> {
                    ShardStateMachine machine = host.stateMachine();
                    if (!isGiven(
                            machine.ownership().given(),
                            request.epoch(),
                            request.first(),
                            request.last(),
                            request.to())) {
                        answer.accept(Answer.refused("it has not given these slots"));
                        return;
                    }
                    if (!sending.add(shard)) {
                        answer.accept(Answer.later("the slots are being moved"));
                        return;
                    }
                    Consumer<Answer> ended = how -> {
                        sending.remove(shard);
                        answer.accept(how);
                    };
                    Supplier<List<Piece.Session>> sessions = machine.sessions();
                    long term = host.group().status().term();
                    later(ended, () -> sender.send(request, host, term, sessions.get(), ended));
                },
                () -> answer.accept(NOT_LEADER));
    }

    /**
     * Takes in what another shard gave.
     *
     * @param command as it is proposed; passes to this
     */
    void takeIn(int shard, byte[] command, Consumer<Answer> answer) {
        later(answer, () -> {
            // All of it is looked at here: once in the log it must be good.
            Command decoded = CommandCodec.decode(command).command();
            OwnershipCommand.AbsorbSlots absorb = slotsOf(decoded);
            String done = decoded instanceof OwnershipCommand.AbsorbPart part && !part.isLast()
                    ? "a part of slots has arrived"
                    : "slots are taken in";
            owners.onLeader(
                    shard,
                    host -> {
                        Ownership now = host.stateMachine().ownership();
                        if (now.epoch() >= absorb.epoch()
                                && now.slots().contains(absorb.first())
                                && now.slots().contains(absorb.last())) {
                            answer.accept(Answer.done("the slots are here"));
                        } else if (now.epoch() >= absorb.epoch()
                                || now.given() != null
                                || now.slots().isEmpty()
                                || now.slots().last() + 1 != absorb.first()) {
                            answer.accept(Answer.later(
                                    "shard " + shard + " has epoch " + now.epoch() + " and slots " + now.slots()));
                        } else {
                            owners.propose(host, command, answer, done);
                        }
                    },
                    () -> answer.accept(Answer.later("shard " + shard + " is not led there")));
        });
    }

    private static OwnershipCommand.AbsorbSlots slotsOf(Command command) {
        if (command instanceof OwnershipCommand.AbsorbSlots whole) {
            return whole;
        }
        if (command instanceof OwnershipCommand.AbsorbPart part) {
            return part.slots();
        }
        throw new IllegalArgumentException("another command than one that takes slots in");
    }

    /** Deletes what was given away, which is taken in. */
    void drop(int shard, long epoch, Consumer<Answer> answer) {
        owners.onLeader(
                shard,
                host -> {
                    GivenSlots given = host.stateMachine().ownership().given();
                    if (given == null) {
                        answer.accept(Answer.done("there is nothing to delete"));
                    } else if (given.epoch() != epoch) {
                        answer.accept(Answer.refused("it has slots that were given in epoch " + given.epoch()));
                    } else {
                        owners.propose(
                                host,
                                encoded(new OwnershipCommand.DropSlots(epoch)),
                                answer,
                                "given slots are deleted");
                    }
                },
                () -> answer.accept(NOT_LEADER));
    }

    private void later(Consumer<Answer> answer, Runnable task) {
        try {
            readers.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException
                        | Error e) { // also when there is no memory for them: it must be possible again
                    LOG.warn("slots are not moved", e);
                    answer.accept(Answer.later(String.valueOf(e.getMessage())));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing", e);
            answer.accept(NOT_LEADER);
        }
    }
}
