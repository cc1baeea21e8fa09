package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.lifecycle.shipping.Shipping;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.LeaseMark;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the protocol for disposable instances and the shipped log to a data node's life cycle. Thread-safe. */
public final class NodeDeployment {

    static final Answer NO_MEETING_PLACE = Answer.refused(
            "the node is not disposable or has no meeting place; use goOnWithout to continue without lost nodes");

    private static final Logger LOG = LoggerFactory.getLogger(NodeDeployment.class);
    private static final long TICK_MILLIS = 250;
    private static final long SIZE_CHECK_MILLIS = 10_000;
    private static final long SAFETY_CHECK_MILLIS = 100;
    private static final long SWEEP_MILLIS = 5_000;
    private static final Duration NOTABLE_LAG = Duration.ofSeconds(2);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(1);
    private static final long UNLIST_NANOS = 2_000_000_000L;

    private final NodeAccess access;
    private final NodeConfig config;
    private final NodeConfig.Deployment settings;
    private final RunningNode node;
    private final ExecutorService jobs;
    private final @Nullable SavedData saved;
    private final @Nullable RecordPoller poller;
    private final @Nullable CallerShedding shedding;
    private final @Nullable Protection protection;
    private final @Nullable VolumeHold hold;
    private final LifecycleDriver driver;
    private final EarlyHandOver early;
    private final NewcomerReadiness readiness;
    private final OncePerInterval sizeWarnings = new OncePerInterval(Duration.ofHours(1));
    private final long startMillis;
    private volatile boolean dataIsNeeded = true;

    /** Used only by the thread that closes the node. */
    private @Nullable LateRelease late;
    /** Whether the node leaves some replicas to the shipped log. Used only by the thread that closes the node. */
    private boolean leavesToLog;

    /** The members at the last search for leftover directories. Used only by the control thread. */
    private List<Member> sweptMembers = List.of();

    private NodeDeployment(NodeAccess access) {
        this.access = access;
        this.config = access.context().config();
        Environment environment = config.environment();
        this.settings = config.deployment();
        this.node = new RunningNode(access);
        this.jobs = environment.newPool("elastickv-" + config.name() + "-meeting", Environment.UNBOUNDED);
        this.readiness = new NewcomerReadiness(access);
        this.startMillis = config.wallMillis().getAsLong();
        LifecycleContext context = new LifecycleContext(node, settings, environment, config.wallMillis(), jobs);
        MeetingStore place = settings.meetingPlace();
        NodeConfig.Contacts contacts = config.network().contacts();
        RecordStore records = place == null
                ? null
                : new RecordStore(place, jobs, environment, config.wallMillis(), environment.randomHex(16));
        boolean hasContacts = contacts.discovery() != null || !contacts.listed().isEmpty();
        this.saved = records == null ? null : new SavedData(context, access, records);
        this.driver = new LifecycleDriver(context, config.name(), saved, hasContacts);
        this.poller = saved == null
                ? null
                : new RecordPoller(context, access, saved, driver, NodeDirectory.hasCluster(directory()));
        this.protection = poller == null ? null : new Protection(context, access, poller);
        this.early = new EarlyHandOver(context, protection);
        this.shedding = records == null || poller == null ? null : new CallerShedding(access, records, poller);
        this.hold = saved == null || settings.disposable() ? null : new VolumeHold(access, saved.log.shipping);
        if (hold != null) {
            access.context().router().gate().openWhile(hold::isOver);
        }
        access.context().router().gate().explainWith(this::obstacle);
        access.placement().checkJoinsWith(new JoinCheck(access.context(), records));

        if (settings.disposable()) {
            access.gossip().attributes().put(Peers.DISPOSABLE, Long.toString(config.disposableGraceMillis()));
        }
        if (settings.disposable() && poller != null) {
            access.context().router().gate().openWhile(poller::mayServe);
            access.context().router().gate().delayCallsWith(poller.startup()::await);
        }
    }

    /** Returns the deployment of a node, or null if the node has none of the settings or stores no data. */
    public static @Nullable NodeDeployment of(NodeAccess access) {
        NodeConfig config = access.context().config();
        NodeConfig.Deployment settings = config.deployment();
        boolean applies = !config.storageless() && (settings.disposable() || settings.meetingPlace() != null);
        return applies ? new NodeDeployment(access) : null;
    }

    private Path directory() {
        return Objects.requireNonNull(config.storage().dataDirectory());
    }

    /** Starts the protocol. The node's network must be up. */
    public void begin() {
        NodeThreads threads = access.context().threads();
        if (poller != null) {
            poller.start();
            threads.everyUnlessIdle(Shipping.TICK_MILLIS, Objects.requireNonNull(saved).log.shipping::tick);
            threads.every(LeaderRetreat.TICK_MILLIS, new LeaderRetreat(access, poller)::tick);
            threads.every(TICK_MILLIS, Objects.requireNonNull(protection)::tick);
        }
        if (hold != null && !hold.isOver()) {
            threads.soonAndWhile(Shipping.TICK_MILLIS, hold::tick);
        }
        if (settings.disposable() && poller != null) {
            threads.everyEvenIfBlocked(TICK_MILLIS, false, this::tick);
        }
        if (settings.disposable()) {
            threads.every(SIZE_CHECK_MILLIS, this::warnIfTooLarge);
            threads.every(SWEEP_MILLIS, this::sweepDirectories);
        }
    }

    private void tick() {
        RecordPoller meeting = Objects.requireNonNull(poller);
        meeting.tick();
        Objects.requireNonNull(shedding).tick();
        if (meeting.startup().isOver()) {
            access.context().router().gate().delayCallsWith(null);
        }
    }

    /** Returns whether the node needs its meeting place in order to continue after a loss, but does not reach it. */
    public boolean lacksMeetingPlace() {
        return settings.disposable() && poller != null && !poller.reachesMeetingPlace();
    }

    /**
     * Returns whether a silent meeting place stops the shards whose writes wait on this node. Another node can ship the
     * log instead, but that does not help a disposable node, which its {@link Fence} stops.
     */
    public boolean blocksWaitingShards() {
        Peers peers = access.context().peers();
        return poller != null
                && !poller.reachesMeetingPlace()
                && access.logSource().ships()
                && (settings.disposable()
                        || peers.others().stream()
                                .map(peers::liveStatus)
                                .noneMatch(status -> status != null
                                        && Boolean.parseBoolean(
                                                status.attributes().get(Peers.MEETS))));
    }

    /** Returns whether the groups without a majority will probably be rebuilt without a loss. */
    public boolean expectsRecovery() {
        return protection != null && protection.expectsRecovery();
    }

    private Optional<String> obstacle() {
        LogSource log = access.logSource();
        return log.ships()
                        && log.lag().compareTo(NOTABLE_LAG) > 0
                        && log.policy().isWaiting()
                        && access.watch().missing().isEmpty()
                ? Optional.of("writes wait for the meeting place, to which the log could not be shipped for "
                        + log.lag().toSeconds() + " s; check the access to it, unless an instance has just failed")
                : awaitedShards();
    }

    /** Explains why some shards have no replica, if they are to be rebuilt from the log. */
    private Optional<String> awaitedShards() {
        ClusterRecord record = poller == null ? null : poller.last();
        boolean waits = record != null
                && record.recovering
                && !record.lossPending
                && record.rebuilds.values().stream().anyMatch(one -> {
                    Configuration known = access.membership().members().of(one.group());
                    return (one.fromLog() || one.host().isEmpty())
                            && access.context().router().route(one.group()) != null
                            && (known == null || known.version() < one.version());
                });
        return waits
                ? Optional.of("some shards are still in the meeting place, and are loaded by the instances that have"
                        + " room. If this lasts, start more instances, or give them more memory")
                : Optional.empty();
    }

    private void sweepDirectories() {
        ClusterLayout layout = access.membership().layout();
        if (layout != null
                && !layout.members().equals(sweptMembers)
                && access.watch().missing().isEmpty()) {
            sweptMembers = layout.members();
            jobs.execute(() -> InstanceDirectory.discardReplaced(config.environment(), directory(), layout));
        }
    }

    private void warnIfTooLarge() {
        long bytes = access.host().memory().map(MemoryInfo::storedBytes).orElse(0L);
        // Writing the checkpoint and loading it take about as long as the transfer itself.
        long seconds = 2 * bytes / config.storage().snapshotBytesPerSecond();
        if (seconds > settings.handOverTimeout().toSeconds()
                && sizeWarnings.tryAcquire(config.environment().nanoTime())) {
            LOG.warn(
                    "node {} stores {} MB. Copying that takes about {} s, but a stop has only {} s. A rollout that"
                            + " starts new instances first is not affected, but other stops may leave too few replicas."
                            + " Raise handOverTimeout and the platform's grace period",
                    config.name(),
                    bytes / 1_000_000,
                    seconds,
                    settings.handOverTimeout().toSeconds());
        }
    }

    /** Describes why a node that meets its cluster in the meeting place has not entered it yet. */
    public String problem() {
        String joining = access.membership().layout() == null ? access.entry().joinProblem() : null;
        return poller == null ? "" : driver.ask(LifecycleCore::problem) + (joining == null ? "" : "; " + joining);
    }

    /** Returns why the node is not ready, or null if nothing that concerns this class is missing. */
    public @Nullable String readinessProblem() {
        if (!settings.disposable()) {
            return hold == null || hold.isOver() ? null : "the node is comparing its data with its meeting place";
        }
        String outage = access.watch().outage();
        if (outage != null) {
            return outage;
        }
        if (poller != null
                && (access.context().router().isHeld() || access.membership().layout() == null)) {
            return problem();
        }
        if (poller != null && !poller.mayServe()) {
            return "the node must reach its meeting place before it serves";
        }
        String problem = awaitedShards().orElseGet(readiness::problem);
        return problem == null && protection != null ? protection.readinessProblem() : problem;
    }

    /** See {@link io.elastickv.api.NodeStatistics#backupAge}. */
    public Optional<Duration> backupAge() {
        if (poller == null) {
            return Optional.empty();
        }
        if (access.logSource().ships()) {
            return shippingLag();
        }
        ClusterRecord record = poller.last();
        long takenMillis = record == null || record.backups.isEmpty()
                ? startMillis
                : record.backups.get(record.backups.size() - 1).takenMillis();
        return Optional.of(Duration.ofMillis(Math.max(0, config.wallMillis().getAsLong() - takenMillis)));
    }

    /** See {@link io.elastickv.api.NodeStatistics#acceptedLosses}. */
    public long acceptedLosses() {
        ClusterRecord record = poller == null ? null : poller.last();
        return record == null ? 0 : record.acceptedLosses();
    }

    /** Returns how long ago the meeting place last had all committed writes, if the log is shipped. */
    public Optional<Duration> shippingLag() {
        return access.logSource().ships() ? Optional.of(access.logSource().lag()) : Optional.empty();
    }

    /** See {@link io.elastickv.api.NodeStatistics#lastLogVerification}. */
    public Optional<Instant> lastLogVerification() {
        return access.logSource().lastVerification();
    }

    Answer acceptLoss() {
        if (poller == null || !settings.disposable()) {
            return NO_MEETING_PLACE;
        }
        String outage = access.watch().outage();
        if (outage == null) {
            return Answer.refused("node " + config.name() + " has not found a loss of data. Send the request to a node"
                    + " that has logged the loss, which takes up to 20 s after its start");
        }
        try {
            poller.acceptLoss();
            return Answer.done(access.watch().loss());
        } catch (IOException e) {
            return Answer.later("the meeting place is unavailable: " + e.getMessage());
        }
    }

    /** Implements {@link io.elastickv.api.ElastickvNode#prepareToStop} for a disposable node. */
    public boolean prepareToStop(Duration timeout) {
        Environment environment = config.environment();
        long beganNanos = environment.nanoTime();
        driver.report(LifecycleCore::onStopAnnounced);
        access.placement().stopRejoining();
        if (driver.ask(LifecycleCore::isStopAnnounced)) {
            early.begin();
        }
        while (!node.hasEnded()) {
            if (timeout.isZero()) {
                return early.hasNoData();
            } else if (early.isSafe()) {
                return true;
            } else if (Duration.ofNanos(environment.nanoTime() - beganNanos).compareTo(timeout) >= 0
                    || !environment.pause(SAFETY_CHECK_MILLIS)) {
                return false;
            }
        }
        return !dataIsNeeded;
    }

    /** Hands the data of a disposable node over, and blocks until that is done or has timed out. */
    public void handOver() {
        driver.report(LifecycleCore::onCloseRequested);
        if (settings.disposable()) {
            access.placement().stopRejoining();
            access.entry().stop();
            early.end();
            node.closing();
            dataIsNeeded = node.hasEnded() ? NodeDirectory.hasCluster(directory()) : !isSaved();
        }
        if (saved != null) {
            saved.restore.cancel();
            if (!settings.disposable() && !node.hasEnded() && saved.log.shipping.isHere()) {
                saved.log.shipping.flush(FLUSH_TIMEOUT);
            }
            saved.log.shipping.awaitLastCuts();
        }
        driver.report(life -> life.onEnded(dataIsNeeded));
        if (poller != null) {
            await(poller.ended(), dataIsNeeded ? 0 : UNLIST_NANOS);
        }
    }

    private boolean isSaved() {
        if (!node.view().isInCluster()) {
            // A founder whose claim to the record may just have taken effect has no data that the meeting place lacks.
            return true;
        }
        long beganNanos = config.environment().nanoTime();
        driver.report(LifecycleCore::onHandOverRequested);
        Optional.ofNullable(protection).ifPresent(Protection::onStopping);
        boolean safe = await(driver.handedOver(), settings.handOverTimeout().toNanos());
        long millis = TimeUnit.NANOSECONDS.toMillis(config.environment().nanoTime() - beganNanos);
        if (safe) {
            LOG.info("node {} has handed its data over in {} ms", config.name(), millis);
        } else if (protection != null && protection.mayLeave()) {
            leavesToLog = true;
            LOG.info(
                    "node {} closes after {} ms, although {}. The meeting place has all its data",
                    config.name(),
                    millis,
                    driver.ask(LifecycleCore::problem));
        } else {
            LOG.warn(
                    "node {} closes after {} ms without a complete hand-over, because {}. The cluster treats this like"
                            + " a crash, and the node's data stays in {}",
                    config.name(),
                    millis,
                    driver.ask(LifecycleCore::problem),
                    directory());
        }
        return safe;
    }

    private boolean await(CompletableFuture<Boolean> result, long nanos) {
        return config.environment().await(result, nanos) && result.join();
    }

    /** Takes over the shards' memory if freeing it would delay the stop. The event loops must have ended. */
    public void postponeRelease() {
        Map<Integer, ShardHost> hosts = access.context().hosts();
        if (!dataIsNeeded
                && hosts.values().stream()
                                .mapToLong(host -> host.checkpoints().liveBytes())
                                .sum()
                        >= LateRelease.LEAST_BYTES) {
            LateRelease release = new LateRelease();
            late = release;
            for (ShardHost host : List.copyOf(hosts.values())) {
                // Closing the catalog now loads the classes that the thread needs, before a class loader can be closed.
                if (host.groupId() != Catalog.GROUP && !host.stateMachine().usesDisk()) {
                    release.add(host);
                    hosts.remove(host.groupId());
                }
            }
        }
    }

    /** Ends the protocol's threads, and deletes data that was handed over. The node must be closed. */
    public void close() {
        RecordPoller meeting = poller;
        if (leavesToLog && meeting != null) {
            if (config.consensus().leaseReads()) {
                // The rebuilt groups know nothing of the key leases that rest on this node's grants.
                config.environment()
                        .pause(Duration.ofNanos(LeaseMark.LONGEST_LEASE_NANOS).toMillis());
            }
            dataIsNeeded = !await(meeting.ended().thenApplyAsync(ended -> meeting.unlist(), jobs), UNLIST_NANOS);
        }
        jobs.shutdownNow();
        Uninterruptibly.awaitEnd(jobs, 1);
        if (late != null) {
            late.discard(directory(), config.environment(), config.name());
        } else if (!dataIsNeeded) {
            InstanceDirectory.discard(directory());
        }
    }
}
