package io.elastickv.embedded.internal.backup;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RestoreMarker;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ensures that the versions of keys and the fencing tokens of locks keep increasing after a restore, even if the
 * cluster's clocks show a time before the backup was taken (ADR 0019).
 */
record TokenFloor(Store store, ClusterVersion version, LongSupplier wallMillis) {
    private static final Logger LOG = LoggerFactory.getLogger(TokenFloor.class);
    private static final long FIRST_LEAD_MILLIS = 10;
    private static final long VERSION_NANOS = 5_000_000_000L;

    /**
     * Tells every shard that a backup from the time {@code millis} is being restored. From then on, each shard issues
     * versions and fencing tokens that are larger than all that were issued before the backup or before this call.
     * Blocks until every shard has written the {@link RestoreMarker}. Call {@link #awaitInitialVersion} first.
     */
    void raise(long millis, long deadlineNanos) {
        if (!hasLocks() && millis <= wallMillis.getAsLong()) {
            return;
        }
        try {
            for (int slot = 0; slot < KeySlot.COUNT; ) {
                slot = raiseShard(store.until(deadlineNanos), slot, millis) + 1;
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

    /** Waits briefly, because a cluster that has just formed may not have determined its cluster version yet. */
    void awaitInitialVersion(long deadlineNanos) {
        try {
            store.until(store.nanoTime() + Math.min(VERSION_NANOS, (deadlineNanos - store.nanoTime()) / 4))
                    .await(false, here -> here.whenActive(ClusterFeature.LOCKS));
        } catch (ElastickvException e) {
            LOG.debug("the import cannot raise the versions, because a member may run release 0.0.1", e);
        }
    }

    /**
     * Raises the versions of the shard that owns a slot, and returns the shard's last slot. A marker has an effect only
     * if its time is ahead of the shard's clock. The marker is therefore repeated with a growing lead, until the
     * shard's version exceeds the shard's time in microseconds. This node's clock is not used: if that clock were
     * ahead, the versions could repeat after the next restore.
     */
    private int raiseShard(Store timed, int slot, long millis) {
        if (!version.isActive(ClusterFeature.RANGES)) {
            return mark(timed, slot, millis);
        }
        TransactionAnswer.Found shard = inspect(timed, slot);
        long floorMicros = TimeUnit.MILLISECONDS.toMicros(Math.max(millis, shard.nowMillis()));
        for (long leadMillis = FIRST_LEAD_MILLIS; ; leadMillis *= 2) {
            int lastSlot = mark(timed, slot, Math.max(millis, shard.nowMillis() + leadMillis));
            shard = inspect(timed, lastSlot);
            if (shard.version() >= floorMicros) {
                return lastSlot;
            }
        }
    }

    private static int mark(Store timed, int slot, long millis) {
        CommandResult result = timed.await(false, here -> here.write(new RestoreMarker(slot, millis)));
        return ((CommandResult.Covered) result).lastSlot();
    }

    private static TransactionAnswer.Found inspect(Store timed, int slot) {
        TransactionQuery query = TransactionQuery.Read.ofMetadata(slot, List.of());
        return timed.await(false, here -> here.read(query, TransactionAnswer.Found.class));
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
