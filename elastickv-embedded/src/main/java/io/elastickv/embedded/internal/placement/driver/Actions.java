package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Answer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The requests that the placement driver can send to shards and nodes. Implementations are thread-safe.
 *
 * <p>Every request is idempotent, so the same node or another node may repeat it. A method blocks for at most about one
 * second. Work that has started by then continues in the background, and the driver repeats the request to learn the
 * result.
 *
 * <p>An unanswered request may take effect at any later time, because a broken connection or the shard's log can delay
 * the request for minutes. The driver must {@link #fence} a request that is no longer allowed to take effect.
 */
public interface Actions {

    /**
     * Adds a replica as a learner, and promotes the learner to a voter once it has caught up. The answer is "done" when
     * the replica is a voter.
     */
    Answer addReplica(int shard, String node);

    /** Removes a voter or a learner. The answer is "done" when the node has no replica of the shard. */
    Answer removeReplica(int shard, String node);

    /** Transfers the shard's leadership to the node. The answer is "done" when the node is the leader. */
    Answer transfer(int shard, String node);

    /**
     * Splits a shard by appending an entry to its log. The slots from {@code firstSlot} onwards move to a new shard on
     * the same nodes.
     *
     * @param expectedEpoch the epoch that the parent must have; the entry has no effect in any other epoch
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
     * Determines the next merge chunk, which is the range of slots from {@code first} onwards that the shard can
     * release in one step.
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
     * Makes a shard release a merge chunk to the shard {@code to}. The releasing shard stops serving the chunk's slots
     * but keeps their data.
     *
     * @param expectedEpoch the epoch that the shard must have; the request has no effect in any other epoch
     * @param epoch the shard's epoch after the release
     */
    Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to);

    /**
     * Makes {@code shard} absorb the merge chunk that the shard {@code from} released in {@code epoch}. Afterwards,
     * {@code shard} has that epoch too.
     */
    Answer absorb(int shard, int from, long epoch, SlotRange piece);

    /** Deletes the data of the merge chunk that the shard released in {@code epoch}. */
    Answer drop(int shard, long epoch);

    /**
     * Prevents every pending {@link #split} or {@link #give} that expects {@code expectedEpoch} from taking effect on
     * the shard. The answer is "done" when the shard has a different epoch, which is also the case if the split or the
     * release has already taken effect.
     *
     * @param epoch the shard's new epoch if no such request has taken effect; the shard's slots stay the same
     */
    Answer fence(int shard, long expectedEpoch, long epoch);

    /** Permanently deletes, on the given nodes, the replicas of a shard that has no slots left. */
    Answer removeShard(int shard, List<String> nodes);
}
