package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.command.OwnershipCommand.GiveSlots;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Tracks the transfers that run on this node, at most one for each sending shard. A transfer sends the data of some
 * slots to another shard, as one step of a shard merge.
 *
 * <p>The placement driver, which coordinates merges, requests each transfer. A transfer can take much longer than the
 * driver waits for a response. The driver therefore repeats its request, and each response reports the transfer's
 * progress or outcome.
 */
final class ChunkTransfers {

    private record Refusal(GiveSlots give, Answer answer) {}

    private final ChunkTransfer.Context context;
    private final Map<Integer, ChunkTransfer> running = new ConcurrentHashMap<>();
    /** For each source shard, the reason why its latest transfer was refused. */
    private final Map<Integer, Refusal> refusals = new ConcurrentHashMap<>();

    ChunkTransfers(ChunkTransfer.Context context) {
        this.context = context;
    }

    /**
     * Answers a repeated request for a transfer that is running or was refused. Must be called on the source shard's
     * event loop.
     *
     * @param target the target shard with its latest known leader, whose name is empty if no leader is known
     * @return false if there is no such transfer, in which case {@code answer} is not called
     */
    boolean report(ShardHost host, GiveSlots give, TargetShard target, Consumer<Answer> answer) {
        int shard = host.groupId();
        ChunkTransfer transfer = running.get(shard);
        if (transfer != null && transfer.moves(host, give)) {
            if (!target.leader().isEmpty()) {
                transfer.sendTo(target);
            }
            answer.accept(Answer.later(transfer.progress()));
            return true;
        }
        Refusal refusal = refusals.get(shard);
        if (refusal == null
                || !refusal.give().equals(give)
                || SlotMoves.isGiven(host.stateMachine().ownership(), give)) {
            return false;
        }
        answer.accept(refusal.answer());
        return true;
    }

    /** Starts a transfer, and passes its outcome to {@code answer}. Must be called on the source shard's event loop. */
    void start(ShardHost host, GiveSlots give, TargetShard target, Consumer<Answer> answer) {
        host.loop().assertInLoop();
        int shard = host.groupId();
        refusals.remove(shard);
        AtomicReference<ChunkTransfer> self = new AtomicReference<>();
        ChunkTransfer transfer = new ChunkTransfer(context, host, give, target, outcome -> {
            if (outcome.state() == Answer.State.REFUSED) {
                refusals.put(shard, new Refusal(give, outcome));
            }
            running.remove(shard, self.get());
            answer.accept(outcome);
        });
        self.set(transfer);
        ChunkTransfer earlier = running.put(shard, transfer);
        if (earlier != null) {
            earlier.cancel(Answer.later("a later transfer of slots has started"));
        }
        transfer.step();
    }
}
