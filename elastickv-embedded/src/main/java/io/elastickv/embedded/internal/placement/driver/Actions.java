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
 * <p>An unanswered request may take effect at any later time, because it can be held up for minutes by a broken
 * connection or in the shard's Raft log. A split or merge request could thus take effect after the placement driver has
 * aborted the operation. To prevent this, the driver must call {@link #fence} before it aborts, which makes the shard
 * ignore the delayed request.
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
     * @param expectedEpoch the epoch (the version of the slot ownership) that the parent must have; the entry has no
     *     effect in any other epoch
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
     * Determines the next chunk of a merge. The chunk is the range of slots from {@code first} onwards that the shard
     * can hand over to its neighbor in one step.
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
     * Makes a shard release a chunk of its slots, so that the shard {@code to} can take them over in a merge. The
     * releasing shard stops serving these slots but keeps their data.
     *
     * @param expectedEpoch the epoch (the version of the slot ownership) that the shard must have; the request has no
     *     effect in any other epoch
     * @param epoch the shard's epoch after the release
     */
    Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to);

    /**
     * Makes {@code shard} take over the slots, and their data, that the shard {@code from} has given up in a merge.
     * Each shard has an epoch, a version number for the set of slots that it owns. {@code epoch} is the epoch that
     * {@code from} got when it gave up the slots, and it becomes the epoch of {@code shard} too.
     */
    Answer absorb(int shard, int from, long epoch, SlotRange piece);

    /**
     * Deletes the shard's copy of the slots that it has released in a merge. The release is identified by
     * {@code epoch}, the version of the slot ownership that resulted from it.
     */
    Answer drop(int shard, long epoch);

    /**
     * Prevents a delayed {@link #split} or {@link #give} request from taking effect on the shard. Such a request
     * applies only while the shard's epoch (a version number for the set of slots that it owns) is
     * {@code expectedEpoch}. This method invalidates the request by changing the shard's epoch to {@code epoch}.
     *
     * <p>The answer is "done" as soon as the shard's epoch is no longer {@code expectedEpoch}. A split or give request
     * also changes the epoch, so "done" can also mean that the delayed request took effect first.
     *
     * @param epoch the shard's new epoch if no such request has taken effect; the shard's slots stay the same
     */
    Answer fence(int shard, long expectedEpoch, long epoch);

    /** Permanently deletes, on the given nodes, the replicas of a shard that has no slots left. */
    Answer removeShard(int shard, List<String> nodes);
}
