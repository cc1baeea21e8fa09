package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ChunkCopy;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the steps that merge two neighboring shards (ADR 0041). Thread-safe and non-blocking.
 *
 * <p>A merge moves slots from the source shard to the target shard. The source is the shard with the higher slot
 * numbers. Each step reads or changes one of the two shards, and runs on that shard's leader. Every step is idempotent,
 * so callers may retry.
 */
public final class SlotMoves {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMoves.class);
    private static final Answer NOT_LEADER = Answer.noLeader("");

    /**
     * A placeholder for the expected epoch (the version of a shard's slot ownership) in a {@link GiveSlots} object that
     * is never executed as a command. After a shard has given up slots, this class builds such an object only to
     * describe the slots whose data remains to be sent. No shard ever has this epoch.
     */
    private static final long NO_EPOCH = -1;

    static final String GIVEN = "the slots have been given away";

    /**
     * The maximum number of entries that one merge step moves before cluster version 3. In those versions, the target
     * shard inserts all entries of a step with one command. With this many entries, the command blocks the target's
     * event loop for about 0.3 s.
     */
    private static final int MAX_WHOLE_ENTRIES = 150_000;

    /**
     * The size limits of a merge. A merge moves slots in steps, and the data that one step moves is called a merge
     * chunk.
     *
     * @param pieceBytes the preferred amount of data in one log entry. Before cluster version 3, this is also the
     *     preferred amount of data that one merge step moves
     * @param chunkBytes the preferred size of a chunk from cluster version 3 on
     * @param mostBytes the maximum amount of data that a merge step may send while the moving slots are unavailable.
     *     The slots are unavailable from when the source shard stops serving them until all their data has reached the
     *     target shard. From cluster version 3 on, most data is sent before that period. Earlier versions send all data
     *     during that period, so they cannot move a slot that is larger than this limit
     * @param sessionsBytes the maximum size of the results that the shard's client sessions keep for retries. Every
     *     merge step sends these results along with the slots' data
     * @param commandBytes the maximum size of a log entry and of a message
     */
    public record Sizes(long pieceBytes, long chunkBytes, long mostBytes, long sessionsBytes, int commandBytes) {

        /**
         * The default size limits of a merge. {@code mostBytes} is normally 64 MiB, which takes a few seconds to send.
         *
         * <p>If the heap is smaller than 768 MiB, the size limit {@code mostBytes} is reduced to a twelfth of the heap,
         * but not below 16 MiB. The heap size matters because, at cluster version 2, each step of a shard merge keeps
         * all the data that it moves on the heap.
         */
        public static final Sizes DEFAULTS = new Sizes(
                256 << 10,
                4 << 20,
                Math.max(16 << 20, Math.min(64 << 20, HeapBudget.HEAP_BYTES / 12)),
                8 << 20,
                CommandLimits.MAX_COMMAND_BYTES);

        ChunkCopy.Limits copyLimits() {
            return new ChunkCopy.Limits((int) Math.min(pieceBytes, partBytes()), partBytes(), mostBytes / 2);
        }

        /**
         * Returns the size of the parts into which a merge divides data that is too large for a single log entry. Other
         * commands can run between the parts. A part is half as large as the largest allowed command, which leaves room
         * for the command's header fields.
         */
        int partBytes() {
            return commandBytes / 2;
        }
    }

    private final OwnershipChanges owners;
    private final Executor readers;
    private final Sizes sizes;
    private final ClusterVersion version;
    private final RpcSender<String> calls;
    private final MergeTarget target;
    private final ChunkTransfers transfers;
    private final ChunkSender sender;
    /** The shards for which {@link #sender} is reading or sending the data of a merge step. */
    private final Set<Integer> sending = ConcurrentHashMap.newKeySet();

    /**
     * Creates an instance.
     *
     * @param readers the executor that reads merge chunks, which takes milliseconds
     */
    SlotMoves(OwnershipChanges owners, RpcSender<String> calls, Executor readers, Sizes sizes, ClusterVersion version) {
        this.sizes = sizes;
        this.version = version;
        this.owners = owners;
        this.sender = new ChunkSender(calls, this::later, sizes, version);
        this.readers = readers;
        this.calls = calls;
        this.target = new MergeTarget(owners, calls, this::later);
        this.transfers = new ChunkTransfers(new ChunkTransfer.Context(owners, this::later, sizes, sender::nextAttempt));
    }

    /** Returns the handler of the requests that are addressed to the target shard. */
    MergeTarget target() {
        return target;
    }

    /**
     * Reports the last slot of the range that the next step of a merge can move within the size limits. The range
     * starts at {@code first}, which must be the shard's first slot.
     */
    void measure(int shard, int first, Consumer<Answer> answer) {
        owners.askLeader(shard, answer, host -> {
            ShardStateMachine machine = host.stateMachine();
            Ownership now = machine.ownership();
            if (now.given() != null || now.slots().isEmpty() || now.slots().first() != first) {
                answer.accept(
                        Answer.later("the shard's ownership has changed, and the shard owns slots " + now.slots()));
                return;
            }
            Supplier<List<MergeChunk.Session>> sessions = machine.sessions();
            later(answer, () -> answer.accept(measured(machine, first, sessions.get())));
        });
    }

    private Answer measured(ShardStateMachine machine, int first, List<MergeChunk.Session> sessions) {
        if (!version.isActive(ClusterFeature.MERGES)) {
            // Do not merge shards while the cluster still runs at cluster version 1. That version can move a batch of
            // slots only if all their data fits into a single log entry. No size check here could guarantee that,
            // because clients can still write large values to the slots before the slots move.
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
        if (version.isActive(ClusterFeature.BACKGROUND_COPIES)) {
            // Choose how much slot data the next merge step moves. Every step also sends all of the shard's client
            // sessions, so with large sessions, small steps would mostly resend the same sessions. Therefore move at
            // least twice as much slot data as session data, but no more than mostBytes.
            long chunkBytes = Math.min(sizes.mostBytes(), Math.max(sizes.chunkBytes(), 2 * bytes));
            return Answer.done(Integer.toString(Math.max(first, machine.measure(chunkBytes, Long.MAX_VALUE))));
        }
        if (machine.measure(sizes.mostBytes(), MAX_WHOLE_ENTRIES) < first) {
            return tooLarge("slot " + first + " is too large to move: it has");
        }
        return Answer.done(Integer.toString(Math.max(first, machine.measure(sizes.pieceBytes(), MAX_WHOLE_ENTRIES))));
    }

    private Answer tooLarge(String subject) {
        return Answer.refused(subject + " more than " + sizes.mostBytes()
                + " bytes, or too many entries; finish upgrading all nodes to remove this limit");
    }

    /**
     * Makes the source shard of a merge give up the requested slots, and sends the slots' data to the target shard.
     *
     * <p>From cluster version 3 on, a merge sends most of the moving slots' data while their old shard is still serving
     * them. Earlier versions send all the data after the old shard has stopped serving the slots, and limit its size.
     * With those versions, this method refuses to move slots that have grown beyond the limit.
     *
     * <p>The slots are unavailable until their data has arrived at the target shard, so this method sends the data
     * right away. It does not wait until the merge's coordinator (the placement driver) requests the data through
     * {@link #absorb}.
     */
    void give(OwnershipProtocol.Give request, Consumer<Answer> answer) {
        owners.askLeader(request.shard(), answer, host -> give(host, request, answer));
    }

    private void give(ShardHost host, OwnershipProtocol.Give request, Consumer<Answer> answer) {
        GiveSlots give =
                new GiveSlots(request.expectedEpoch(), request.epoch(), request.first(), request.last(), request.to());
        TargetShard to = new TargetShard(calls, request.to(), request.leader());
        ShardStateMachine machine = host.stateMachine();
        Ownership now = machine.ownership();
        if (isGiven(now, give)) {
            answer.accept(Answer.done("the slots have already been given away"));
            return;
        }
        if (now.epoch() != give.expectedEpoch()
                || now.given() != null
                || now.slots().isEmpty()
                || now.slots().first() != give.first()
                || now.slots().last() < give.last()) {
            answer.accept(Answer.refused("the shard's epoch is " + now.epoch() + " (expected " + give.expectedEpoch()
                    + "), and the shard owns slots " + now.slots()));
            return;
        }
        if (transfers.report(host, give, to, answer)) {
            return;
        }
        boolean copies = version.isActive(ClusterFeature.BACKGROUND_COPIES);
        long bytes = machine.chunkBytes(give.first(), give.last());
        if (!copies && machine.measure(sizes.mostBytes(), MAX_WHOLE_ENTRIES) < give.last()) {
            answer.accept(tooLarge("the slots have become too large to move: they have"));
        } else if (!copies || bytes <= sizes.copyLimits().partBytes()) {
            owners.propose(host, encoded(give), sending(request, answer), GIVEN);
        } else if (to.leader().isEmpty()) {
            answer.accept(Answer.later("the target shard has no known leader"));
        } else {
            transfers.start(host, give, to, answer);
        }
    }

    /**
     * Returns the callback for the command with which the source shard of a merge gives up slots. The callback has two
     * steps:
     *
     * <ul>
     *   <li>If the command succeeded and {@code request} names the target shard's leader, the callback sends the slots'
     *       data to that leader.
     *   <li>The callback passes the command's result to {@code answer}, even if the data could not be sent.
     * </ul>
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

    /** Returns whether the shard has applied {@code give} and still stores the slots' entries. */
    static boolean isGiven(Ownership now, GiveSlots give) {
        GivenSlots given = now.given();
        return given != null
                && given.epoch() == give.epoch()
                && given.slots().equals(new SlotSpan(give.first(), give.last()))
                && given.to() == give.to();
    }

    /**
     * Reads the data of the slots that the source shard of a merge has given away, and sends it to the target shard's
     * leader.
     */
    void absorb(OwnershipProtocol.Absorb request, Consumer<Answer> answer) {
        owners.askLeader(request.shard(), answer, host -> absorb(host, request, answer));
    }

    private void absorb(ShardHost host, OwnershipProtocol.Absorb request, Consumer<Answer> answer) {
        GiveSlots give = new GiveSlots(NO_EPOCH, request.epoch(), request.first(), request.last(), request.to());
        TargetShard to = new TargetShard(calls, request.to(), request.leader());
        if (!isGiven(host.stateMachine().ownership(), give)) {
            answer.accept(Answer.refused("the source shard has not given these slots away"));
        } else if (!version.isActive(ClusterFeature.BACKGROUND_COPIES)) {
            sendWhole(host, request, answer);
        } else if (!transfers.report(host, give, to, answer)) {
            transfers.start(host, give, to, answer);
        }
    }

    private void sendWhole(ShardHost host, OwnershipProtocol.Absorb request, Consumer<Answer> answer) {
        int shard = request.shard();
        ShardStateMachine machine = host.stateMachine();
        if (!version.isActive(ClusterFeature.MERGES)
                && machine.chunkBytes(request.first(), request.last()) > sizes.commandBytes()) {
            // The slots' data is too large for one log entry, and cluster version 1 cannot move it in several entries.
            // Answer "retry later" rather than refusing, because the cluster may really run a higher version: a node
            // that has just started assumes version 1 until it learns otherwise. Answer without reading the data, which
            // could overflow the heap.
            answer.accept(Answer.later(
                    "the slots are too large to move before cluster version 2 is active; finish upgrading all nodes"));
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
    }

    /**
     * Deletes the source shard's copy of the slots that it gave away in a merge. Called after the target shard has
     * taken the slots over.
     */
    void drop(int shard, long epoch, Consumer<Answer> answer) {
        owners.askLeader(shard, answer, host -> {
            GivenSlots given = host.stateMachine().ownership().given();
            if (given == null) {
                answer.accept(Answer.done("there is nothing to delete"));
            } else if (given.epoch() != epoch) {
                answer.accept(Answer.refused(
                        "cannot delete the data of the slots that the shard handed over in epoch " + epoch
                                + ", because the data that awaits deletion is from a different handover, in"
                                + " epoch " + given.epoch()));
            } else {
                owners.propose(
                        host,
                        encoded(new OwnershipCommand.DropSlots(epoch)),
                        answer,
                        "the slots that were given away have been deleted");
            }
        });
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
