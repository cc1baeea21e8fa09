package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.command.OwnershipCommand.CopyPart;
import io.elastickv.embedded.internal.command.OwnershipCommand.DiscardCopy;
import io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ChunkCopy;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Moves a range of slots of any size from this node's replica of a merge's source shard to the target shard (ADR 0041).
 * The range is called a merge chunk. The transfer has three steps:
 *
 * <ul>
 *   <li>Copy the slots' data while the source shard still serves the slots.
 *   <li>Make the source shard give up the slots.
 *   <li>Send the changes that were made during the copy.
 * </ul>
 *
 * <p>If the source shard has already given up the slots when the transfer starts, the transfer only copies the data.
 *
 * <p>The data is sent in parts, one part at a time. Each part is resent until the target shard has applied the part.
 * The transfer therefore survives a change of the target shard's leader.
 *
 * <p>The transfer continues even if this node loses the leadership of the source shard. As a follower, this node still
 * applies every write to the slots, so it still has the data to send. All methods run on the source shard's event loop.
 */
final class ChunkTransfer {

    /**
     * What the transfers of one node share.
     *
     * @param attempts returns a new attempt number for the given Raft term
     */
    record Context(
            OwnershipChanges owners, ChunkSender.Later later, SlotMoves.Sizes sizes, LongUnaryOperator attempts) {}

    /**
     * How long the transfer may make no progress before it ends. The placement driver, which coordinates merges, can
     * then start a new transfer.
     */
    private static final long STALLED_NANOS = 30_000_000_000L;

    /**
     * The number of parts that the transfer sends between two checks of its backlog. The backlog consists of the keys
     * that have changed since they were copied. If the backlog has not shrunk since the previous check, the transfer
     * stops trying to catch up.
     */
    private static final int CATCH_UP_PARTS = 8;

    /**
     * The number of steps to which the byte count in {@link #progress} is rounded, so that a transfer reports only
     * about 1,000 different counts. The placement driver, which supervises the transfer, remembers the status messages
     * that {@code progress} has returned, and treats a new message as a sign that the transfer is advancing. The driver
     * can remember only a limited number of messages, so exact byte counts would produce too many.
     */
    private static final int PROGRESS_STEPS = 1_000;

    private record EncodedPart(byte[] command, boolean isLast) {}

    private final Context context;
    private final SlotMoves.Sizes sizes;
    private final ShardHost host;
    private final GiveSlots give;
    private final long term;
    private final long totalBytes;
    private final Consumer<Answer> ended;

    private TargetShard target;
    private ChunkCopy copy;
    /** The part that the target shard has not confirmed yet. */
    private @Nullable EncodedPart unconfirmed;

    private long sentBytes;
    private long nextMemoryCheckBytes;
    private long progressNanos;
    private int retries;
    private int catchUpParts;
    private long earlierBacklogBytes = Long.MAX_VALUE;
    private boolean readyToGive;
    private boolean hasEnded;
    private String problem = "";

    /**
     * Creates a transfer, which does nothing until {@link #step} is called.
     *
     * @param give the command that makes the source shard give up the slots. The transfer proposes the command unless
     *     the shard has already applied it
     * @param ended receives the outcome. A refusal means that the merge should be aborted
     */
    ChunkTransfer(Context context, ShardHost host, GiveSlots give, TargetShard target, Consumer<Answer> ended) {
        this.context = context;
        this.sizes = context.sizes();
        this.host = host;
        this.give = give;
        this.target = target;
        this.ended = ended;
        this.term = host.group().status().term();
        this.totalBytes = chunkBytes();
        this.progressNanos = host.loop().nowNanos();
        this.copy = newCopy();
    }

    private ChunkCopy newCopy() {
        long attempt = context.attempts().applyAsLong(term);
        CopyId id = new CopyId(host.groupId(), give.epoch(), give.first(), give.last(), attempt);
        return new ChunkCopy(host.stateMachine(), id, sizes.copyLimits());
    }

    private long chunkBytes() {
        return host.stateMachine().chunkBytes(give.first(), give.last());
    }

    /** Returns whether this transfer moves the slots of {@code other} from the given replica. */
    boolean moves(ShardHost replica, GiveSlots other) {
        return replica == host
                && other.epoch() == give.epoch()
                && other.first() == give.first()
                && other.last() == give.last()
                && other.to() == give.to();
    }

    /** Sends all further requests to another leader of the target shard. */
    void sendTo(TargetShard newTarget) {
        target = newTarget;
    }

    /** Describes the progress. The text changes only if the transfer has advanced or has a new problem. */
    String progress() {
        long unit = Math.max(1, totalBytes / PROGRESS_STEPS);
        return "slots " + give.first() + " to " + give.last() + " are being copied (attempt "
                + Long.toHexString(copy.id().attempt()) + "): " + sentBytes / unit * unit + " of about " + totalBytes
                + " bytes have been sent" + (problem.isEmpty() ? "" : "; " + problem);
    }

    /** Decides what to do next, and starts to do it. */
    void step() {
        if (hasEnded) {
            return;
        }
        try {
            Ownership now = host.stateMachine().ownership();
            if (host.loop().nowNanos() - progressNanos > STALLED_NANOS) {
                end(Answer.later(problem));
            } else if (SlotMoves.isGiven(now, give)) {
                stepAfterGiving();
            } else if (now.epoch() != give.expectedEpoch()) {
                abandon(Answer.later("the source shard's epoch has changed to " + now.epoch()));
            } else {
                stepWhileServing();
            }
        } catch (RuntimeException e) {
            // The replica has probably been closed. The exception must not stop the event loop of other replicas.
            end(Answer.later("the slots cannot be copied: " + e.getMessage()));
        }
    }

    private void restart() {
        copy.close();
        copy = newCopy();
        unconfirmed = null;
        sentBytes = 0;
    }

    private void stepWhileServing() {
        if (!copy.isValid() && sentBytes == 0) {
            // Too many changes accumulated while the transfer was waiting for the target shard. No data has been sent
            // yet, so start the copy again.
            restart();
        }
        if (!copy.isValid()) {
            giveIfSmall(chunkBytes());
        } else if (unconfirmed != null) {
            send(unconfirmed);
        } else if (readyToGive) {
            give();
        } else if (totalBytes > sizes.mostBytes() && sentBytes >= nextMemoryCheckBytes) {
            checkMemory();
        } else if (!copy.hasReadAllSlots()) {
            readPart();
        } else {
            catchUp();
        }
    }

    /**
     * Sends the keys that have changed since they were copied, for as long as the backlog of such keys keeps shrinking.
     */
    private void catchUp() {
        long backlogBytes = copy.backlogBytes();
        boolean compares = catchUpParts++ % CATCH_UP_PARTS == 0;
        if (backlogBytes <= sizes.copyLimits().partBytes() || (compares && backlogBytes >= earlierBacklogBytes)) {
            giveIfSmall(backlogBytes);
        } else {
            earlierBacklogBytes = compares ? backlogBytes : earlierBacklogBytes;
            readPart();
        }
    }

    /**
     * Decides whether the transfer can finish. To finish, the source shard gives up the slots, which are then
     * unavailable until the remaining data has reached the target shard. If little data remains, this method accepts
     * that outage. If too much remains, this method abandons the transfer.
     */
    private void giveIfSmall(long remainingBytes) {
        // Finish the transfer if the data that remains to be sent is within the limit (mostBytes) plus a small margin
        // (pieceBytes). On a small heap, the limit is as low as 16 MiB, which is not quite enough for one entry with a
        // value of the maximum size. Without the margin, a single write of such a value would abort the transfer.
        if (remainingBytes <= sizes.mostBytes() + sizes.pieceBytes()) {
            give();
        } else {
            abandon(Answer.refused("slots " + give.first() + " to " + give.last()
                    + " change faster than they can be copied; merge the shards when there are fewer writes"));
        }
    }

    private void give() {
        readyToGive = true;
        byte[] command = SlotMoves.encoded(give);
        int shard = host.groupId();
        String leader = context.owners().leaderOf(shard);
        if (leader == null || host.isLeader()) {
            context.owners().propose(host, command, onLoop(this::continueAfter), SlotMoves.GIVEN);
        } else {
            // Even if the leader reports that the command succeeded, the transfer must wait until the local replica has
            // applied the command.
            target.at(shard, leader).takeIn(command, onLoop(answer -> retry(answer.text())));
        }
    }

    private void checkMemory() {
        target.checkMemory(ReplicaFootprints.ofSlots(host, give.first(), give.last()), onLoop(answer -> {
            if (answer.state() == Answer.State.REFUSED) {
                abandon(answer);
                return;
            }
            if (answer.isDone()) {
                nextMemoryCheckBytes = sentBytes + sizes.mostBytes();
            }
            continueAfter(answer);
        }));
    }

    private void stepAfterGiving() {
        if (!copy.isValid()) {
            restart();
        }
        copy.finish();
        if (unconfirmed != null) {
            send(unconfirmed);
        } else {
            readPart();
        }
    }

    private void readPart() {
        ChunkCopy source = copy;
        context.later().run(onLoop(this::end), () -> {
            CopyPart part = source.next();
            EncodedPart encoded = new EncodedPart(SlotMoves.encoded(part), part.isLast());
            host.loop().executeUnlessEnded(() -> {
                unconfirmed = encoded;
                step();
            });
        });
    }

    private void send(EncodedPart part) {
        target.takeIn(part.command(), onLoop(answer -> {
            if (answer.state() == Answer.State.REFUSED) {
                end(Answer.later(answer.text()));
            } else if ((answer.isDone() && part.isLast()) || answer.equals(MergeTarget.ALREADY_OWNED)) {
                end(answer);
            } else {
                if (answer.isDone()) {
                    unconfirmed = null;
                    sentBytes += part.command().length;
                }
                continueAfter(answer);
            }
        }));
    }

    /** Takes the next step at once if a request has succeeded, and after a pause if the request must be repeated. */
    private void continueAfter(Answer answer) {
        if (answer.isDone()) {
            problem = "";
            progressNanos = host.loop().nowNanos();
            retries = 0;
            step();
        } else {
            retry(answer.text());
        }
    }

    private void retry(String why) {
        problem = why;
        // The request may have failed because the target shard has a new leader, so ask this node's replica of that
        // shard who leads it. Do not wait for the placement driver, which coordinates the merge, to announce the new
        // leader. The driver notifies only the node that leads the source shard, and this node may have lost that role
        // since the transfer began.
        String leader = context.owners().leaderOf(target.shard());
        if (leader != null) {
            target = target.at(target.shard(), leader);
        }
        host.loop().tickAt(ignored -> step(), host.loop().nowNanos() + Backoff.RESEND.nanos(retries));
        retries++;
    }

    private Consumer<Answer> onLoop(Consumer<Answer> callback) {
        return answer -> host.loop().executeUnlessEnded(() -> callback.accept(answer));
    }

    /**
     * Ends the transfer and asks the target shard to delete the data received so far. If the request is lost, the
     * target shard deletes the data after a timeout.
     */
    private void abandon(Answer outcome) {
        target.takeIn(SlotMoves.encoded(new DiscardCopy(copy.id())), ignored -> {});
        end(outcome);
    }

    /** Ends the transfer with the given outcome, unless it has already ended. */
    private void end(Answer outcome) {
        if (!hasEnded) {
            hasEnded = true;
            unconfirmed = null;
            copy.close();
            ended.accept(outcome);
        }
    }

    /** Ends the transfer soon. May be called from any thread. */
    void cancel(Answer outcome) {
        onLoop(this::end).accept(outcome);
    }
}
