package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.disposable.PendingSave.Kind;
import io.elastickv.embedded.internal.lifecycle.shipping.LogOwner;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.lifecycle.shipping.Shipping;
import io.elastickv.embedded.internal.lifecycle.shipping.WaitPolicy;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ties the shipped log to the cluster's record, which names the nodes that may write the log (ADR 0087). Thread-safe.
 */
final class ClusterLog implements LogOwner {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterLog.class);

    final Shipping shipping;
    final WaitPolicy policy;

    private final LifecycleContext context;
    private final NodeAccess access;
    private final RecordStore records;
    private final long startMillis;
    private final OncePerInterval sizeChecks = new OncePerInterval(Duration.ofMinutes(15));

    private volatile boolean allowsHistory;
    private volatile boolean hasBackups;

    ClusterLog(LifecycleContext context, NodeAccess access, RecordStore records) {
        this.context = context;
        this.access = access;
        this.records = records;
        this.startMillis = context.wallMillis().getAsLong();
        this.policy = access.logSource().policy();
        this.shipping = new Shipping(access.context(), access.logSource(), this, context.jobs());
    }

    @Override
    public String cluster() {
        return access.membership().clusterId();
    }

    @Override
    public void check() throws IOException {
        ClusterRecord record = records.update(this::announce);
        allowsHistory = ClusterFeature.LOG_HISTORY.isIn(record.version);
        if (!mayWrite(record)) {
            throw new IOException("the cluster's record does not list this node as a member of the running cluster");
        }
    }

    private boolean mayWrite(ClusterRecord record) {
        return RecordMachine.mayShip(record, context.id(), cluster());
    }

    /**
     * Shuts out the releases that cannot read the log. Answers the roll call, so that a takeover notices the writer.
     */
    void announce(ClusterRecord record) {
        if (mayWrite(record)) {
            if (policy.ships()) {
                record.version = Math.max(
                        record.version,
                        Math.max(access.context().version().active(), ClusterFeature.SHIPPED_LOG.version()));
            }
            RecordMachine.answer(record, context.id());
            RecordMachine.noteZone(
                    record,
                    access.context().config().placement().zone(),
                    context.wallMillis().getAsLong());
        }
    }

    @Override
    public boolean succeeds(String cluster) throws IOException {
        return records.read().former.contains(cluster);
    }

    @Override
    public void onRestorable(int states) throws IOException {
        ClusterRecord updated = records.update(record -> {
            if (mayWrite(record)) {
                record.logged = true;
                record.pending = record.isSealed() ? record.pending : PendingSave.NONE;
                int kept = Math.max(0, context.settings().retainedBackups() - states);
                record.backups
                        .subList(0, Math.max(0, record.backups.size() - kept))
                        .clear();
            }
        });
        polled(updated);
    }

    @Override
    public boolean isLeaving() {
        return context.node().view().draining().contains(context.name());
    }

    @Override
    public boolean allowsHistory() {
        return allowsHistory;
    }

    @Override
    public void onVerified(long millis) throws IOException {
        access.gossip().attributes().put(LogSource.VERIFIED, Long.toString(millis));
        // The backups of release 0.3.0 expire too, but not at once if the cluster was stopped for long.
        if (hasBackups && millis - startMillis > shipping.retentionMillis()) {
            records.update(record -> {
                if (mayWrite(record) && record.logged) {
                    record.backups.removeIf(backup -> millis - backup.takenMillis() > shipping.retentionMillis());
                }
            });
        }
    }

    @Override
    public void fail(String reason) {
        context.node().fail(reason);
    }

    @Override
    public void onSize(long bytes) {
        CatalogState catalog = access.placement().catalog().state();
        // In a smaller cluster, each node already holds all data.
        if (catalog.nodes().size() > catalog.settings().replicationFactor() && sizeChecks.tryAcquire(context.nanos())) {
            LocalBackups.warnIfTooLarge(access, bytes);
        }
    }

    /** Returns whether the group of any local replica waits. A lagging replica may not know that yet. */
    boolean hasWaitingReplica() {
        return policy.isWaiting()
                || access.context().hosts().keySet().stream()
                        .map(access.membership().members()::of)
                        .anyMatch(members -> members != null && members.waits());
    }

    /** Throws an exception if this node may not use the data in the meeting place. */
    void checkVersion(ClusterRecord record) throws NewerClusterException {
        if (record.allowsLog()
                && record.version > access.context().config().consensus().maxVersion()) {
            throw new NewerClusterException(ClusterVersion.describe(record.version));
        }
    }

    /** Lets the writes wait as soon as they can be restored. Until then, an upgraded cluster relies on its backups. */
    void polled(ClusterRecord record) throws IOException {
        allowsHistory = ClusterFeature.LOG_HISTORY.isIn(record.version);
        hasBackups = !record.backups.isEmpty();
        access.logSource().rule().onZones(record.zones.size());
        if (record.rebuildsGroups() && record.logged && record.isRunning(cluster())) {
            policy.activate();
        }
        // A node promises before it joins. Otherwise its replicas would make the log incomplete until its next poll.
        boolean joins = context.settings().disposable()
                && record.state == ClusterRecord.State.RUNNING
                && access.membership().layout() == null;
        // A young cluster of the previous release has no backup yet.
        boolean awaitsUpgrade =
                context.settings().disposable() && record.state == ClusterRecord.State.RUNNING && !record.allowsLog();
        if (record.logged
                && (joins || policy.ships())
                && !access.context().router().isHeld()) {
            promise();
        } else if (!record.logged && (!record.backups.isEmpty() || awaitsUpgrade)) {
            policy.defer();
        }
    }

    private void promise() throws IOException {
        policy.promise(access.gossip().attributes());
    }

    /** Makes the log of a new cluster complete before the cluster serves, if its writes are going to wait. Blocks. */
    void prepareToServe() throws IOException {
        if (policy.ships() && policy.chosen() != WaitMode.NEVER) {
            promise();
            while (!shipping.flush(Duration.ofSeconds(5))) {
                if (context.node().hasEnded() || Thread.currentThread().isInterrupted()) {
                    throw new IOException("the node has ended");
                }
            }
        }
    }

    /**
     * Ships the last batch of a cluster that accepts no more writes, and marks the cluster as stopped.
     *
     * @param sealed the instances that will never serve again
     */
    void end(String cluster, Collection<String> sealed, Duration timeout) throws IOException {
        PendingSave seal =
                new PendingSave(Kind.LAST_BATCH, context.environment().randomHex(4), true);
        records.update(record -> RecordMachine.seal(record, cluster, seal));
        if (!shipping.finish(timeout)) {
            throw new IOException("the last writes have not reached the meeting place");
        }
        ClusterRecord ended = records.update(record -> RecordMachine.end(record, cluster, seal, sealed));
        if (ended.state != ClusterRecord.State.STOPPED || !ended.complete) {
            throw new IOException("another node has changed the cluster's record during the stop");
        }
        LOG.info("node {} has shipped the end of the log, from which the next instance continues", context.name());
    }
}
