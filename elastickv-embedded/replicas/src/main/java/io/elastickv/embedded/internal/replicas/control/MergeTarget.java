package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.AbsorbSlots;
import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.DiscardCopy;
import io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.shard.PartialCopy;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles the requests that the leader of a merge's target shard receives. Thread-safe and non-blocking. */
final class MergeTarget {

    /**
     * The answer to a sender that delivers more data for slots that the target shard of the merge has already taken
     * over.
     */
    static final Answer ALREADY_OWNED = Answer.done("the target shard already owns the slots");

    /**
     * The number of parts that must have arrived before a merge's data transfer is protected from being restarted. The
     * leader of the source shard sends the data in parts, and keeps sending even if it loses the leadership. The new
     * leader may meanwhile try to start the transfer again from the beginning. If this many parts have already arrived,
     * the new leader must wait while the old transfer makes progress; with fewer parts, restarting is cheaper than
     * waiting.
     */
    private static final int PROTECTED_PARTS = 8;

    /**
     * How long an unfinished copy of slots is protected after its latest part has arrived. During this time, no other
     * sender may replace the copy with a new attempt.
     */
    private static final long PROTECTED_MILLIS = 5_000;

    private static final String PART_ARRIVED = "a part of the merge chunk has arrived";
    private static final String ABSORBED = "the slots have been absorbed";

    private final OwnershipChanges owners;
    private final RpcSender<String> calls;
    private final ChunkSender.Later later;

    MergeTarget(OwnershipChanges owners, RpcSender<String> calls, ChunkSender.Later later) {
        this.owners = owners;
        this.calls = calls;
        this.later = later;
    }

    /**
     * Proposes a command of a merge to the Raft group of {@code shard}. The command comes from a replica of the merge's
     * source shard.
     *
     * <p>The parts of a copy must arrive in order. If an earlier part is missing, a {@link CopyPart} is refused, and
     * the sender must start the copy again.
     *
     * @param command the encoded command; this method takes ownership of the array
     */
    void takeIn(int shard, byte[] command, Consumer<Answer> answer) {
        later.run(answer, () -> {
            // Decode the whole command first, because a malformed command must never enter the log.
            Command decoded = CommandCodec.decode(command).command();
            if (decoded instanceof CopyPart part) {
                part.checkSlots(KeySlot::of);
                propose(shard, command, answer, host -> check(host, part), part.isLast() ? ABSORBED : PART_ARRIVED);
            } else if (decoded instanceof AbsorbPart part) {
                String done = part.isLast() ? ABSORBED : PART_ARRIVED;
                propose(shard, command, answer, host -> check(host, part.slots()), done);
            } else if (decoded instanceof AbsorbSlots slots) {
                propose(shard, command, answer, host -> check(host, slots), ABSORBED);
            } else if (decoded instanceof GiveSlots) {
                // GiveSlots makes the source shard of a merge give up the slots that have been copied. The node that
                // did the copying normally proposes this command itself, as that shard's leader. If it has lost the
                // leadership during the copy, it forwards the command to the new leader, which is this node. So in this
                // case only, "shard" is the source of the merge and not the target.
                propose(shard, command, answer, host -> null, SlotMoves.GIVEN);
            } else if (decoded instanceof DiscardCopy) {
                propose(shard, command, answer, host -> null, "the unfinished copy has been deleted");
            } else {
                throw new IllegalArgumentException("expected a command that absorbs slots");
            }
        });
    }

    private interface Check {
        /**
         * Returns null if the command should be proposed. If the command is unnecessary or impossible, returns the
         * answer to send instead.
         */
        @Nullable
        Answer on(ShardHost host);
    }

    private void propose(int shard, byte[] command, Consumer<Answer> answer, Check check, String done) {
        onLeader(shard, answer, host -> {
            Answer known = check.on(host);
            if (known != null) {
                answer.accept(known);
            } else {
                owners.propose(host, command, answer, done);
            }
        });
    }

    private static @Nullable Answer check(ShardHost host, CopyPart part) {
        CopyId id = part.id();
        Answer known = checkOwnership(host, id.epoch(), id.first(), id.last());
        if (known != null) {
            return known;
        }
        if (!host.stateMachine().accepts(part)) {
            return Answer.refused("the target shard has discarded the slots that were copied so far");
        }
        PartialCopy copy = host.stateMachine().partialCopy();
        if (copy == null) {
            return null;
        }
        if (copy.id().equals(id)) {
            return part.number() < copy.parts() ? Answer.done(PART_ARRIVED) : null;
        }
        if (ChunkSender.termOf(copy.id().attempt()) == ChunkSender.termOf(id.attempt())) {
            // The sender has abandoned its own unfinished copy and started again. The old and the new copy were started
            // in the same Raft term of the source shard, so they come from the same leader. Accept the new copy without
            // waiting for the old one to time out. The source shard may already have stopped serving the slots, which
            // then stay unavailable until their data has arrived here.
            return null;
        }
        // Two nodes are trying to copy slots to this shard, because the shard that gives up the slots has elected a new
        // leader. The former leader still has the data as a follower, and keeps sending. If its copy is well advanced
        // and still making progress, make the new leader wait. Otherwise every election would restart the copy, and
        // with frequent elections a large copy would never finish.
        long idleMillis = host.group().clockMillis() - copy.lastPartMillis();
        return copy.id().epoch() == id.epoch()
                        && copy.parts() >= PROTECTED_PARTS
                        && Math.abs(idleMillis) < PROTECTED_MILLIS
                ? Answer.later("an earlier attempt is still running and has sent " + copy.parts() + " parts")
                : null;
    }

    private static @Nullable Answer check(ShardHost host, AbsorbSlots slots) {
        return checkOwnership(host, slots.epoch(), slots.first(), slots.last());
    }

    private static @Nullable Answer checkOwnership(ShardHost host, long epoch, int first, int last) {
        Ownership now = host.stateMachine().ownership();
        SlotRanges owned = now.slots();
        if (now.epoch() >= epoch && owned.contains(first) && owned.contains(last)) {
            return ALREADY_OWNED;
        }
        if (now.epoch() >= epoch || now.given() != null || owned.isEmpty() || owned.last() + 1 != first) {
            return Answer.later("shard " + host.groupId() + " has epoch " + now.epoch() + " and slots " + owned);
        }
        return null;
    }

    /**
     * Checks that the nodes of {@code shard} have enough memory for the slots that a merge is about to add.
     * {@code slots} is the size of the additional data.
     *
     * <p>Each node with a replica of the shard is asked whether it can hold the shard's current data plus the
     * additional data. If any node has too little memory, the answer is a refusal. A node that does not respond does
     * not stop the merge.
     */
    void checkMemory(int shard, DataSize slots, Consumer<Answer> answer) {
        onLeader(shard, answer, host -> {
            SlotRanges owned = host.stateMachine().ownership().slots();
            // Ask each node for enough memory to hold the merge's target shard in full: the shard's current data plus
            // the incoming slots. Nothing is counted twice, because the node reserves only the part of that total that
            // its replica does not hold yet. Data that the merge has already copied counts as held.
            DataSize merged = owned.isEmpty()
                    ? slots
                    : ReplicaFootprints.ofSlots(host, owned.first(), owned.last())
                            .plus(slots);
            List<String> nodes = ShardMembers.nodes(host.group().members().configuration());
            AtomicInteger waiting = new AtomicInteger(nodes.size());
            AtomicReference<Answer> result = new AtomicReference<>(Answer.DONE);
            for (String node : nodes) {
                MemoryReservations.request(calls, node, shard, false, merged, one -> {
                    if (one.state() == Answer.State.REFUSED) {
                        result.set(one);
                    }
                    if (waiting.decrementAndGet() == 0) {
                        answer.accept(result.get());
                    }
                });
            }
        });
    }

    private void onLeader(int shard, Consumer<Answer> answer, Consumer<ShardHost> step) {
        owners.onLeader(
                shard,
                step,
                () -> answer.accept(Answer.later("the node that received the slots does not lead shard " + shard)));
    }
}
