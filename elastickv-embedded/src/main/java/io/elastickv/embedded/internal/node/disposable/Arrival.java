package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.node.disposable.LocalNode.Standing;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a new disposable node into its cluster. The node joins the cluster that the record names. If no cluster runs,
 * the first node to claim the record founds one from the last backup. Used by the thread of the {@link MeetingLoop},
 * which leaves the restore to a job.
 */
final class Arrival {

    private static final Logger LOG = LoggerFactory.getLogger(Arrival.class);

    /** How long a node with seeds or a discovery looks for a cluster that is older than its meeting place. */
    private static final long SEARCH_NANOS = 5_000_000_000L;

    /** How far the versions skip ahead if this node's clock is behind the previous cluster's clocks. */
    private static final long SKIP_MILLIS = 60_000;

    private final Surroundings around;
    private final LocalNode node;
    private final RecordStore records;
    private final RollCall rollCall;
    private final long mayFoundNanos;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));

    private long floorMillis;
    private volatile boolean restoring;
    private volatile boolean restored;
    private boolean blocked;

    /** The backups whose newest one is a final backup that could not be loaded. */
    private volatile @Nullable List<Backup> damaged;

    private volatile String problem = "the meeting place has not answered yet";

    /**
     * Creates an instance.
     *
     * @param hasContacts whether the node is configured to find other nodes without the meeting place too
     */
    Arrival(Surroundings around, RecordStore records, RollCall rollCall, boolean hasContacts) {
        this.around = around;
        this.node = around.node();
        this.records = records;
        this.rollCall = rollCall;
        this.mayFoundNanos = around.nanos() + (hasContacts ? SEARCH_NANOS : 0);
    }

    /** Describes why the node is not in a cluster yet. */
    String problem() {
        return problem;
    }

    /** Returns whether the node cannot enter a cluster without an operator. */
    boolean isBlocked() {
        return blocked;
    }

    private void reportBlocked(@Nullable String reason) {
        blocked = reason != null;
        node.reportBlocked(reason);
    }

    /** Returns whether the node may be waiting for instances that are gone. */
    boolean isInTrouble(ClusterRecord record) {
        return !record.founder.equals(around.id());
    }

    /** Takes the next step while the record cannot be read. */
    void stepBlind(Standing standing, IOException failure) {
        problem = "the meeting place is unavailable: " + failure.getMessage();
        if (standing.cluster().isEmpty() && !restoring && !standing.present().isEmpty()) {
            node.join("");
        }
    }

    void step(ClusterRecord record, Standing standing) throws IOException {
        if (standing.held() && record.isRunning(standing.cluster())) {
            node.release();
        } else if (record.founder.equals(around.id())) {
            found(record);
        } else if (restoring) {
            problem = "another node has taken over the founding of the cluster";
        } else if (record.state == State.RUNNING) {
            join(record, standing);
        } else if (record.state == State.NEW && !standing.present().isEmpty()) {
            node.join("");
        } else {
            claim(record);
        }
    }

    private void join(ClusterRecord seen, Standing standing) throws IOException {
        node.join(seen.cluster);
        boolean nameIsTaken = seen.members().stream()
                .anyMatch(one -> one.name().equals(around.name()) && !one.id().equals(around.id()));
        problem = "the node is joining the cluster at "
                + seen.members().stream().map(Instance::address).toList()
                + (nameIsTaken
                        ? ". Another instance has this name; unless it has crashed, remove the name setting"
                        : "");
        if (!standing.present().isEmpty()) {
            reportBlocked(null);
        } else if (isAllLost(seen) && !seen.accepted && !around.settings().acceptsLoss()) {
            problem = allLost(seen);
            reportBlocked(problem);
        } else if (isAllLost(seen)) {
            records.update(record -> {
                if (record.isRunning(seen.cluster) && isAllLost(record)) {
                    String loss = allLost(record);
                    rollCall.silent(record).forEach(one -> record.unlist(one.id()));
                    record.stop(false);
                    record.recordLoss(loss);
                }
            });
        }
    }

    private boolean isAllLost(ClusterRecord record) {
        return rollCall.hasEnded(record) && rollCall.silent(record).containsAll(record.members());
    }

    private static String allLost(ClusterRecord record) {
        return "all instances " + record.members().stream().map(Instance::name).toList()
                + " have ended without a final backup. " + BackupRotation.remainingCopy(record.backups);
    }

    private void claim(ClusterRecord seen) throws IOException {
        node.stopJoining();
        reportBlocked(null);
        problem = seen.founder.isEmpty()
                ? "the node is waiting for the previous cluster to end"
                : "another instance is founding the cluster";
        if (seen.state == State.NEW && around.nanos() - mayFoundNanos < 0) {
            return;
        }
        records.update(record -> {
            // A roll call can only replace a founder that is listed.
            if (record.state == State.RUNNING || !record.instances.containsKey(around.id())) {
                return;
            }
            rollCall.silent(record).forEach(one -> record.unlist(one.id()));
            // A member of the previous cluster may serve until it has read the record and removed itself.
            if (record.founder.isEmpty() && record.members().isEmpty()) {
                long now = around.wallMillis().getAsLong();
                long floor = now > record.highMillis ? now : record.highMillis + SKIP_MILLIS;
                floorMillis = record.state == State.NEW ? 0 : floor;
                record.highMillis = Math.max(record.highMillis, floorMillis);
                record.founder = around.id();
                // Until the cluster runs, its directory is as worthless as that of a cluster that has ended.
                record.addFormer(node.clusterToFound());
            }
        });
    }

    private void found(ClusterRecord seen) throws IOException {
        if (restored) {
            records.update(record -> {
                if (record.founder.equals(around.id())) {
                    record.start(node.clusterToFound());
                    record.instances.put(around.id(), node.self().asMember(true));
                }
            });
        } else if (seen.complete && seen.backups.equals(damaged)) {
            continueWithoutFinalBackup(seen);
        } else if (!restoring) {
            restoring = true;
            reportBlocked(null);
            problem = "the node is founding the cluster" + (seen.backups.isEmpty() ? "" : " from its last backup");
            long floor = floorMillis;
            around.jobs().execute(() -> restore(seen, floor));
        }
    }

    private void continueWithoutFinalBackup(ClusterRecord seen) throws IOException {
        String loss = "the cluster's final backup is missing or damaged. "
                + BackupRotation.remainingCopy(seen.backups.subList(0, seen.backups.size() - 1));
        if (!seen.accepted && !around.settings().acceptsLoss()) {
            problem = loss;
            reportBlocked(loss);
            return;
        }
        records.update(record -> {
            if (record.founder.equals(around.id()) && record.complete) {
                record.complete = false;
                record.recordLoss(loss);
            }
        });
    }

    private void restore(ClusterRecord record, long floor) {
        try {
            if (!loadNewest(record)) {
                damaged = record.backups;
                restoring = false;
                return;
            }
        } catch (IOException | RuntimeException | Error e) {
            if (warnings.tryAcquire(around.nanos())) {
                LOG.warn("node {} cannot fetch the last backup, and keeps trying: {}", around.name(), e.toString());
            }
            around.pause(1_000);
            restoring = false;
            return;
        }
        try {
            node.found(floor);
            restored = true;
        } catch (IOException | RuntimeException | Error e) {
            node.fail("the cluster could not be founded from its last backup, which is unchanged: " + e);
        }
    }

    /** Loads the newest readable backup. Returns false if that would lose writes without an accepted loss. */
    private boolean loadNewest(ClusterRecord record) throws IOException {
        for (int i = record.backups.size() - 1; i >= 0; i--) {
            Backup backup = record.backups.get(i);
            if (load(backup)) {
                LOG.info(
                        "node {} restores the backup of {}", around.name(), Instant.ofEpochMilli(backup.takenMillis()));
                return true;
            }
            LOG.warn("node {}: the backup {} is missing or damaged", around.name(), backup.name());
            if (record.complete) {
                return false;
            }
        }
        return true;
    }

    private boolean load(Backup backup) throws IOException {
        if (!records.place().streams().contains(backup.name())) {
            return false;
        }
        try (InputStream data = records.place().readStream(backup.name())) {
            return node.load(data);
        }
    }
}
