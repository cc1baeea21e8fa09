package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the record has gone back, because the meeting place was restored, emptied, damaged or has failed over. A
 * member of the running cluster then writes the record again, because the cluster's data is newer than any dump.
 * Thread-safe.
 */
final class RecordRepair implements RecordStore.Inspection {

    private static final Logger LOG = LoggerFactory.getLogger(RecordRepair.class);

    /** How long a node that is not a member leaves to the members, before it believes the older record. */
    private static final long DOUBT_NANOS = 5_000_000_000L;

    /** Within this time, too few clusters can be founded to push a cluster out of the list of former clusters. */
    private static final long RECENT_NANOS = 60_000_000_000L;

    private final LifecycleContext context;
    private final RecordStore records;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));
    private volatile long intactNanos;
    private volatile @Nullable Long doubtsSinceNanos;

    RecordRepair(LifecycleContext context, RecordStore records) {
        this.context = context;
        this.records = records;
    }

    @Override
    public void inspect(ClusterRecord known, ClusterRecord found) throws IOException {
        if (known.state != State.RUNNING || known.isRunning(LostRecord.UNKNOWN_CLUSTER) || !hasGoneBack(known, found)) {
            intactNanos = context.nanos();
            doubtsSinceNanos = null;
            return;
        }
        NodeView view = context.node().view();
        if (view.cluster().isEmpty()) {
            doubt();
        } else if (view.isInCluster()
                && known.isRunning(view.cluster())
                && known.instances.containsKey(context.id())
                && !context.node().hasEnded()) {
            repair(known, found);
        }
    }

    private boolean hasGoneBack(ClusterRecord known, ClusterRecord found) {
        boolean runs = found.isRunning(known.cluster);
        if (runs && found.isRebuilt() && !known.isRebuilt()) {
            return true;
        }
        if (!runs && !found.former.contains(known.cluster)) {
            return found.revision < known.revision
                    || !found.isFormerFull()
                    || context.nanos() - intactNanos < RECENT_NANOS;
        }
        if (!runs && found.revision > known.revision) {
            // The cluster has ended, perhaps because an older cluster has repaired the record.
            return false;
        }
        if (found.losses != known.losses) {
            // A further loss is final even if the record went back before, because other instances have continued.
            return found.losses < known.losses;
        }
        return found.revision < known.revision
                || (runs && !found.verdicts.withEarlier(known.verdicts).equals(found.verdicts));
    }

    private void doubt() throws IOException {
        long sinceNanos = Objects.requireNonNullElse(doubtsSinceNanos, context.nanos());
        doubtsSinceNanos = sinceNanos;
        if (context.nanos() - sinceNanos < DOUBT_NANOS) {
            throw new IOException("the cluster's record has gone back, and the members have not repaired it yet");
        }
    }

    private void repair(ClusterRecord known, ClusterRecord found) throws IOException {
        RecordMachine.repair(found, known, remainingBackups(known, found));
        if (warnings.tryAcquire(context.nanos())) {
            LOG.warn(
                    "node {}: the meeting place has gone back to an older state, or was emptied, damaged or replaced."
                            + " The running cluster keeps its data, and writes its record and a new backup",
                    context.name());
        }
    }

    /** Returns the backups that still exist. A dump from another environment contributes none. */
    private List<Backup> remainingBackups(ClusterRecord known, ClusterRecord found) throws IOException {
        String latest = found.cluster.isEmpty() && !found.former.isEmpty()
                ? found.former.get(found.former.size() - 1)
                : found.cluster;
        boolean isOwn = latest.equals(known.cluster) || known.former.contains(latest);
        List<String> streams = records.call(records.place()::streams);
        return Stream.concat(
                        isOwn && !found.isRebuilt() ? found.backups.stream() : Stream.empty(), known.backups.stream())
                .filter(backup -> streams.contains(backup.name()))
                .distinct()
                .toList();
    }
}
