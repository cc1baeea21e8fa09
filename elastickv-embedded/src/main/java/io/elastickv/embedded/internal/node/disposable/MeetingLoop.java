package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.node.disposable.LocalNode.Stage;
import io.elastickv.embedded.internal.node.disposable.LocalNode.Standing;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster's record and acts on it, for a data node that has a meeting place. A node that is not disposable
 * only attends and writes backups. Thread-safe.
 */
final class MeetingLoop {

    private static final Logger LOG = LoggerFactory.getLogger(MeetingLoop.class);

    /** The time between two looks while something is happening. */
    static final long STEP_MILLIS = 200;

    /** The time between two looks in a healthy cluster. */
    private static final long CALM_NANOS = 2_000_000_000L;

    private final Surroundings around;
    private final LocalNode node;
    private final boolean disposable;
    private final RecordStore records;
    private final Fence fence;
    private final Attendance attendance;
    private final RollCall rollCall;
    private final Arrival arrival;
    private final PairArbiter arbiter;
    private final LossRecovery recovery;
    private final BackupRotation backups;
    private final HandOver handOver;
    private final StartupProgress startup;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final long startNanos;

    /** The names of all nodes that have been members since the last look, by ID. */
    private final Map<String, String> witnessed = new ConcurrentHashMap<>();

    private long lookedNanos;
    private boolean cleanedUp;
    private volatile long answeredNanos;
    private volatile @Nullable ClusterRecord last;
    private volatile boolean clusterIsSealed;
    private volatile boolean closing;
    private volatile boolean stopped;

    /** Whether this node stays in the record after the loop has stopped, because the node's data is still needed. */
    private volatile boolean staysListed;

    /**
     * Creates the loop.
     *
     * @param resumed whether the node has started with a directory that was already in a cluster
     * @param hasContacts whether the node is configured to find other nodes without the meeting place too
     */
    MeetingLoop(Surroundings around, RecordStore records, boolean resumed, boolean hasContacts) {
        this.around = around;
        this.node = around.node();
        this.disposable = around.settings().disposable();
        this.records = records;
        this.fence = new Fence(around::nanos);
        this.attendance = new Attendance(around, resumed);
        this.rollCall = new RollCall(around);
        this.arrival = new Arrival(around, records, rollCall, hasContacts);
        this.arbiter = new PairArbiter(around, records);
        this.recovery = new LossRecovery(around, records, rollCall);
        this.backups = new BackupRotation(around, records);
        this.handOver = new HandOver(around, backups);
        this.startNanos = around.nanos();
        this.startup = new StartupProgress(around, this::mayServe);
        this.answeredNanos = startNanos;
        records.inspectWith(new RecordRepair(around, records));
    }

    void start() {
        around.jobs().execute(() -> {
            try {
                while (!stopped && !node.hasEnded()) {
                    stepSafely();
                    around.pause(STEP_MILLIS);
                }
                unlistIfNeedless();
            } finally {
                ended.complete(true);
            }
        });
    }

    /** Returns the record as of the last look, or null if no look has succeeded. */
    @Nullable
    ClusterRecord last() {
        return last;
    }

    HandOver handOver() {
        return handOver;
    }

    StartupProgress startup() {
        return startup;
    }

    /** Returns whether a recent look at the record has succeeded. */
    boolean reachesMeetingPlace() {
        return around.nanos() - answeredNanos < 2 * CALM_NANOS;
    }

    /** Returns whether the node may not serve until it has read the record again. */
    boolean isFenced() {
        return !fence.isOpen();
    }

    String problem() {
        return arrival.problem();
    }

    boolean mayServe() {
        return fence.isOpen() && !clusterIsSealed;
    }

    /** See {@link Fence#tick}. */
    void tick() {
        Standing standing = node.standing();
        standing.members().forEach((name, id) -> witnessed.put(id, name));
        checkSeal(standing);
        fence.tick(() -> mayServeBlind(standing));
    }

    /** The others may have begun the final backup without this node, which must not add writes when it returns. */
    private synchronized void checkSeal(Standing standing) {
        ClusterRecord record = last;
        clusterIsSealed = (record != null && record.isSealed())
                || standing.present().values().stream().anyMatch(peer -> peer.stage() == Stage.SEALED);
    }

    private boolean mayServeBlind(Standing standing) {
        ClusterRecord record = last;
        // A lone node cannot tell whether its directory still belongs to a cluster.
        if (record == null && standing.members(true).size() <= 1) {
            return false;
        }
        // Without an operator, any instance that this node does not reach may be about to continue on its own.
        Map<String, String> instances = new HashMap<>(witnessed);
        if (record != null) {
            record.members().forEach(one -> instances.put(one.id(), one.name()));
        }
        return !around.settings().acceptsLoss()
                || instances.entrySet().stream()
                        .allMatch(one ->
                                standing.isPresent(one.getValue(), one.getKey()) || node.hasLeft(one.getValue()));
    }

    /** Records that an operator accepts the pending loss. */
    void acceptLoss() throws IOException {
        records.update(record -> record.accepted = true);
    }

    /** Tells the loop that the application is closing the node. */
    void closing() {
        closing = true;
    }

    /**
     * Stops the loop. The result completes when the record no longer lists this node.
     *
     * @param dataIsNeeded whether the node stays listed, because its directory has data that is not safe elsewhere
     */
    CompletableFuture<Boolean> stop(boolean dataIsNeeded) {
        if (!stopped) {
            staysListed = dataIsNeeded;
            stopped = true;
        }
        return ended;
    }

    private void unlistIfNeedless() {
        Standing standing = node.standing();
        boolean hasData = stopped ? staysListed : standing.isInCluster();
        try {
            if (!hasData) {
                records.update(record -> {
                    if (standing.held() && record.isRunning(standing.cluster())) {
                        // The new cluster has served nothing, so the backup still has all its data.
                        record.stop(true);
                    }
                    record.unlist(around.id());
                });
            }
        } catch (IOException e) {
            LOG.debug("node {} stays in the record until another node removes it", around.name(), e);
        }
    }

    private void stepSafely() {
        try {
            step();
        } catch (IOException e) {
            if (!stopped && warnings.tryAcquire(around.nanos())) {
                LOG.warn("node {} cannot use its meeting place, and keeps trying: {}", around.name(), e.toString());
            }
        } catch (RuntimeException | Error e) {
            if (!stopped && !node.hasEnded() && warnings.tryAcquire(around.nanos())) {
                LOG.error("node {}: a step at the meeting place failed", around.name(), e);
            }
        }
    }

    private void step() throws IOException {
        Standing standing = node.standing();
        if (isCalm(standing) && around.nanos() - lookedNanos < CALM_NANOS) {
            return;
        }
        ClusterRecord record = look(standing);
        if (record == null) {
            return;
        }
        if (disposable) {
            node.contact(record.instances.values());
            boolean inTrouble = standing.isInCluster() ? !standing.hasMajorities() : arrival.isInTrouble(record);
            rollCall.maintain(records, record, standing, inTrouble);
            act(record, standing);
            startup.looked(record, arrival.isBlocked());
        }
        if (standing.isInCluster()) {
            backups.step(record, standing, around.nanos() - startNanos);
            cleanUpOnce(standing);
        }
    }

    private boolean isCalm(Standing standing) {
        ClusterRecord record = last;
        return record != null
                && (!disposable
                        || (record.isRunning(standing.cluster())
                                && standing.isInCluster()
                                && standing.hasMajorities()
                                && !arbiter.isBusy()
                                && standing.members(false).isEmpty()
                                && !standing.draining().contains(around.name())));
    }

    /** Reads and attends the record. Returns null if this node is dismissed. */
    private @Nullable ClusterRecord look(Standing standing) throws IOException {
        long beganNanos = fence.looking();
        lookedNanos = beganNanos;
        ClusterRecord record;
        try {
            record = records.update(latest -> attendance.attend(latest, standing));
        } catch (IOException e) {
            if (disposable) {
                arrival.stepBlind(standing, e);
            }
            throw e;
        }
        String dismissal = attendance.dismissal(record, standing);
        if (dismissal != null) {
            dismiss(record, standing, dismissal);
            return null;
        }
        attendance.looked(record, last == null);
        if (last == null && disposable) {
            // A probation can leave two voters, between which the meeting place must be able to decide.
            node.listed(record.state == State.RUNNING
                    && standing.cluster().isEmpty()
                    && record.members().stream().allMatch(Instance::arbitrated));
        }
        answeredNanos = around.nanos();
        last = record;
        witnessed.keySet().retainAll(standing.members().values());
        checkSeal(standing);
        fence.looked(beganNanos);
        return record;
    }

    private void dismiss(ClusterRecord record, Standing standing, String reason) {
        boolean isOwn = record.isRunning(standing.cluster()) || record.former.contains(standing.cluster());
        if (!disposable && !isOwn) {
            LOG.error("node {} writes no backups, because {}", around.name(), reason);
        } else if (!closing || !handOver.isSealed()) {
            node.fail(reason + (isOwn ? ". Restart this instance" : ""));
        }
        // A sealed node cannot tell whether the successor started from the final backup, unless no loss was counted.
        ClusterRecord before = last;
        if (handOver.isSealed()
                && before != null
                && (record.losses == before.losses || (record.state == State.STOPPED && record.complete))) {
            handOver.finalBackupIsWritten();
        }
        CompletableFuture<Boolean> unused = stop(false);
    }

    private void act(ClusterRecord record, Standing standing) throws IOException {
        if (!standing.isInCluster()) {
            if (!closing) {
                arrival.step(record, standing);
            }
            return;
        }
        node.reportBlocked(null);
        if (wasInterruptedWhileStopping(standing)) {
            stay(standing);
        } else if (standing.isAllDraining()) {
            // The other members may have drained this node while it was unreachable, and nobody can join any more.
            CompletableFuture<Boolean> unused = handOver.start().thenApply(this::failUnlessClosing);
        }
        arbiter.step(record, standing);
        if (!standing.hasMajorities()) {
            recovery.step(record, standing);
        }
    }

    private boolean wasInterruptedWhileStopping(Standing standing) {
        return !closing
                && node.mayHaveOldDrain()
                && standing.draining().contains(around.name())
                && (!standing.isAllDraining() || standing.members().size() == 1);
    }

    private void stay(Standing standing) throws IOException {
        // The previous process may have left a write in flight that would mark the cluster as stopped.
        ClusterRecord record = records.update(latest -> {
            if (latest.isRunning(standing.cluster()) && standing.isAllDraining()) {
                latest.upload = "";
            }
        });
        if (record.isRunning(standing.cluster())) {
            node.stay();
        }
    }

    private boolean failUnlessClosing(boolean saved) {
        if (!saved && !closing) {
            node.fail("all members are stopping, and " + handOver.problem() + ". Restart this instance");
        }
        return saved;
    }

    /** Deletes the streams that the final backups of earlier clusters have displaced. */
    private void cleanUpOnce(Standing standing) {
        if (!cleanedUp && standing.leadsCatalog()) {
            cleanedUp = true;
            around.jobs().execute(() -> {
                try {
                    backups.deleteUnused();
                } catch (IOException | RuntimeException | Error e) {
                    LOG.debug("node {} leaves the unused streams to the next backup", around.name(), e);
                }
            });
        }
    }
}
