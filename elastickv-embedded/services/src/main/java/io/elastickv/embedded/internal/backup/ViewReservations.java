package io.elastickv.embedded.internal.backup;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides who may open the next copy-on-write view of one shard. A shard supports only one view at a time. Every
 * checkpoint needs a view. An export needs a view too, unless the export covers only a small map.
 *
 * <p>An export needs copy-on-write views of all shards at the same time. If several exports compete, all shards must
 * therefore serve the same export first. Every shard prefers the export that started earliest, according to the clocks
 * of the exporting nodes. A wrong clock only changes the order of the exports. This class is thread-safe.
 */
final class ViewReservations {
    /**
     * How long a shard stays reserved for an export unless the exporting node renews the reservation. A healthy
     * exporting node acts much sooner: it either renews the reservation, or uses the reservation by asking the shard to
     * pause its writes.
     */
    static final long RESERVED_NANOS = 2_000_000_000L;

    /**
     * How long a shard refuses new exports after an export has closed its copy-on-write view. The gap lets a checkpoint
     * start, which needs such a view too.
     *
     * <p>Without a gap between exports, back-to-back exports would prevent all checkpoints, and the log would grow
     * without bound. Consistent scans count too, because they are implemented as exports.
     */
    static final long CHECKPOINT_GAP_NANOS = 250_000_000L;

    private record Reservation(long export, long startMillis, long renewedNanos) {}

    private static final Comparator<Reservation> OLDEST_FIRST =
            Comparator.comparingLong(Reservation::startMillis).thenComparingLong(Reservation::export);

    private final Map<Long, Reservation> reservations = new HashMap<>();
    private long gapEndNanos;

    ViewReservations(long nowNanos) {
        gapEndNanos = nowNanos;
    }

    /** Creates or renews a reservation. Returns whether the export is the next to open a view. */
    synchronized boolean reserve(long export, long startMillis, long nowNanos) {
        Reservation own = new Reservation(export, startMillis, nowNanos);
        reservations.put(export, own);
        return isReserved(nowNanos)
                && reservations.values().stream().allMatch(other -> OLDEST_FIRST.compare(own, other) <= 0);
    }

    /** Removes the reservation of an export, if there is one. */
    synchronized void cancel(long export) {
        reservations.remove(export);
    }

    /** Records that an export has closed its view. */
    synchronized void viewClosed(long nowNanos) {
        gapEndNanos = nowNanos + CHECKPOINT_GAP_NANOS;
    }

    /**
     * Returns whether an export has reserved the shard's next copy-on-write view. If so, a checkpoint must not open
     * that view.
     */
    synchronized boolean isReserved(long nowNanos) {
        reservations.values().removeIf(reservation -> nowNanos - reservation.renewedNanos >= RESERVED_NANOS);
        return !reservations.isEmpty() && nowNanos - gapEndNanos >= 0;
    }
}
