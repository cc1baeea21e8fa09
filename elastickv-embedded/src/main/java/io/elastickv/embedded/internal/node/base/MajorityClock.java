package io.elastickv.embedded.internal.node.base;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The time of day as most members have it, in milliseconds since 1970: this node's own clock as long as there are
 * others on both sides of it, or near it, and else the median of all, the earlier one of two. So one wrong clock ends
 * no lives, whoever leads. What the others say is compared with a clock that nobody sets, so a jump of the own one is
 * seen at once. Thread-safe.
 */
public final class MajorityClock implements LongSupplier {

    /** Ordinary clocks differ by less, and so do the times that news take. */
    private static final long TOLERANCE_MILLIS = 1_000;

    private static final long FAR = Long.MAX_VALUE / 4;

    /** By how much the two clocks are ahead of the steady one between which the own one has to be. */
    private record Bounds(long earlier, long later) {}

    private final LongSupplier own;
    private final LongSupplier steady;
    private final Map<String, Long> aheadMillis = new ConcurrentHashMap<>();
    /** Null while no other clock is known. */
    private volatile @Nullable Bounds bounds;

    /**
     * Knows only this node's clock.
     *
     * @param own the time of day here
     * @param steady counts milliseconds, whatever becomes of the time of day
     */
    public MajorityClock(LongSupplier own, LongSupplier steady) {
        this.own = own;
        this.steady = steady;
    }

    /** The clock of a member says {@code millis} now. */
    public void heard(String node, long millis) {
        aheadMillis.put(node, millis - steady.getAsLong());
        bound();
    }

    /** What the clock of {@code node} says is not known any more. */
    public void lost(String node) {
        aheadMillis.remove(node);
        bound();
    }

    private synchronized void bound() {
        long[] others = aheadMillis.values().stream()
                .mapToLong(Long::longValue)
                .sorted()
                .toArray();
        int median = others.length / 2; // among all, once the own one is put in its place
        bounds = others.length == 0 ? null : new Bounds(median == 0 ? -FAR : others[median - 1], others[median]);
    }

    /** What this node's clock says by itself. */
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
