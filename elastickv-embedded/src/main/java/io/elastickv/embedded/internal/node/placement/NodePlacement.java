package io.elastickv.embedded.internal.node.placement;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.SteadyClock;
import io.elastickv.embedded.internal.node.base.Waiting;
import io.elastickv.embedded.internal.node.control.ControlProtocol;
import io.elastickv.embedded.internal.node.directory.CatalogFile;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.node.membership.CatalogMirror;
import io.elastickv.embedded.internal.node.membership.JoinProtocol;
import io.elastickv.embedded.internal.node.membership.Membership;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.driver.PlacementDriver;
import io.elastickv.embedded.internal.placement.driver.ScalingRunner;
import io.elastickv.embedded.internal.placement.load.LoadReporter;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's part in the placement: its copy of the catalog and what follows it, the reports of loads, the driver for
 * the time that the node leads the catalog, and the answers to those who join or administer. Thread-safe.
 */
public final class NodePlacement implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodePlacement.class);
    private static final long REPORT_MILLIS = 1000;
    private static final long SAVE_MILLIS = 5000;
    private static final long FOLLOW_MILLIS = 200;

    private final String self;
    private final Runnable comeBack;
    private final @Nullable NodeDirectory directory;
    private final Map<Integer, ShardHost> shards;
    private final CatalogMirror catalog;
    private final CatalogFollower follower;
    private final Reports reports;
    private final DriverHost driver;
    private final PlacementView view;

    /**
     * Registers what it answers; nothing runs yet.
     *
     * @param clock by which the placement goes
     * @param control what is asked of the leaders of shards
     * @param callbacks calls the application's scaling policy and its provisioner
     * @param tellOthers tells the other nodes which revision of the catalog is known here
     * @param comeBack called once the cluster has given the node up, which is here
     */
    public NodePlacement(
            NodeContext context,
            SteadyClock clock,
            DoubleSupplier utilization,
            Membership membership,
            ControlProtocol control,
            Executor callbacks,
            Runnable tellOthers,
            Runnable comeBack) {
        NodeConfig config = context.config();
        ClusterChannel channel = context.channel();
        Router router = context.router();
        ClusterVersion version = context.version();
        NodeThreads threads = context.threads();
        this.comeBack = comeBack;
        this.self = config.name();
        this.directory = context.directory();
        this.shards = context.hosts();
        LoadReporter reporter = directory == null
                ? null
                : new LoadReporter(
                        self, () -> Reports.metered(shards), directory::freeBytes, utilization, System::nanoTime);
        this.reports =
                new Reports(self, router, channel.rpc(), clock, reporter, membership.reservations(), new LoadTable());
        this.catalog = new CatalogMirror(self, channel.rpc(), threads::control);
        catalog.onChange((before, after) -> {
            version.raise(after.settings().version());
            if (directory != null) {
                directory.requireVersion(version.active());
            }
            router.activated(version.active());
        });
        this.follower = new CatalogFollower(context, self, membership, this::released);
        ClusterObservations observations =
                new ClusterObservations(config, membership, router, context.peers(), reports);
        PlacementDriver decisions = new PlacementDriver(
                config.placement()
                        .driving()
                        .store()
                        .apply(new GroupCatalogStore(GroupCatalogStore.by(router), Waiting.REAL)),
                observations,
                new ClusterActions(router::route, control, observations::reachableReplicas, Waiting.REAL),
                new DecisionLog(self),
                () -> CatalogState.initial(Objects.requireNonNull(membership.layout())),
                config.driverSettings(),
                threads.acting());
        NodeConfig.Scaling scaling = config.placement().scaling();
        this.driver = new DriverHost(
                context,
                clock,
                decisions,
                observations,
                scaling == null
                        ? null
                        : new ScalingRunner(
                                scaling.policy(),
                                scaling.provisioner(),
                                callbacks,
                                config.placement().graceMillis()),
                catalog,
                reports,
                threads.placement(),
                () -> threads.control(tellOthers));
        AdminClient admin = new AdminClient(self, router, channel.rpc(), driver::answer);
        this.view = new PlacementView(admin, catalog::followed, clock);
        JoinServer joins = new JoinServer(admin, catalog, membership, threads.callbacks());
        channel.rpc()
                .register(
                        JoinProtocol.METHOD_JOIN,
                        (from, payload, responder) -> joins.answer(
                                JoinProtocol.Join.decode(payload),
                                answer -> responder.reply(JoinProtocol.encode(answer))));
    }

    /** Begins with what is done every now and then, on the node's control thread. */
    public void begin(NodeThreads threads) {
        threads.every(REPORT_MILLIS, reports::report);
        threads.every(SAVE_MILLIS, this::save);
        threads.everyUnlessIdle(
                FOLLOW_MILLIS, () -> shards.values().forEach(host -> follower.applyTo(host, catalog.state())));
    }

    /** The catalog as far as it is known before others are heard; saved in the node's directory from now on. */
    public CatalogState atTheStart(ClusterLayout formed) {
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

    /** Tells a new replica here what the catalog wants of it. */
    public void applyTo(ShardHost host, CatalogState known) {
        follower.applyTo(host, known);
    }

    /** The node takes part from now on, and knows this of the catalog. */
    public void open(CatalogState known) {
        catalog.adopt(known);
        catalog.onChange(follower);
        driver.start();
    }

    /** Keeps what was heard of the catalog. */
    public void save() {
        follower.save(catalog.state());
    }

    public CatalogMirror catalog() {
        return catalog;
    }

    /** The placement as applications see it. */
    public PlacementView view() {
        return view;
    }

    /** The node is a member no more: it only brings operations to the members. */
    private void released(boolean afterDrain) {
        if (afterDrain) {
            LOG.info("node {} has left the cluster, it can be closed; its data directory is of no use any more", self);
        } else {
            LOG.warn("node {} was away for so long that its replicas are elsewhere now; it joins again", self);
            comeBack.run();
        }
    }

    /** Ends the driver. */
    @Override
    public void close() {
        driver.close();
    }
}
