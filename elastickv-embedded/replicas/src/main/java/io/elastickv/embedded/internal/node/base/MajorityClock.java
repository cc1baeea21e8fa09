package io.elastickv.embedded.internal.node.base;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A wall clock that follows the majority of the cluster's members, in milliseconds since 1970. If this node's time is
 * close to the median of all known clocks, the clock returns this node's time. Otherwise it returns the median. With an
 * even number of clocks, the median is the earlier of the two middle clocks.
 *
 * <p>Keys expire by the time of a shard's leader. Because the leader uses this clock, a single wall clock that runs
 * ahead does not make keys expire early, even if it is the leader's own.
 *
 * <p>This class stores each other member's time as an offset from this node's monotonic clock. If this node's wall
 * clock jumps, the stored times are unaffected. The jump is therefore detected immediately, as a difference from the
 * other members' times. Thread-safe.
 */
public final class MajorityClock implements LongSupplier {

    /**
     * How far this node's clock may be from the median of the members' clocks and still be trusted. Correctly set
     * clocks normally differ by less than this. The status messages that report the members' times also take less than
     * this to arrive.
     */
    private static final long TOLERANCE_MILLIS = 1_000;

    private static final long FAR = Long.MAX_VALUE / 4;

    /**
     * The earliest and the latest time that this node's clock could show and still be the median of all members'
     * clocks. For example, if the two other members show 12:00:01 and 12:00:03, those two times are the bounds.
     *
     * <p>Each bound is stored as an offset from this node's monotonic clock, in milliseconds. The bounds therefore
     * advance as time passes.
     */
    private record Bounds(long earlier, long later) {
        boolean mayMove(long before, long after) {
            return before != after && Math.max(before, after) >= earlier && Math.min(before, after) <= later;
        }
    }

    private final LongSupplier own;
    private final LongSupplier steady;
    private final Map<String, Long> aheadMillis = new ConcurrentHashMap<>();
    /** Null while no other member's clock is known. */
    private volatile @Nullable Bounds bounds;

    /**
     * Creates a clock that initially knows only this node's time.
     *
     * @param own this node's wall clock, in milliseconds since 1970
     * @param steady a monotonic clock in milliseconds
     */
    public MajorityClock(LongSupplier own, LongSupplier steady) {
        this.own = own;
        this.steady = steady;
    }

    /** Records that the wall clock of {@code node} currently shows {@code millis}. */
    public synchronized void recordTime(String node, long millis) {
        long ahead = millis - steady.getAsLong();
        Long before = aheadMillis.put(node, ahead);
        Bounds known = bounds;
        // Most reports cannot move the median, and a large cluster sends many.
        if (before == null || known == null || known.mayMove(before, ahead)) {
            bound();
        }
    }

    /** Forgets the clock of {@code node}. */
    public void lost(String node) {
        aheadMillis.remove(node);
        bound();
    }

    private synchronized void bound() {
        long[] others = aheadMillis.values().stream()
                .mapToLong(Long::longValue)
                .sorted()
                .toArray();
        int median = others.length / 2; // The position of the median once this node's clock is inserted.
        bounds = others.length == 0 ? null : new Bounds(median == 0 ? -FAR : others[median - 1], others[median]);
    }

    /** Returns this node's wall clock time without correction. */
    public long ownMillis() {
        return own.getAsLong();
    }

    @Override
    public long getAsLong() {
        long here = own.getAsLong();
        Bounds known = bounds;
        if (known == null) {
            return here;
        }
        long ahead = here - steady.getAsLong();
        if (ahead > known.later + TOLERANCE_MILLIS) {
            return here - ahead + known.later;
        }
        return ahead < known.earlier - TOLERANCE_MILLIS ? here - ahead + known.earlier : here;
    }
}
