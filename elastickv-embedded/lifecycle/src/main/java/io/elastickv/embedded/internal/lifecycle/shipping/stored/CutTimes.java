package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the last cut before a wanted time, although the shipper's clock may have been wrong for a while. Not
 * thread-safe.
 *
 * <p>If the cuts' times step back, either the cuts before the step were ahead, or the cuts after the step were behind.
 * The jump forward that belongs to the step tells which, if the shipper has recorded its clock's jumps. Otherwise, a
 * pause in the writes looks like a jump. In doubt, the cuts count as behind, which gives the earlier state. A cut that
 * was ahead is never chosen, but a later cut includes its writes. A cut that was behind gets its predecessor's time.
 */
final class CutTimes {
    private static final Logger LOG = LoggerFactory.getLogger(CutTimes.class);

    /** A clock that is ahead for longer than this time is taken as correct. */
    private static final long LONGEST_ERROR_MILLIS = 600_000;

    /** The precision with which times are compared. Closer cuts are not all kept, so that the list stays small. */
    private static final long PRECISION_MILLIS = 1_000;

    /**
     * A place in the log.
     *
     * @param period the index of the period
     * @param number the number of cuts since the period's first state
     * @param followsJump whether the log records that the clock has jumped between the previous cut and this one
     */
    record Cut(int period, long number, long millis, boolean followsJump) {}

    private final long wantedMillis;
    private final long nowMillis;
    private final List<Cut> cuts = new ArrayList<>();

    /** The least time of the newest cuts that all follow the wanted time, or the maximum if there are none. */
    private long lateSinceMillis = Long.MAX_VALUE;

    CutTimes(long wantedMillis, long nowMillis) {
        this.wantedMillis = wantedMillis;
        this.nowMillis = nowMillis;
    }

    /** Adds the next cut of the log. */
    void add(Cut cut) {
        int size = cuts.size();
        if (size >= 2 && isNeedless(cuts.get(size - 2).millis, cuts.get(size - 1).millis, cut.millis)) {
            cuts.remove(size - 1);
        }
        cuts.add(cut);
        lateSinceMillis = cut.millis > wantedMillis ? Math.min(lateSinceMillis, cut.millis) : Long.MAX_VALUE;
    }

    private boolean isNeedless(long before, long millis, long after) {
        return before <= millis
                && millis <= after
                && after - before < PRECISION_MILLIS
                && (after <= wantedMillis || before > wantedMillis);
    }

    /** Returns whether the newest cut follows the wanted time. */
    boolean hasPassed() {
        return lateSinceMillis != Long.MAX_VALUE;
    }

    /** Returns whether further cuts are needless. */
    boolean isSettled() {
        return hasPassed() && cuts.get(cuts.size() - 1).millis - lateSinceMillis >= LONGEST_ERROR_MILLIS;
    }

    /** Returns how far the clock may have been behind at the first cut. A jump forward would have left a pause. */
    long longestPauseMillis() {
        long longest = isSettled() || cuts.isEmpty()
                ? 0
                : Math.min(LONGEST_ERROR_MILLIS, nowMillis - cuts.get(cuts.size() - 1).millis);
        for (int i = 1; i < cuts.size(); i++) {
            longest = Math.max(longest, cuts.get(i).millis - cuts.get(i - 1).millis);
        }
        return longest;
    }

    /** Returns the last cut that is not later than the wanted time. */
    Optional<Cut> find() {
        Deque<Cut> trusted = new ArrayDeque<>();
        for (int i = 0; i < cuts.size(); i++) {
            Cut cut = cuts.get(i);
            if (i > 0 && cut.millis < cuts.get(i - 1).millis) {
                warnIfAmbiguous(trusted.getLast().millis, cut.millis);
                if (wasAhead(trusted, i)) {
                    while (!trusted.isEmpty() && trusted.getLast().millis > cut.millis) {
                        trusted.removeLast();
                    }
                }
            }
            long millis = trusted.isEmpty() ? cut.millis : Math.max(cut.millis, trusted.getLast().millis);
            trusted.add(new Cut(cut.period, cut.number, millis, cut.followsJump));
        }
        return trusted.stream().filter(cut -> cut.millis <= wantedMillis).reduce((older, newer) -> newer);
    }

    /** Judges the step back that precedes a cut. */
    private boolean wasAhead(Deque<Cut> trusted, int index) {
        Cut high = trusted.getLast();
        Cut low = cuts.get(index);
        long step = high.millis - low.millis;
        Cut firstAhead = high;
        long gapBefore = Long.MAX_VALUE;
        for (Iterator<Cut> earlier = trusted.descendingIterator(); earlier.hasNext(); ) {
            Cut cut = earlier.next();
            if (cut.millis <= low.millis) {
                gapBefore = firstAhead.millis - cut.millis;
                break;
            }
            firstAhead = cut;
        }
        int end = index;
        while (end < cuts.size() && cuts.get(end).millis < high.millis) {
            end++;
        }
        long lastBehind = cuts.get(end - 1).millis;
        boolean isShorter = high.millis - firstAhead.millis < lastBehind - low.millis;
        if (high.millis > nowMillis || gapBefore < step - PRECISION_MILLIS) {
            return high.millis > nowMillis;
        } else if (!low.followsJump) {
            long gapAfter = (end < cuts.size() ? cuts.get(end).millis : nowMillis) - lastBehind;
            return (gapBefore == Long.MAX_VALUE && isShorter) || gapAfter < step - PRECISION_MILLIS;
        }
        boolean jumpsForwardAfterwards = end < cuts.size() && cuts.get(end).followsJump;
        if (!jumpsForwardAfterwards
                && !firstAhead.followsJump
                && end < cuts.size()
                && cuts.get(end).millis - lastBehind >= step - PRECISION_MILLIS) {
            return isShorter; // The clock has jumped forward during a restart, which the log does not record.
        }
        return !jumpsForwardAfterwards || (firstAhead.followsJump && isShorter);
    }

    private void warnIfAmbiguous(long high, long low) {
        if (high - low >= PRECISION_MILLIS && low <= wantedMillis && wantedMillis < high) {
            LOG.warn(
                    "the clock of the node that shipped the log went back from {} to {}, so the log has the time {}"
                            + " twice. The export uses the more plausible one; check the exported data",
                    Instant.ofEpochMilli(high),
                    Instant.ofEpochMilli(low),
                    Instant.ofEpochMilli(wantedMillis));
        }
    }
}
