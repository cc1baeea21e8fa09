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
 * The time for which nobody but one driver has written the catalog, and how it reads the stamps that it found in the
 * catalog. They are of clocks that may be wrong by hours, so they are never compared with its own: what was written
 * shortly before the last revision that it found counts as having happened so long before it began. Immutable.
 */
final class Tenure {

    private static final long LATELY_MILLIS = 600_000;

    private final long sinceMillis;
    private final long formerMillis;
    private final Set<Long> foundStamps = new HashSet<>();
    private final Set<Long> foundEnded;

    /**
     * Begins.
     *
     * @param found the catalog as others left it
     * @param now by the clock of this driver
     */
    Tenure(CatalogState found, long now) {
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

    /** Since when it lasts. */
    long sinceMillis() {
        return sinceMillis;
    }

    /** When something happened that the catalog has a stamp of, by the clock of this driver. */
    long read(long stampMillis) {
        return foundStamps.contains(stampMillis) ? translate(stampMillis) : stampMillis;
    }

    /**
     * Since when an operation is at its step, as far as this driver has seen it: it gives nothing up for the time
     * before.
     */
    long seenSince(CatalogOperation operation) {
        long stamp = operation.at().sinceMillis();
        return foundStamps.contains(stamp) ? sinceMillis : stamp;
    }

    /** All of a shard's stamps by the clock of this driver. */
    ShardStamps read(ShardStamps stamps) {
        return new ShardStamps(
                read(stamps.transferredMillis()),
                read(stamps.movedMillis()),
                read(stamps.splitMillis()),
                read(stamps.mergedMillis()),
                read(stamps.failedMillis()));
    }

    /** Whether an operation ended in this tenure, or a short while before it. */
    boolean hasJustEnded(PastOperation past, long now) {
        return !foundEnded.contains(past.id()) || now - translate(past.endedMillis()) < LATELY_MILLIS;
    }

    private long translate(long stampMillis) {
        return stampMillis <= ShardStamps.NEVER ? stampMillis : sinceMillis - Math.max(0, formerMillis - stampMillis);
    }
}
