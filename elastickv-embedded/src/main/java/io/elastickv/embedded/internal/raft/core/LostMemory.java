package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.RaftMessage.MemoryLost;
import io.elastickv.embedded.internal.raft.core.RaftMessage.RecoverUpTo;
import org.jspecify.annotations.Nullable;

/**
 * A member whose log may miss, at its end, entries that it has acknowledged: it must not vote as if it had them, for
 * with its vote somebody could be elected who misses them too.
 *
 * <p>It asks its leader where the leader's log ends, with a number that no earlier request had, so the answer is from
 * after the loss. What the member ever acknowledged and what anybody counts on is at or before that index in the
 * leader's log: it was acknowledged to this leader, or to an earlier one and is committed, or will never be. When the
 * member has all of it on its disk again it is as good as before. Another leader is asked anew. Term and vote are never
 * lost, so what it acknowledges now is true.
 *
 * <p>If so many have lost their memory that there is no leader to ask, their operators may accept the loss. Then they
 * vote, and their votes say what they may have forgotten ({@link Ballot}). The group goes on from the log of the one
 * that is elected. What others have in its place was never committed, for all that anybody can know from now on: be it
 * in their logs or in their checkpoints, which may be ahead of them. So no member takes for granted that its committed
 * entries are those of its leader: it serves no reads, and acknowledges nothing, beyond the point up to which it has
 * seen that they are ({@link Follower}). If it cannot tell from what the leader sends, it asks, as above: the leader
 * then begins anew at the end of its log, and comes to where both logs agree. If that is before all that this member
 * has, or if it has committed something else, the member gives up all it has and gets the state of the leader
 * ({@link CoreState#contradicted}).
 */
final class LostMemory {

    /**
     * For so long a leader may seem to have another history without having one: it begins anew at the end of its log
     * when it is asked, and is told where ours ends; and one that was deposed, and lacks what its successor has
     * committed and we have in a snapshot, does not know for a timeout.
     */
    private static final int DOUBTFUL_TIMEOUTS = 3;

    private final CoreState s;
    private final Follower follower;

    private long context;
    private boolean asked;
    private boolean answered;
    private long recoverUpTo;
    private long askedAtNanos;
    private long matchedAtNanos;
    /** When the leader of now was heard of first. */
    private long leaderSinceNanos;

    /**
     * Creates the state of one incarnation.
     *
     * @param firstContext random, see {@link MemoryLost}
     */
    LostMemory(CoreState state, Follower follower, long firstContext) {
        s = state;
        this.follower = follower;
        context = firstContext;
    }

    boolean isLost() {
        return s.loss.isLost();
    }

    void forgetLeader() {
        asked = false;
        answered = false;
        leaderSinceNanos = s.nowNanos;
    }

    /** The leader has sent something that fits: it has a true idea of where we are. */
    void matched() {
        matchedAtNanos = s.nowNanos;
        recovered();
    }

    void onRecoverUpTo(RecoverUpTo m) {
        if (m.context() != context) {
            return;
        }
        if (follower.isInDoubt()
                && s.nowNanos - leaderSinceNanos > DOUBTFUL_TIMEOUTS * s.config.electionTimeoutNanos()) {
            throw s.contradicted("the log of the leader, which ends at " + m.lastIndex()
                    + ", does not meet that of this member, which begins at " + s.log.firstIndex());
        }
        if (!answered) {
            answered = true;
            recoverUpTo = m.lastIndex();
            recovered();
        }
    }

    /** More may be recovered than before. */
    void recovered() {
        if (isLost() && answered && follower.ackableIndex() >= recoverUpTo) {
            s.remember();
        }
    }

    /** Where the log ends now, and whether it is the leader's, is to be found out anew. */
    void snapshotInstalled() {
        recovered();
        if (isLost()) {
            asked = false;
            answered = false;
            context++; // an answer that is on its way is about the log of before
        }
    }

    void build(String leader) {
        if (dueInNanos(leader) <= 0) {
            asked = true;
            askedAtNanos = s.nowNanos;
            matchedAtNanos = s.nowNanos;
            context++;
            s.out.send(leader, new MemoryLost(s.election.term(), context));
        }
    }

    /** Nanoseconds until a request is to be sent, not positive if it is now; {@link Long#MAX_VALUE} for never. */
    long dueInNanos(@Nullable String leader) {
        if (leader == null || !(isLost() || follower.isInDoubt())) {
            return Long.MAX_VALUE;
        }
        if (!asked) {
            return 0;
        }
        // An acknowledgement of before the loss may have reached the leader after the request; then nothing it sends
        // fits any more, and it has to be asked again.
        return answered
                ? matchedAtNanos + s.config.electionTimeoutNanos() / 2 - s.nowNanos
                : askedAtNanos + s.config.heartbeatIntervalNanos() - s.nowNanos;
    }
}
