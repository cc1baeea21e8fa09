package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.ShardStamps;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The period in which one driver has been the only writer of the catalog. This class translates the timestamps that
 * earlier drivers left in the catalog to the current driver's clock. Instances are immutable.
 *
 * <p>The clocks of earlier drivers may be wrong by hours, so their timestamps are never compared directly with the
 * current driver's clock. Instead, the time of the last revision that the driver found is equated with the start of the
 * period. For example, a timestamp that is five seconds older than that revision is translated to five seconds before
 * the period began.
 */
final class DriverPeriod {

    private static final long RECENT_MILLIS = 600_000;

    private final long sinceMillis;
    private final long formerMillis;
    private final Set<Long> foundStamps = new HashSet<>();
    private final Set<Long> foundEnded;

    /**
     * Starts a new period.
     *
     * @param found the catalog as earlier drivers left it
     * @param now the current time on this driver's clock
     */
    DriverPeriod(CatalogState found, long now) {
        sinceMillis = now;
        formerMillis = found.millis();
        for (CatalogNode node : found.nodes().values()) {
            foundStamps.add(node.sinceMillis());
            foundStamps.add(node.refusedMillis());
        }
        note(found.self().stamps());
        found.shards().values().forEach(shard -> note(shard.stamps()));
        found.running()
                .values()
                .forEach(operation -> foundStamps.add(operation.at().sinceMillis()));
        foundEnded = found.past().stream().map(PastOperation::id).collect(Collectors.toUnmodifiableSet());
    }

    private void note(ShardStamps stamps) {
        foundStamps.add(stamps.transferredMillis());
        foundStamps.add(stamps.movedMillis());
        foundStamps.add(stamps.splitMillis());
        foundStamps.add(stamps.mergedMillis());
        foundStamps.add(stamps.failedMillis());
    }

    /** Returns the time at which this period began. */
    long sinceMillis() {
        return sinceMillis;
    }

    /** Translates a timestamp from the catalog to this driver's clock. */
    long read(long stampMillis) {
        return foundStamps.contains(stampMillis) ? translate(stampMillis) : stampMillis;
    }

    /**
     * Returns the time since which this driver has seen the operation at its current step. Time under earlier drivers
     * is excluded, so that this time never causes the operation to be aborted.
     */
    long seenSince(CatalogOperation operation) {
        long stamp = operation.at().sinceMillis();
        return foundStamps.contains(stamp) ? sinceMillis : stamp;
    }

    /** Translates all timestamps of a shard to this driver's clock. */
    ShardStamps read(ShardStamps stamps) {
        return new ShardStamps(
                read(stamps.transferredMillis()),
                read(stamps.movedMillis()),
                read(stamps.splitMillis()),
                read(stamps.mergedMillis()),
                read(stamps.failedMillis()));
    }

    /**
     * Returns whether the operation finished during this period, or finished before it but within the last ten minutes.
     */
    boolean hasJustEnded(PastOperation past, long now) {
        return !foundEnded.contains(past.id()) || now - translate(past.endedMillis()) < RECENT_MILLIS;
    }

    private long translate(long stampMillis) {
        return stampMillis <= ShardStamps.NEVER ? stampMillis : sinceMillis - Math.max(0, formerMillis - stampMillis);
    }
}
