package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Stage;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogTakenException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the cluster's record and passes it to the {@link LifecycleDriver}, for a data node that has a meeting place. A
 * node that is not disposable only registers and saves its data. Thread-safe.
 */
final class RecordPoller {

    private static final Logger LOG = LoggerFactory.getLogger(RecordPoller.class);

    private static final int LASTING_CONFLICTS = 10;

    private final LifecycleContext context;
    private final LocalNode node;
    private final boolean disposable;
    private final RecordStore records;
    private final Fence fence;
    private final Registration registration;
    private final PairArbiter arbiter;
    private final WholeRecovery whole;
    private final GroupRecovery groups;
    private final Survivor survivor;
    private final SavedData saved;
    private final LogEvidence evidence;
    private final LifecycleDriver driver;
    private final StartupProgress startup;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final long startNanos;

    /** The names of all nodes that have been members since the last poll, by ID. */
    private final Map<String, String> witnessed = new ConcurrentHashMap<>();

    private Fence.@Nullable Moment polled;
    private int conflicts;

    private volatile long answeredNanos;
    private volatile @Nullable ClusterRecord last;
    private volatile boolean clusterIsSealed;
    private volatile boolean listedAsMember;

    /**
     * Creates the poller.
     *
     * @param resumed whether the node has started with a directory that was already in a cluster
     */
    RecordPoller(
            LifecycleContext context, NodeAccess access, SavedData saved, LifecycleDriver driver, boolean resumed) {
        this.context = context;
        this.node = context.node();
        this.disposable = context.settings().disposable();
        this.saved = saved;
        this.records = saved.records;
        this.fence = new Fence(context::nanos, context.wallMillis());
        this.registration = new Registration(context, resumed);
        this.driver = driver;
        this.arbiter = new PairArbiter(context, records);
        this.evidence = new LogEvidence(context, records, () -> answeredNanos = context.nanos());
        this.whole = new WholeRecovery(context, saved, driver.rollCall, evidence);
        this.survivor = new Survivor(context, access, saved, this::fitness);
        this.groups = new GroupRecovery(context, access, records, driver.rollCall, evidence, survivor);
        this.startNanos = context.nanos();
        this.startup = new StartupProgress(
                context, this::mayServe, () -> driver.ask(life -> life.hasReached(LifecycleCore.State.DRAINING)));
        this.answeredNanos = startNanos;
        records.inspectWith(new RecordRepair(context, records));
    }

    void start() {
        context.jobs().execute(() -> {
            try {
                while (!driver.ask(LifecycleCore::hasEnded) && !node.hasEnded()) {
                    stepSafely();
                    context.pause(RecoveryTimes.BUSY_POLL_MILLIS);
                }
                unlistIfNeedless();
            } finally {
                ended.complete(true);
            }
        });
    }

    /** Returns the record as of the last poll, or null if no poll has succeeded. */
    @Nullable
    ClusterRecord last() {
        return last;
    }

    StartupProgress startup() {
        return startup;
    }

    /** Returns whether a recent poll of the record has succeeded. */
    boolean reachesMeetingPlace() {
        return context.nanos() - answeredNanos < 2 * RecoveryTimes.HEALTHY_POLL_NANOS;
    }

    /** Returns whether the node must not serve until it has read the record again. */
    boolean isFenced() {
        // A takeover waits only for the instances that the record shows as members.
        return !(listedAsMember && fence.isStrictlyOpen()) && (!fence.isOpen() || saved.log.hasWaitingReplica());
    }

    private Fitness fitness() {
        if (!listedAsMember || !reachesMeetingPlace()) {
            return Fitness.NONE;
        }
        NodeView view = node.view();
        // A draining node counts as staying if no other member stays. Until the groups are rebuilt, the catalog may be
        // unable to cancel the drain or to admit another node.
        boolean stays = view.members().containsKey(context.name())
                && !(view.draining().contains(context.name()) && view.hasStayingMemberBesides(context.name()))
                && !driver.ask(life -> life.hasReached(LifecycleCore.State.DRAINING));
        return stays ? Fitness.STAYING : Fitness.STOPPING;
    }

    boolean mayServe() {
        return !isFenced() && !clusterIsSealed;
    }

    /** See {@link Fence#tick}. */
    void tick() {
        NodeView view = node.view();
        view.members().forEach((name, id) -> witnessed.put(id, name));
        checkSeal(view);
        registration.inheritLosses(view);
        survivor.notifyDismissed();
        fence.tick(() -> mayServeWithoutRecord(view));
    }

    /**
     * Stops serving if the cluster is sealed for its stop. The other members may have saved their last writes while
     * this node was unreachable, so further writes would be lost.
     */
    private synchronized void checkSeal(NodeView view) {
        ClusterRecord record = last;
        clusterIsSealed = (record != null && record.isSealed())
                || view.present().values().stream().anyMatch(peer -> peer.stage() == Stage.SEALED);
    }

    private boolean mayServeWithoutRecord(NodeView view) {
        ClusterRecord record = last;
        // A lone node cannot tell whether its directory still belongs to a cluster.
        if (record == null && view.members(true).size() <= 1) {
            return false;
        }
        // If losses are accepted automatically, any unreachable instance may be about to continue without this node.
        Map<String, String> instances = new HashMap<>(witnessed);
        if (record != null) {
            record.members().forEach(one -> instances.put(one.id(), one.name()));
        }
        return !context.settings().acceptsLoss()
                || instances.entrySet().stream()
                        .allMatch(one -> view.isPresent(one.getValue(), one.getKey()) || node.hasLeft(one.getValue()));
    }

    /** Records that an operator accepts the pending loss. */
    void acceptLoss() throws IOException {
        records.update(RecordMachine::accept);
    }

    /**
     * Returns a future that completes when polling has ended. If the node's data is no longer needed, the poller first
     * tries to remove the node from the record.
     */
    CompletableFuture<Boolean> ended() {
        return ended;
    }

    private void unlistIfNeedless() {
        NodeView view = node.view();
        driver.report(life -> life.onEnded(view.isInCluster()));
        if (driver.ask(LifecycleCore::state) == LifecycleCore.State.LEFT) {
            unlist();
        }
    }

    /**
     * Removes this node from the record, after which the others continue at once. The node must never serve again.
     * Returns whether that has succeeded.
     */
    boolean unlist() {
        NodeView view = node.view();
        try {
            records.update(record -> RecordMachine.leave(record, context.id(), view));
            return true;
        } catch (IOException e) {
            LOG.info("node {} stays in the record until another node removes it: {}", context.name(), e.toString());
            return false;
        }
    }

    private void stepSafely() {
        try {
            step();
            conflicts = 0;
        } catch (LogTakenException e) {
            // A few conflicts are normal when several instances take over at the same time.
            if (++conflicts >= LASTING_CONFLICTS && warnings.tryAcquire(context.nanos())) {
                LOG.warn("node {} cannot take the log over, and keeps trying: {}", context.name(), e.getMessage());
            }
        } catch (NewerClusterException e) {
            node.fail("refused: " + e.getMessage());
        } catch (IOException e) {
            if (!driver.ask(LifecycleCore::hasEnded) && warnings.tryAcquire(context.nanos())) {
                LOG.warn(
                        "node {} cannot use its meeting place, and keeps trying: {}",
                        context.name(),
                        AccessCheck.explain(records.place(), e));
            }
        } catch (RuntimeException | Error e) {
            if (!driver.ask(LifecycleCore::hasEnded) && !node.hasEnded() && warnings.tryAcquire(context.nanos())) {
                LOG.error("node {}: a step at the meeting place failed", context.name(), e);
            }
        }
    }

    private void step() throws IOException {
        NodeView view = node.view();
        if (isHealthy(view) && fence.isWithin(polled, RecoveryTimes.HEALTHY_POLL_NANOS)) {
            return;
        }
        ClusterRecord record = poll(view);
        if (record == null) {
            return;
        }
        if (disposable) {
            act(record, view);
        } else if (view.isInCluster()) {
            survivor.rebuild(record);
        }
        if (view.isInCluster()) {
            saved.maintainBackups(record, view, context.nanos() - startNanos);
        }
    }

    private void act(ClusterRecord record, NodeView view) throws IOException {
        node.contact(record.instances.values());
        boolean inTrouble = view.isInCluster()
                ? !view.hasMajorities()
                        || (record.recovering
                                && (record.lossPending || !view.members(false).isEmpty()))
                : !record.founder.equals(context.id());
        Optional<Consumer<ClusterRecord>> change = driver.rollCall.maintain(record, view, inTrouble, context.nanos());
        if (change.isPresent()) {
            records.update(change.get());
        }
        saved.restore.anticipate(record, view);
        if (view.present().isEmpty() && whole.asNewcomer(record)) {
            return;
        }
        LifecycleCore.Poll poll = new LifecycleCore.Poll(
                record,
                view,
                node.self(),
                node.clusterToFound(),
                node.mayHaveOldDrain(),
                evidence.remainingCopy(record),
                context.nanos(),
                context.wallMillis().getAsLong());
        driver.deliver(life -> life.onPoll(poll));
        if (view.isInCluster()) {
            arbiter.step(record, view);
            driver.rollCall.addListed(node.latecomers());
            if (groups.isInCharge(record, view)) {
                groups.step(record, view);
            } else if (!view.hasMajorities()) {
                whole.step(record, view);
            }
        }
        startup.polled(record, driver.ask(LifecycleCore::state) == LifecycleCore.State.BLOCKED);
    }

    private boolean isHealthy(NodeView view) {
        ClusterRecord record = last;
        return record != null
                && (!disposable
                        || (record.isRunning(view.cluster())
                                && view.isInCluster()
                                && view.hasMajorities()
                                && listedAsMember
                                && !record.recovering
                                && !arbiter.isBusy()
                                && view.members(false).isEmpty()
                                && !view.draining().contains(context.name())));
    }

    /** Reads and updates the record. Returns null if this node is dismissed. */
    private @Nullable ClusterRecord poll(NodeView view) throws IOException {
        Fence.Moment began = fence.polling();
        polled = began;
        ClusterRecord record;
        try {
            record = records.update(latest -> {
                registration.register(latest, view);
                saved.log.announce(latest);
            });
            saved.log.checkVersion(record);
        } catch (IOException e) {
            if (disposable) {
                driver.deliver(life -> life.onPollFailed(view, String.valueOf(e.getMessage())));
            }
            throw e;
        }
        String dismissal = registration.dismissal(record, view);
        if (dismissal != null) {
            dismiss(record, view, dismissal);
            return null;
        }
        registration.polled(record, last == null);
        if (last == null) {
            saved.checkAccess();
        }
        if (last == null && disposable) {
            // Keeping a new node's replicas as learners can leave a group with two voters. The meeting place must then
            // be able to decide between those voters.
            node.listed(record.state == State.RUNNING
                    && view.cluster().isEmpty()
                    && record.members().stream().allMatch(Instance::arbitrated));
        }
        answeredNanos = context.nanos();
        last = record;
        witnessed.keySet().retainAll(view.members().values());
        checkSeal(view);
        listedAsMember = record.isRunning(view.cluster());
        fence.polled(began);
        saved.log.polled(record);
        return record;
    }

    private void dismiss(ClusterRecord record, NodeView view, String reason) {
        boolean isOwn = record.isRunning(view.cluster()) || record.former.contains(view.cluster());
        if (!disposable && !isOwn) {
            LOG.error("node {} saves nothing in the meeting place, because {}", context.name(), reason);
            driver.report(life -> life.onEnded(false));
        } else {
            driver.report(life -> life.onDismissed(reason + (isOwn ? ". Restart this instance" : ""), last, record));
        }
    }
}
