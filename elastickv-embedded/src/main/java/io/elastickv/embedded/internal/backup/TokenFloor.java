package io.elastickv.embedded.internal.backup;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RestoreMarker;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.routing.Store;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps fencing tokens growing over a restore into a cluster whose clocks are behind the backup (ADR 0033). */
record TokenFloor(Store store, ClusterVersion version, LongSupplier wallMillis) {
    private static final Logger LOG = LoggerFactory.getLogger(TokenFloor.class);

    /** Tells every shard, and blocks for that. */
    void raise(long millis, long deadlineNanos) {
        if (!hasLocks() && millis <= wallMillis.getAsLong()) {
            return;
        }
        try {
            for (int slot = 0; slot < KeySlot.COUNT; ) {
                RestoreMarker marker = new RestoreMarker(slot, millis);
                CommandResult result = store.until(deadlineNanos).await(false, here -> here.write(marker));
                slot = ((CommandResult.Covered) result).lastSlot() + 1;
            }
        } catch (ElastickvException e) {
            if (hasLocks()) {
                throw new UnavailableException("the import has not begun: " + e.getMessage(), e);
            }
            LOG.warn(
                    "the backup is ahead of this node's clock: use no fencing tokens before {}",
                    Instant.ofEpochMilli(millis));
        }
    }

    /** Not while a member runs the first release, and a new cluster takes a moment to find out. */
    private boolean hasLocks() {
        return version.isAtLeast(ClusterVersion.SECOND);
    }
}
