package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster's data in the meeting place. The data is the shipped log, except below cluster version 5, where it is the
 * backups that release 0.3.0 can restore after a rollback. Thread-safe.
 */
final class SavedData {
    private static final Logger LOG = LoggerFactory.getLogger(SavedData.class);

    final RecordStore records;
    final ClusterLog log;
    final LogRestore restore;
    final ReplicaRebuilder rebuilder;

    private final LifecycleContext context;
    private final BackupRotation backups;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));

    /** The number of backups at the last deletion of unused ones. Used only by the polling thread. */
    private int sweptBackups = -1;

    SavedData(LifecycleContext context, NodeAccess access, RecordStore records) {
        this.context = context;
        this.records = records;
        this.log = new ClusterLog(context, access, records);
        this.restore = new LogRestore(context, access, records, log);
        this.rebuilder = new ReplicaRebuilder(context, access, records.place());
        this.backups = new BackupRotation(context, records);
    }

    /** Starts the {@link AccessCheck} in the background. */
    void checkAccess() {
        context.jobs().execute(new AccessCheck(records.place(), context.environment(), this::warn)::run);
    }

    private void warn(String problem) {
        if (!context.node().hasEnded() && !Thread.currentThread().isInterrupted()) {
            LOG.warn("node {} {}", context.name(), problem);
        }
    }

    /** Starts a backup if one is due, and deletes the obsolete backups. Is called after each poll of a member. */
    void maintainBackups(ClusterRecord record, LocalNode.NodeView view, long servingNanos) {
        if (!log.policy.ships()) {
            backups.step(record, view, servingNanos);
        }
        if (view.leadsCatalog() && sweptBackups != record.backups.size()) {
            sweptBackups = record.backups.size();
            context.jobs().execute(() -> {
                try {
                    backups.deleteUnused();
                } catch (IOException | RuntimeException | Error e) {
                    warn("could not delete the unused backups: " + e);
                }
            });
        }
    }

    /** Saves the last writes of a cluster that accepts no more, and marks the cluster as stopped. Blocks. */
    void end(String cluster, Collection<String> sealed, Duration timeout) throws IOException {
        if (log.policy.ships()) {
            log.end(cluster, sealed, timeout);
        } else {
            backups.writeFinal(cluster, sealed, timeout);
        }
    }

    /**
     * Founds a cluster with the newest readable data. Blocks.
     *
     * @throws DamagedLogException if the restore needs an accepted loss
     * @throws IOException if the node cannot try again
     */
    LifecycleCore.RestoreOutcome found(ClusterRecord record, long floorMillis) throws IOException {
        LogRestore.Restored restored;
        try {
            restored = restore.load(record, floorMillis);
            if (restored == null && !backups.loadNewest(record)) {
                return LifecycleCore.RestoreOutcome.DAMAGED;
            }
        } catch (DamagedLogException e) {
            LOG.warn("node {}: {}", context.name(), e.getMessage());
            context.pause(1_000);
            throw e;
        } catch (LogRestore.TooLargeException e) {
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            if (!context.node().hasEnded() && warnings.tryAcquire(context.nanos())) {
                LOG.warn(
                        "node {} cannot fetch the data from the meeting place, and keeps trying: {}",
                        context.name(),
                        e.toString());
            }
            context.pause(1_000);
            return LifecycleCore.RestoreOutcome.UNAVAILABLE;
        }
        log.policy.withdraw();
        context.node().found(floorMillis, record, restored);
        log.prepareToServe();
        return LifecycleCore.RestoreOutcome.RESTORED;
    }
}
