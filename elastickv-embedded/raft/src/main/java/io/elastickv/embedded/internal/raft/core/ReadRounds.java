package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.ReadFailure;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the ReadIndex protocol (Ongaro, 6.4), which provides linearizable reads without writing log entries or
 * relying on clocks.
 *
 * <p>Before it serves reads, the leader confirms its leadership in a ReadIndex round. In a round, the leader sends an
 * append request to each follower and waits for a majority to respond.
 *
 * <p>Only one ReadIndex round is in progress at a time. All reads that arrive during a round share the next round,
 * including the reads that followers have forwarded. Under a higher load, each round therefore serves more reads.
 *
 * <p>Each ReadIndex round (one check of the leadership for reads) has a number. Every append request carries the
 * current number, and every response repeats it. A round is confirmed when a majority has responded with the round's
 * number or a higher number. The confirmation proves that no newer leader existed when the round began.
 *
 * <p>On a follower, all pending reads share one ReadIndex request to the leader. The follower has only one such request
 * in flight at a time. If the leader and the requesting follower together form a majority, the leader responds without
 * contacting the other followers; see {@link SafetyRules#confirmsItsOwnReads}.
 */
final class ReadRounds {

    private final RaftConfig config;
    private final LongSupplier committed;
    private long timeoutNanos;
    private long resendNanos;

    // State that is used on the leader.
    private long round;
    private ReadQueue waiting = new ReadQueue();
    private ReadQueue inRound = new ReadQueue();
    private final ReadQueue confirmed = new ReadQueue();
    private long roundReadIndex;
    private long roundWallMillis;

    // State that is used on a follower.
    private ReadQueue toForward = new ReadQueue();
    private ReadQueue forwarded = new ReadQueue();
    private long forwardContext;
    private long forwardSentNanos;

    /**
     * Creates the read state when the member starts.
     *
     * @param firstContext a random initial request number, so that a response to a request from before a restart is not
     *     mistaken for a response to a new request
     */
    ReadRounds(RaftConfig config, long firstContext, LongSupplier committed) {
        this.committed = committed;
        this.config = config;
        forwardContext = firstContext;
        stretchTimeouts(1);
    }

    /** See {@link RaftCore#stretchTimeouts}. */
    void stretchTimeouts(double factor) {
        timeoutNanos = (long) (factor * (double) config.electionTimeoutNanos());
        resendNanos = (long) (factor * (double) config.heartbeatIntervalNanos());
    }

    long round() {
        return round;
    }

    /** Resets the round number, which starts at 0 in each term. */
    void beginTerm() {
        round = 0;
    }

    /**
     * Queues a read until the leader's next check of its leadership (ReadIndex round). {@code origin} is the follower
     * that forwarded the read, or null for a local read.
     */
    void addOnLeader(@Nullable String origin, long context, long nowNanos) {
        waiting.add(origin, context, nowNanos + timeoutNanos);
    }

    /** Queues a read from the follower {@code origin} that needs no ReadIndex round. */
    void addConfirmed(String origin, long context, long nowNanos) {
        confirmed.add(origin, context, nowNanos + timeoutNanos);
    }

    void answerConfirmed(long term, long readIndex, long wallMillis, Effects out) {
        answer(confirmed, term, readIndex, wallMillis, out);
    }

    void addOnFollower(long context, long nowNanos) {
        toForward.add(null, context, nowNanos + timeoutNanos);
    }

    /**
     * Starts a ReadIndex round if reads are pending and no round is in progress. The caller must first check that the
     * leader may serve reads.
     *
     * @return whether a round was started
     */
    boolean startRound(long readIndex, long wallMillis) {
        if (waiting.isEmpty() || !inRound.isEmpty()) {
            return false;
        }
        ReadQueue free = inRound;
        inRound = waiting;
        waiting = free;
        round++;
        roundReadIndex = readIndex;
        roundWallMillis = wallMillis;
        return true;
    }

    boolean roundInProgress() {
        return !inRound.isEmpty();
    }

    /** Answers all reads of the current round. */
    void roundConfirmed(long term, Effects out) {
        answer(inRound, term, roundReadIndex, roundWallMillis, out);
    }

    /** Answers all queued reads without a ReadIndex round. The caller must hold a read lease. */
    void answerWaiting(long term, long readIndex, long wallMillis, Effects out) {
        answer(waiting, term, readIndex, wallMillis, out);
    }

    private void answer(ReadQueue reads, long term, long index, long wallMillis, Effects out) {
        for (int i = 0; i < reads.size(); i++) {
            String origin = reads.origin(i);
            if (origin == null) {
                out.readReady(reads.context(i), index, wallMillis);
            } else {
                long known = Math.min(index, committed.getAsLong());
                out.send(
                        origin,
                        new RaftMessage.ReadIndexResponse(
                                term, reads.context(i), known, wallMillis, true, index > known ? index : 0));
            }
        }
        reads.clear();
    }

    boolean isEmpty() {
        return !anyOnLeader() && toForward.isEmpty() && forwarded.isEmpty();
    }

    boolean anyOnLeader() {
        return !waiting.isEmpty() || !inRound.isEmpty();
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    /** Returns the request that the follower should send to the leader, or null if no request is due. */
    RaftMessage.@Nullable ReadIndexRequest nextRequest(long term, long nowNanos) {
        if (forwarded.isEmpty()) {
            if (toForward.isEmpty()) {
                return null;
            }
            ReadQueue free = forwarded;
            forwarded = toForward;
            toForward = free;
            forwardContext++;
        } else if (nowNanos - forwardSentNanos < resendNanos) {
            return null;
        }
        forwardSentNanos = nowNanos;
        return new RaftMessage.ReadIndexRequest(term, forwardContext);
    }

    /**
     * Postpones resending this follower's ReadIndex request to the leader, because the follower cannot use a response
     * yet.
     *
     * <p>A follower cannot serve reads until it has verified that its committed entries match the leader's log.
     * (Committed entries can differ after an operator has accepted data loss.) The follower calls this method
     * repeatedly while the verification is pending.
     */
    void holdRequest(long nowNanos) {
        if (nowNanos - forwardSentNanos >= resendNanos) {
            forwardSentNanos = nowNanos;
        }
    }

    boolean requestDue(long nowNanos) {
        return forwarded.isEmpty() ? !toForward.isEmpty() : nowNanos - forwardSentNanos >= resendNanos;
    }

    /** Returns whether {@code context} identifies the request that is in flight. */
    boolean isCurrentRequest(long context) {
        return !forwarded.isEmpty() && context == forwardContext;
    }

    void requestAnswered(long index, long leaderWallMillis, Effects out) {
        for (int i = 0; i < forwarded.size(); i++) {
            out.readReady(forwarded.context(i), index, leaderWallMillis);
        }
        forwarded.clear();
    }

    void requestRefused(ReadFailure reason, @Nullable String leaderHint, Effects out) {
        fail(forwarded, reason, leaderHint, out);
    }

    /**
     * Fails all local reads, and drops without a response all reads that followers have forwarded. A follower notices
     * that its read has failed when the read times out or the term changes.
     */
    void failAll(ReadFailure reason, @Nullable String leaderHint, Effects out) {
        confirmed.clear();
        fail(inRound, reason, leaderHint, out);
        fail(waiting, reason, leaderHint, out);
        fail(forwarded, reason, leaderHint, out);
        fail(toForward, reason, leaderHint, out);
    }

    void expire(long nowNanos, @Nullable String leaderHint, Effects out) {
        expire(inRound, nowNanos, leaderHint, out);
        expire(waiting, nowNanos, leaderHint, out);
        expire(forwarded, nowNanos, leaderHint, out);
        expire(toForward, nowNanos, leaderHint, out);
    }

    /**
     * Returns the nanoseconds until a read times out or a request must be sent again, or {@link Long#MAX_VALUE} if no
     * read is pending.
     */
    long dueInNanos(long nowNanos) {
        long due = Math.min(
                Math.min(deadlineIn(inRound, nowNanos), deadlineIn(waiting, nowNanos)),
                Math.min(deadlineIn(forwarded, nowNanos), deadlineIn(toForward, nowNanos)));
        return forwarded.isEmpty() ? due : Math.min(due, forwardSentNanos + resendNanos - nowNanos);
    }

    private static long deadlineIn(ReadQueue queue, long nowNanos) {
        return queue.isEmpty() ? Long.MAX_VALUE : queue.firstDeadlineNanos() - nowNanos;
    }

    private void expire(ReadQueue queue, long nowNanos, @Nullable String leaderHint, Effects out) {
        while (!queue.isEmpty() && nowNanos - queue.firstDeadlineNanos() >= 0) {
            if (queue.origin(0) == null) {
                out.readFailed(queue.context(0), ReadFailure.TIMEOUT, leaderHint);
            }
            queue.removeFirst();
        }
    }

    private void fail(ReadQueue queue, ReadFailure reason, @Nullable String leaderHint, Effects out) {
        for (int i = 0; i < queue.size(); i++) {
            if (queue.origin(i) == null) {
                out.readFailed(queue.context(i), reason, leaderHint);
            }
        }
        queue.clear();
    }
}
