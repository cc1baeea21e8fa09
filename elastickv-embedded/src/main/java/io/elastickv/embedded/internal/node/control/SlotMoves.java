package io.elastickv.embedded.internal.node.control;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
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
 * Executes the steps that merge two neighboring shards (ADR 0016). A merge moves slots from the shard with the higher
 * slot numbers (the source) to the shard with the lower ones (the target). Each step reads or changes one of the two
 * shards, and runs on that shard's leader. Every step is idempotent, so callers may retry. Thread-safe and
 * non-blocking.
 */
public final class SlotMoves {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMoves.class);
    private static final Answer NOT_LEADER = Answer.noLeader("");

    /**
     * The size limits of a merge. A merge moves slots in steps, and the data that one step moves is called a merge
     * chunk.
     *
     * @param pieceBytes the preferred maximum size of a merge chunk. Requests for the chunk's slots wait while the
     *     chunk is read, sent and applied. Other requests to the target shard wait while the chunk is applied. As
     *     objects, the chunk's entries need about four times this size on both leaders and on their followers
     * @param mostBytes the hard size limit of a merge chunk. It applies to a single slot that is larger than
     *     {@code pieceBytes}, and to a chunk that grows between being measured and being moved
     * @param sessionsBytes the maximum size of the results that client sessions keep for retries. These results are
     *     sent with every chunk
     * @param commandBytes the maximum size of a log entry and of a message. A larger chunk is sent in parts
     */
    public record Sizes(long pieceBytes, long mostBytes, long sessionsBytes, int commandBytes) {

        /**
         * The default size limits of a merge. A merge can move a slot to another shard if the slot holds at most 64
         * MiB. Moving that much takes about two seconds, during which the slot is unavailable. A heap smaller than 768
         * MiB cannot spare that much memory for the move, so the limit is then a twelfth of the heap, but at least 16
         * MiB.
         */
        public static final Sizes DEFAULTS = new Sizes(
                256 << 10,
                Math.max(16 << 20, Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 12)),
                8 << 20,
                CommandLimits.MAX_COMMAND_BYTES);

        /**
         * Returns the size of one part of the data that a merge moves to another shard. The data is divided into parts
         * if it is too large for a single log entry. Other commands can run between the parts. A part is half as large
         * as the largest allowed command, which leaves room for the command's header fields.
         */
        int partBytes() {
            return commandBytes / 2;
        }
    }

    private final OwnershipChanges owners;
    private final Executor readers;
    private final Sizes sizes;
    private final ClusterVersion version;
    private final ChunkSender sender;
    /** The shards for which a merge chunk is being read or sent. */
    private final Set<Integer> sending = ConcurrentHashMap.newKeySet();

    /**
     * Creates an instance.
     *
     * @param readers the executor that reads merge chunks, which takes milliseconds
     */
    SlotMoves(
            OwnershipChanges owners,
            ReplicaChanges.Calls calls,
            Executor readers,
            Sizes sizes,
            ClusterVersion version) {
        this.sizes = sizes;
        this.version = version;
        this.owners = owners;
        this.sender = new ChunkSender(calls, this::later, sizes, version);
        this.readers = readers;
    }

    /**
     * Reports the last slot of the range that the next step of a merge can move within the size limits. The range
     * starts at {@code first}, which must be the shard's first slot.
     */
    void measure(int shard, int first, Consumer<Answer> answer) {
        owners.onLeader(
                shard,
                host -> {
                    ShardStateMachine machine = host.stateMachine();
                    Ownership now = machine.ownership();
                    if (now.given() != null
                            || now.slots().isEmpty()
                            || now.slots().first() != first) {
                        answer.accept(Answer.later(
                                "the shard's ownership has changed, and the shard owns slots " + now.slots()));
                        return;
                    }
                    Supplier<List<MergeChunk.Session>> sessions = machine.sessions();
                    later(answer, () -> answer.accept(measured(machine, first, sessions.get())));
                },
                () -> answer.accept(NOT_LEADER));
    }

    private Answer measured(ShardStateMachine machine, int first, List<MergeChunk.Session> sessions) {
        if (!version.isAtLeast(ClusterVersion.SECOND)) {
            // Merging is refused while the cluster still uses the formats of cluster version 1. In those formats, all
            // slots that one merge step moves must fit into a single log entry, and measuring the slots now cannot
            // guarantee that. Log entries that are not applied yet may add large values to the slots before they are
            // moved.
            return Answer.later(
                    "shards cannot be merged before cluster version 2 is active; finish upgrading all nodes");
        }
        long bytes = 0;
        for (MergeChunk.Session session : sessions) {
            bytes += ByteWriter.sizeOf(session);
        }
        if (bytes > sizes.sessionsBytes()) {
            return Answer.refused("the shard's client sessions hold " + bytes
                    + " bytes of results for retries, which is too much to move");
        }
        int last = machine.measure(KeySlot.COUNT, sizes.pieceBytes(), sizes.mostBytes());
        return last < first
                ? Answer.refused("slot " + first + " is too large to move: it has more than " + sizes.mostBytes()
                        + " bytes, or too many entries")
                : Answer.done(Integer.toString(last));
    }

    /**
     * Makes the source shard of a merge stop owning the requested slots, and then sends their data to the target shard.
     * Does neither if the slots have grown too large to be moved in one step.
     *
     * <p>The placement driver later requests the data transfer again by calling {@link #absorb}. This method starts the
     * transfer without waiting for that call, because the slots are unavailable until their data arrives at the target
     * shard.
     */
    void give(OwnershipProtocol.Give request, Consumer<Answer> answer) {
        int shard = request.shard();
        owners.onLeader(
                shard,
                host -> {
                    Ownership now = host.stateMachine().ownership();
                    if (isGiven(now.given(), request.epoch(), request.first(), request.last(), request.to())) {
                        answer.accept(Answer.done("the slots have already been given away"));
                    } else if (now.epoch() != request.expectedEpoch()
                            || now.given() != null
                            || now.slots().isEmpty()
                            || now.slots().first() != request.first()) {
                        answer.accept(Answer.refused("the shard's epoch is " + now.epoch() + " (expected "
                                + request.expectedEpoch() + "), and the shard owns slots " + now.slots()));
                    } else {
                        later(answer, () -> {
                            long most = sizes.mostBytes();
                            if (host.stateMachine().measure(request.last(), most, most) < request.last()) {
                                answer.accept(
                                        Answer.refused("the slots have become too large to move: they have more than "
                                                + most + " bytes, or too many entries"));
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
                                            host,
                                            encoded(give),
                                            sending(request, answer),
                                            "the slots have been given away"));
                        });
                    }
                },
                () -> answer.accept(NOT_LEADER));
    }

    /**
     * Returns the callback for the command with which a shard gives up slots to another shard (the target) during a
     * merge. If the command succeeded and {@code request} names the target's leader, the callback first sends the
     * slots' data to that leader. The callback always ends by passing the command's result to {@code answer}, even if
     * the data could not be sent.
     */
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

    /**
     * Reads the data of the slots that the source shard of a merge has given away, and sends it to the target shard's
     * leader.
     */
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
                        answer.accept(Answer.refused("the source shard has not given these slots away"));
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
                    Supplier<List<MergeChunk.Session>> sessions = machine.sessions();
                    long term = host.group().status().term();
                    later(ended, () -> sender.send(request, host, term, sessions.get(), ended));
                },
                () -> answer.accept(NOT_LEADER));
    }

    /**
     * Proposes, on the target shard, a command that carries the slots that the source shard gave away.
     *
     * @param command the encoded command; this method takes ownership of the array
     */
    void takeIn(int shard, byte[] command, Consumer<Answer> answer) {
        later(answer, () -> {
            // Decode the whole command first, because a malformed command must never enter the log.
            Command decoded = CommandCodec.decode(command).command();
            OwnershipCommand.AbsorbSlots absorb = slotsOf(decoded);
            String done = decoded instanceof OwnershipCommand.AbsorbPart part && !part.isLast()
                    ? "a part of the merge chunk has arrived"
                    : "the slots have been absorbed";
            owners.onLeader(
                    shard,
                    host -> {
                        Ownership now = host.stateMachine().ownership();
                        if (now.epoch() >= absorb.epoch()
                                && now.slots().contains(absorb.first())
                                && now.slots().contains(absorb.last())) {
                            answer.accept(Answer.done("the target shard already owns the slots"));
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
                    () -> answer.accept(Answer.later("the node that received the slots does not lead shard " + shard)));
        });
    }

    private static OwnershipCommand.AbsorbSlots slotsOf(Command command) {
        if (command instanceof OwnershipCommand.AbsorbSlots whole) {
            return whole;
        }
        if (command instanceof OwnershipCommand.AbsorbPart part) {
            return part.slots();
        }
        throw new IllegalArgumentException("expected a command that absorbs slots");
    }

    /**
     * Deletes the source shard's copy of the slots that it gave away in a merge. Called after the target shard has
     * taken the slots over.
     */
    void drop(int shard, long epoch, Consumer<Answer> answer) {
        owners.onLeader(
                shard,
                host -> {
                    GivenSlots given = host.stateMachine().ownership().given();
                    if (given == null) {
                        answer.accept(Answer.done("there is nothing to delete"));
                    } else if (given.epoch() != epoch) {
                        answer.accept(Answer.refused(
                                "the shard holds other slots, which were given away in epoch " + given.epoch()));
                    } else {
                        owners.propose(
                                host,
                                encoded(new OwnershipCommand.DropSlots(epoch)),
                                answer,
                                "the slots that were given away have been deleted");
                    }
                },
                () -> answer.accept(NOT_LEADER));
    }

    private void later(Consumer<Answer> answer, Runnable task) {
        try {
            readers.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException | Error e) { // Also catch OutOfMemoryError, so that the step can be retried.
                    LOG.warn("a step of a shard merge failed and will be retried", e);
                    answer.accept(Answer.later(String.valueOf(e.getMessage())));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("a step of a shard merge was dropped because the node is closing", e);
            answer.accept(NOT_LEADER);
        }
    }
}
