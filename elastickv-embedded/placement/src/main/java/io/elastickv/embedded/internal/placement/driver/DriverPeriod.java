package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The period since the current placement driver took over as the only writer of the catalog (the cluster's metadata).
 * The catalog contains timestamps from earlier drivers, which used other clocks. This class translates those timestamps
 * to the current driver's clock. Instances are immutable.
 *
 * <p>An earlier placement driver's clock may have been wrong by hours, so its timestamps must be translated before use.
 * The translation pretends that the earlier driver made its last write at the moment when the current driver took over.
 * For example, a timestamp five seconds before that last write becomes five seconds before the takeover.
 */
final class DriverPeriod {

    private static final long RECENT_MILLIS = 600_000;
    private static final long TOLERATED_SKEW_MILLIS = 10_000;

    private final long sinceMillis;
    private final long formerMillis;
    private final Set<Long> foundStamps = new HashSet<>();
    private final Set<Long> foundEnded;

    /**
     * Starts the period of a driver that has just taken over the catalog.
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

    /** Returns the time at which this driver took over the catalog. */
    long sinceMillis() {
        return sinceMillis;
    }

    /** Translates a timestamp from the catalog to this driver's clock. */
    long read(long stampMillis) {
        return foundStamps.contains(stampMillis) ? translate(stampMillis) : stampMillis;
    }

    /**
     * Returns the time at which the operation's current step began. If an earlier placement driver began the step,
     * returns instead the time at which this driver took over. The timeout that aborts a slow operation therefore
     * starts again after each change of driver.
     */
    public long seenSince(CatalogOperation operation) {
        long stamp = operation.at().sinceMillis();
        return foundStamps.contains(stamp) ? sinceMillis : stamp;
    }

    /**
     * Returns the node with its time of activation on this driver's clock, if the node is a newcomer and the stored
     * time differs clearly. The next driver translates all timestamps as if they came from this driver's clock. Without
     * this correction, the node could then appear to be hours old, and would get no replicas.
     */
    CatalogNode restampNewcomer(CatalogNode node, long now) {
        long since = read(node.sinceMillis());
        boolean isNew = node.lifecycle() == NodeState.Lifecycle.ACTIVE
                && node.joinedMillis() != 0
                && !ShardStamps.hasPassed(since, now, HandOverRule.NEWCOMER_MILLIS);
        if (!isNew || Math.abs(since - node.sinceMillis()) < TOLERATED_SKEW_MILLIS) {
            return node;
        }
        while (foundStamps.contains(since)) {
            since++; // The new timestamp must not be mistaken for an earlier driver's, and be translated again.
        }
        return node.with(NodeState.Lifecycle.ACTIVE, since);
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
     * Returns whether the operation finished recently. The result is always true for an operation that finished under
     * the current placement driver. For an operation that finished under an earlier driver, the result is true for ten
     * minutes after the operation's end.
     */
    boolean hasJustEnded(PastOperation past, long now) {
        return !foundEnded.contains(past.id()) || now - translate(past.endedMillis()) < RECENT_MILLIS;
    }

    /** Returns the time at which the operation finished, on this driver's clock. */
    long endOf(PastOperation past) {
        return foundEnded.contains(past.id()) ? translate(past.endedMillis()) : past.endedMillis();
    }

    private long translate(long stampMillis) {
        return stampMillis <= ShardStamps.NEVER ? stampMillis : sinceMillis - Math.max(0, formerMillis - stampMillis);
    }
}
