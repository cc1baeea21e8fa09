package io.elastickv.embedded.internal.raft.core;

/**
 * The leader's lease (Ongaro, 6.4.1): while a majority of the voters has promised to elect nobody else there is no
 * later leader, so nothing can be committed that this one does not know of, and it answers reads without a round of
 * messages.
 *
 * <p>Each append message asks for a promise, and says when that was on this leader's clock. A follower promises from
 * when it has got the message, which is later, and says in its next answer which request that was for
 * ({@link LeasePromise}). So what a follower promised ends after the time asked for, counted from the request; a tenth
 * less is used, since clocks do not run equally fast.
 *
 * <p>Who hands the leadership over gives its lease up first, as the voters are then free to elect at once. It gets none
 * in the same term again: the order to campaign may arrive at any later time.
 */
final class LeaderLease {

    private final LeaseTimes times;
    private final Rules rules;

    private long beganNanos;
    private boolean givenUp = true;

    LeaderLease(LeaseTimes times, Rules rules) {
        this.times = times;
        this.rules = rules;
    }

    /** A term was won: whatever was promised before is void. */
    void begin(long nowNanos) {
        beganNanos = nowNanos;
        givenUp = !times.areUsed();
    }

    void giveUp() {
        givenUp |= rules.givesLeaseUp();
    }

    boolean isGivenUp() {
        return givenUp;
    }

    /** What a message of now says of when it asks: microseconds in this term, from 1 on; 0 if it does not ask. */
    long requestMicros(long nowNanos) {
        return givenUp ? 0 : (nowNanos - beganNanos) / 1_000 + 1;
    }

    /** For how long it asks. */
    long askedMicros() {
        return givenUp ? 0 : times.askedNanos() / 1_000;
    }

    /** The first request whose promises still last at {@code nowNanos}. */
    long firstGoodMicros(long nowNanos) {
        long over = nowNanos - beganNanos - rules.usableLease(askedMicros() * 1_000);
        return Math.max(1, Math.floorDiv(over, 1_000L) + 2);
    }
}
