package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.membership.CatalogMirror;
import io.elastickv.embedded.internal.lifecycle.membership.InitialVersion;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeLoops;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.placement.driver.EventSink;
import io.elastickv.embedded.internal.placement.driver.Observations;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver;
import io.elastickv.embedded.internal.placement.driver.ScalingRunner;
import io.elastickv.embedded.internal.placement.plan.model.HandOverTerms;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.replicas.control.ControlProtocol;
import io.elastickv.embedded.internal.replicas.directory.CatalogFile;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles the components with which a node takes part in placing shards. Thread-safe. The components are:
 *
 * <ul>
 *   <li>the local copy of the catalog (the cluster's metadata), and its listeners;
 *   <li>the load reports;
 *   <li>the placement driver, which splits, merges and moves shards, and is active only while this node leads the
 *       catalog's Raft group;
 *   <li>the handlers for join requests and administrative requests.
 * </ul>
 */
public final class NodePlacement implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodePlacement.class);
    private static final long REPORT_MILLIS = 1000;
    private static final long NEW_REPLICAS_MILLIS = 100;
    private static final long SAVE_MILLIS = 5000;
    private static final long FOLLOW_MILLIS = 200;

    /** A drain that the previous process has requested shows in a catalog with a leader within this time. */
    private static final long CONFIRM_NANOS = 2_000_000_000L;

    private static final long CONFIRM_VOLUME_MILLIS = 50;
    private static final long ABSENCE_MILLIS = 1_500;

    private final String self;
    private final Environment environment;
    private final Runnable rejoin;
    private final Runnable notifyPeers;
    private final NodeContext context;
    private final Membership membership;
    private final @Nullable NodeDirectory directory;
    private final Map<Integer, ShardHost> shards;
    private final CatalogMirror catalog;
    private final CatalogFollower follower;
    private final CatalogUpgrade upgrade;
    private final Reports reports;
    private final DriverHost driver;
    private final PlacementView view;
    private volatile boolean closing;
    private volatile Function<JoinProtocol.Join, Answer> joinCheck = join -> Answer.DONE;
    private volatile boolean mayHaveOldDrain;

    /** Whether the node has started on a member's volume, and no current catalog has listed the node since. */
    private volatile boolean mayHaveOldVolume;

    /** The last time at which this node was not known to be an active member. Used only by the control thread. */
    private long unconfirmedNanos;
    /** The wall time at which the node joined or was last confirmed as active, or null once it knows of a drain. */
    private volatile @Nullable Long activeMillis;

    /**
     * Creates the components and registers their RPC handlers. No periodic task is started yet.
     *
     * @param clock the clock for placement decisions
     * @param control sends requests to the leaders of shards
     * @param callbacks runs the application's scaling policy and provisioner
     * @param notifyPeers notifies the other nodes of the catalog revision that this node has
     * @param rejoin called when the cluster has removed this node as dead although the node is running
     */
    public NodePlacement(
            NodeContext context,
            SteadyClock clock,
            DoubleSupplier utilization,
            Membership membership,
            ControlProtocol control,
            Executor callbacks,
            Runnable notifyPeers,
            Runnable rejoin) {
        this.environment = context.config().environment();
        this.unconfirmedNanos = environment.nanoTime();
        NodeConfig config = context.config();
        NodeChannel channel = context.channel();
        Router router = context.router();
        ClusterVersion version = context.version();
        NodeThreads threads = context.threads();
        this.rejoin = rejoin;
        this.notifyPeers = notifyPeers;
        Path path = context.config().storage().dataDirectory();
        boolean resumes = path != null && NodeDirectory.hasCluster(path);
        this.mayHaveOldDrain = resumes && config.deployment().disposable();
        this.mayHaveOldVolume = resumes && !config.deployment().disposable();
        this.membership = membership;
        this.context = context;
        this.self = config.name();
        this.directory = context.directory();
        this.shards = context.hosts();
        this.reports = new Reports(context, clock, utilization, membership);
        this.catalog = new CatalogMirror(self, channel.rpc(), threads::control);
        catalog.onChange((before, after) -> {
            version.raise(after.settings().version());
            if (directory != null) {
                directory.requireVersion(version.active());
            }
            router.activated(version.active());
            if (config.deployment().disposable() && mayInheritDrain(before, after)) {
                mayHaveOldDrain = true;
            }
        });
        this.upgrade = new CatalogUpgrade(context, catalog);
        this.follower = new CatalogFollower(context, membership, this::released);
        ClusterObservations observations = new ClusterObservations(context, membership, reports);
        PlacementDriver decisions = new PlacementDriver(
                environment,
                config.placement()
                        .driving()
                        .store()
                        .apply(new GroupCatalogStore(
                                environment.adapt(GroupCatalogStore.Group.class, GroupCatalogStore.by(router)),
                                environment,
                                catalog::state)),
                environment.adapt(Observations.class, observations),
                environment.adapt(
                        Actions.class,
                        new ClusterActions(
                                router::route, control, observations::reachableReplicas, version, environment)),
                environment.adapt(EventSink.class, new DecisionLog(self)),
                () -> CatalogState.initial(Objects.requireNonNull(membership.layout())),
                config.driverSettings().with(handOverTerms(config.deployment())),
                threads.driverRequests());
        if (config.meets()) {
            decisions.refuseJoinsWhileAllDrain();
        }
        NodeConfig.Scaling scaling = config.placement().scaling();
        this.driver = new DriverHost(
                context,
                clock,
                environment.adapt(PlacementDriver.class, decisions),
                observations,
                scaling == null
                        ? null
                        : new ScalingRunner(
                                scaling.policy(),
                                scaling.provisioner(),
                                callbacks,
                                config.placement().graceMillis()),
                catalog,
                upgrade,
                reports,
                () -> threads.control(notifyPeers));
        AdminClient admin = new AdminClient(context, driver::answer);
        this.view = new PlacementView(environment, admin, catalog::followed, clock);
        JoinServer joins = new JoinServer(context, admin, catalog, membership);
        channel.rpc().register(RpcMethods.JOIN, (from, payload, responder) -> {
            Consumer<Answer> reply = answer -> responder.reply(JoinProtocol.encode(answer));
            if (router.isHeld() || !router.gate().isOpen()) {
                reply.accept(
                        Answer.later("the node is restoring a backup, is stopping, or cannot reach its meeting place"));
            } else {
                joins.answer(JoinProtocol.Join.decode(payload), joinCheck, reply);
            }
        });
    }

    /** Schedules the periodic tasks on the node's control thread. */
    public void begin(NodeThreads threads, NodeLoops loops, Map<String, String> ownAttributes) {
        PaceWatch pace = new PaceWatch(context, loops.delays(), reports, ownAttributes, notifyPeers, driver::mayMove);
        threads.every(PaceWatch.TICK_MILLIS, () -> pace.tick(catalog.state()));
        threads.everyUnlessIdle(REPORT_MILLIS, reports::report);
        threads.everyUnlessIdle(NEW_REPLICAS_MILLIS, () -> reports.reportIfNew(shards.keySet()));
        threads.every(SAVE_MILLIS, this::save);
        threads.everyUnlessIdle(FOLLOW_MILLIS, catalog::notifyListeners);
        if (directory != null && context.config().deployment().disposable()) {
            threads.every(FOLLOW_MILLIS, this::confirmMembership);
        }
        if (mayHaveOldVolume) {
            threads.soonAndWhile(CONFIRM_VOLUME_MILLIS, this::doubtsVolume);
        }
        threads.everyUnlessIdle(
                FOLLOW_MILLIS, () -> shards.values().forEach(host -> follower.applyTo(host, catalog.state())));
    }

    /**
     * Returns the newest catalog state that is available without contacting other nodes. Also arranges for later
     * revisions to be saved in the node's data directory.
     */
    public CatalogState initialCatalog(ClusterLayout formed) {
        CatalogState known = CatalogState.initial(formed);
        if (directory != null) {
            CatalogFile file = new CatalogFile(directory.files(), directory.path(), formed.clusterIdText());
            follower.saveTo(file);
            CatalogState saved = file.load();
            if (saved != null && saved.revision() > known.revision()) {
                return saved;
            }
        }
        return known;
    }

    private static HandOverTerms handOverTerms(NodeConfig.Deployment deployment) {
        return new HandOverTerms(
                deployment.handOverTimeout().toMillis(),
                deployment.disposable() && deployment.meetingPlace() != null,
                deployment.waitMode() != WaitMode.NEVER);
    }

    /** Applies the catalog's settings to a new local replica. */
    public void applyTo(ShardHost host, CatalogState known) {
        follower.applyTo(host, known);
    }

    /** Starts following the catalog from the state {@code known}, and starts the driver's thread. */
    public void open(CatalogState known) {
        if (directory != null && context.config().deployment().disposable()) {
            activeMillis = context.config().wallMillis().getAsLong();
        }
        catalog.adopt(known);
        catalog.onChange(follower);
        driver.start();
    }

    /** Commits the version of a new cluster as soon as possible, if this node becomes the catalog's leader. */
    public void activate(InitialVersion version) {
        driver.activate(version);
    }

    /**
     * Treats the cluster that this node is about to found as an upgraded cluster of the given version, so that later
     * versions are delayed. Call this method before the node opens.
     */
    public void continueFrom(int version) {
        upgrade.delay.continueFrom(version);
    }

    /**
     * Returns whether the cluster that this node has founded has reached its first version. That is the version given
     * to {@link #continueFrom}, or the newest common version if none was given or this node needs a later one.
     */
    public boolean hasStartingVersion() {
        return upgrade.hasStartingVersion();
    }

    /** Saves this node's copy of the catalog to disk, and the cluster version if a full disk has prevented that. */
    public void save() {
        if (directory != null && catalog.followed().revision() > 0) {
            directory.requireVersion(catalog.followed().settings().version());
        }
        follower.save(catalog.state());
    }

    public CatalogMirror catalog() {
        return catalog;
    }

    /** Returns the application's view of the placement. */
    public PlacementView view() {
        return view;
    }

    /** Sets the check that a new node must pass before it joins through this node. The check may block. */
    public void checkJoinsWith(Function<JoinProtocol.Join, Answer> check) {
        joinCheck = check;
    }

    /** Returns whether a drain of this disposable node may have begun before the node was restarted. */
    public boolean mayHaveOldDrain() {
        return mayHaveOldDrain;
    }

    /**
     * A new instance that replaces a lost instance with the same name inherits that instance's drain. The first copy of
     * the catalog may not show the drain yet.
     */
    private boolean mayInheritDrain(CatalogState before, CatalogState after) {
        CatalogNode own = after.nodes().get(self);
        boolean isFirstCopy = before.revision() == 0;
        if (own == null) {
            return isFirstCopy && after.hasReleased(self, 0);
        }
        boolean replaces = directory != null && !directory.nodeId().equals(own.nodeId());
        return isFirstCopy
                ? replaces || own.lifecycle() == NodeState.Lifecycle.DRAINING
                : replaces && !before.nodes().containsKey(self);
    }

    /** Once a current catalog lists this node as active, any later drain is an operator's. */
    private void confirmMembership() {
        context.threads().assertOnControlThread();
        if (suspectsDrainInAbsence()) {
            unconfirmedNanos = environment.nanoTime();
        }
        CatalogState known = catalog.state();
        CatalogNode own = known.nodes().get(self);
        if (own == null || own.lifecycle() != NodeState.Lifecycle.ACTIVE || !isCurrent(known)) {
            unconfirmedNanos = environment.nanoTime();
            if (own != null && own.lifecycle() == NodeState.Lifecycle.DRAINING) {
                activeMillis = null;
            } else if (own != null && activeMillis == null) {
                activeMillis = context.config().wallMillis().getAsLong();
            }
        } else {
            activeMillis = context.config().wallMillis().getAsLong();
            if (environment.nanoTime() - unconfirmedNanos >= CONFIRM_NANOS) {
                mayHaveOldDrain = false;
            }
        }
    }

    private boolean isCurrent(CatalogState known) {
        ShardRoute route = context.router().route(Catalog.GROUP);
        String leader = route == null ? null : route.leader();
        return leader != null
                && (leader.equals(self) || context.peers().leads(leader, Catalog.GROUP))
                && !context.peers().isOutdated(known.revision());
    }

    private boolean doubtsVolume() {
        CatalogState known = catalog.state();
        if (known.nodes().containsKey(self) && isCurrent(known)) {
            mayHaveOldVolume = false;
        }
        return mayHaveOldVolume;
    }

    /** Stopping members drain a member that is absent, for example because its machine is suspended. */
    private boolean suspectsDrainInAbsence() {
        Long since = activeMillis;
        boolean wasAbsent = since != null && context.config().wallMillis().getAsLong() - since >= ABSENCE_MILLIS;
        if (wasAbsent) {
            mayHaveOldDrain = true;
        }
        return wasAbsent;
    }

    /** Keeps a node that is stopping from joining again after its removal. */
    public void stopRejoining() {
        closing = true;
    }

    /** Handles this node's removal from the cluster. A removed node only forwards requests to the members. */
    private void released(boolean afterDrain) {
        if (closing) {
            LOG.debug("node {} has left the cluster", self);
        } else if (afterDrain && (mayHaveOldDrain || suspectsDrainInAbsence())) {
            // The previous process may have been killed during its hand-over, and nobody would restart this one.
            LOG.info("node {} was drained although it is not stopping. The node is joining the cluster again", self);
            rejoin.run();
        } else if (afterDrain && mayHaveOldVolume) {
            membership.identities().refuseDrainedDirectory();
        } else if (afterDrain) {
            LOG.info("node {} has left the cluster and can be closed. Its data directory is no longer needed", self);
        } else {
            LOG.warn(
                    "node {} was unreachable for so long that the cluster removed it and moved its replicas to"
                            + " other nodes. The node is joining the cluster again",
                    self);
            rejoin.run();
        }
    }

    /** Stops the placement driver. */
    @Override
    public void close() {
        driver.close();
    }
}
