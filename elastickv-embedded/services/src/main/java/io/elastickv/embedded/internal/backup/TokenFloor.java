package io.elastickv.embedded.internal.backup;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RestoreMarker;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ensures that the fencing tokens of locks keep increasing after a restore, even if the cluster's clocks show a time
 * before the backup was taken (ADR 0019).
 */
record TokenFloor(Store store, ClusterVersion version, LongSupplier wallMillis) {
    private static final Logger LOG = LoggerFactory.getLogger(TokenFloor.class);

    /**
     * Tells every shard that a backup from the time {@code millis} is being restored. From then on, each shard issues
     * fencing tokens that are larger than the tokens issued before the backup. Blocks until every shard has written the
     * {@link RestoreMarker}.
     */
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
                throw new UnavailableException("the import did not start: " + e.getMessage(), e);
            }
            LOG.warn(
                    "the backup's time is ahead of this node's clock, and the cluster could not be"
                            + " advanced to that time. New fencing tokens may be lower than tokens issued before"
                            + " the backup, so do not use fencing tokens before {}",
                    Instant.ofEpochMilli(millis));
        }
    }

    /**
     * Returns whether all members are known to run a release that supports locks. The result is false in two cases:
     *
     * <ul>
     *   <li>A member runs release 0.0.1, which has no locks.
     *   <li>The cluster has only just formed, and has not yet determined which features all members support (the
     *       cluster version).
     * </ul>
     */
    private boolean hasLocks() {
        return version.isActive(ClusterFeature.LOCKS);
    }
}
