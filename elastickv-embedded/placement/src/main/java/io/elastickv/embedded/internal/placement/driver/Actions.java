package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The requests that the placement driver can send to shards and nodes. Implementations are thread-safe.
 *
 * <p>Every request is idempotent, so any node may repeat it. Each method blocks for at most about one second. If the
 * work has started but not finished by then, the work continues in the background. The caller repeats the request to
 * learn the result.
 *
 * <p>An unanswered request may still take effect minutes later, because a broken connection or the shard's Raft log can
 * delay it. A shard could thus execute a split or merge request after the caller has aborted the operation. To prevent
 * this, the caller must call {@link #fence} before aborting. That call makes the shard ignore the delayed request.
 */
public interface Actions {

    /**
     * Adds a replica as a learner, and promotes the learner to a voter once it has caught up. The answer is "done" when
     * the replica is a voter.
     */
    Answer addReplica(int shard, String node);

    /** Adds a learner on a disposable node. The answer is "done" when the replica has caught up. */
    Answer addLearner(int shard, String node);

    /**
     * Removes a voter or a learner. The answer is "done" when the node has no replica of the shard.
     *
     * @param leastVoters the shard's leader refuses to remove a voter if fewer voters would remain. The limit has no
     *     effect until cluster version 3 is active.
     */
    Answer removeReplica(int shard, String node, int leastVoters);

    /** Transfers the shard's leadership to the node. The answer is "done" when the node is the leader. */
    Answer transfer(int shard, String node);

    /**
     * Splits a shard by appending an entry to its log. The slots from {@code firstSlot} onwards move to a new shard on
     * the same nodes.
     *
     * @param expectedEpoch the epoch that the shard to be split must have. An epoch is the version number of a shard's
     *     set of slots. If the shard has another epoch, the split has no effect.
     * @param epoch the parent's epoch after the split
     */
    Answer split(int parent, long expectedEpoch, long epoch, int firstSlot, int child, long childEpoch);

    /**
     * Returns the slots that the shard owns, or null if the shard does not respond. The result reflects all changes
     * that completed before the call.
     */
    @Nullable
    Ownership ownership(int shard);

    /**
     * Chooses the slots that a merge moves next. The result is a range that starts at the slot {@code first}, and that
     * the shard can hand over to its neighbor in one step.
     */
    Measure measure(int shard, int first);

    /**
     * The result of {@link #measure}.
     *
     * @param answer "done" if the chunk has been determined
     * @param last the last slot of the chunk
     */
    record Measure(Answer answer, int last) {}

    /**
     * Makes {@code shard} stop serving the slots in {@code piece}, as one step of a merge. The shard {@code to} can
     * then take over these slots. This request does not delete the slots' data from {@code shard}.
     *
     * @param expectedEpoch the epoch that the shard must have. An epoch is the version number of a shard's set of
     *     slots. If the shard has another epoch, the request has no effect.
     * @param epoch the shard's epoch after the release
     */
    Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to);

    /**
     * Makes {@code shard} take over the slots in {@code piece} and their data, as one step of a merge. The shard
     * {@code from} has already stopped serving these slots.
     *
     * <p>Both shards use the same epoch (the version number of a shard's set of slots) for one handover of slots. For
     * example, if the giving shard {@code from} changed to epoch 8 when it stopped serving the slots, pass 8 as
     * {@code epoch}. The receiving {@code shard} then changes to epoch 8 when it takes the slots over.
     */
    Answer absorb(int shard, int from, long epoch, SlotRange piece);

    /**
     * Deletes the data of slots that the shard has handed over to another shard in a merge. {@code epoch} identifies
     * the handover. It is the version number that the shard's set of slots got when the shard stopped serving those
     * slots.
     */
    Answer drop(int shard, long epoch);

    /**
     * Prevents a delayed {@link #split} or {@link #give} request from taking effect on the shard. Every shard has an
     * epoch, which is the version number of its set of slots. The delayed request is valid only while the epoch is
     * {@code expectedEpoch}. This method changes the epoch to {@code epoch}, so the shard ignores the delayed request.
     *
     * <p>The answer "done" does not prove that the delayed {@code split} or {@code give} request was cancelled. "Done"
     * means only that the shard's epoch (the version number of its set of slots) is no longer {@code expectedEpoch}.
     * The delayed request may have arrived first and changed the epoch itself.
     *
     * @param epoch the shard's new epoch (the version number of its set of slots). The shard gets this epoch only if
     *     this call arrives before the {@code split} or {@code give} request that it cancels. The shard keeps its slots
     */
    Answer fence(int shard, long expectedEpoch, long epoch);

    /** Permanently deletes, on the given nodes, the replicas of a shard that has no slots left. */
    Answer removeShard(int shard, List<String> nodes);
}
