package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.raft.LoopDelays;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures and announces this node's pace, and hands its leaderships over while the node is slow (ADR 0098). A
 * saturated node hands over only the catalog. Used only by the control thread.
 */
final class PaceWatch {
    static final long TICK_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(PaceWatch.class);
    private static final PlanSettings.Balance BALANCE = PlanSettings.DEFAULT.balance();

    /** Limits how often the driver moves, because a new driver needs seconds to collect the load reports. */
    private static final long DRIVER_STAYS_NANOS = 30_000_000_000L;

    private final NodeContext context;
    private final Peers peers;
    private final List<LoopDelays> loops;
    private final Reports reports;
    private final Map<String, String> ownAttributes;
    private final Runnable notifyPeers;
    private final BooleanSupplier driverMayMove;

    private Slowness slowness = new Slowness();
    private long sampledNanos;

    /** The last time at which this node did not run the driver, or tried to pass the driver on. */
    private long driverSinceNanos;

    PaceWatch(
            NodeContext context,
            List<LoopDelays> loops,
            Reports reports,
            Map<String, String> ownAttributes,
            Runnable notifyPeers,
            BooleanSupplier driverMayMove) {
        this.context = context;
        this.peers = context.peers();
        this.loops = loops;
        this.reports = reports;
        this.ownAttributes = ownAttributes;
        this.notifyPeers = notifyPeers;
        this.driverMayMove = driverMayMove;
        this.sampledNanos = context.config().environment().nanoTime();
        this.driverSinceNanos = sampledNanos;
    }

    void tick(CatalogState catalog) {
        LoadReport report = reports.last();
        if (report == null
                || !context.version().isActive(ClusterFeature.SLOW_NODES)
                || catalog.settings().automation() != AutomationSwitches.ALL) {
            peers.announce(null);
            slowness = new Slowness();
            return;
        }
        List<String> others = peers.staying();
        others.retainAll(catalog.nodes().keySet());
        Pace pace = slowness.next(
                sample(report, others),
                others.stream()
                        .flatMap(node -> Stream.ofNullable(peers.pace(node)))
                        .toList());
        boolean wasSlow = peers.isSlow();
        peers.announce(pace);
        if (pace.slow() && !wasSlow) {
            notifyPeers.run(); // The planner must know before the first hand-over, or it would undo that hand-over.
            LOG.warn(
                    "node {} is slow: {}. The node gives up its leaderships and read leases until it has recovered",
                    report.node(),
                    slowness.reason());
        } else if (!pace.slow() && wasSlow) {
            LOG.info("node {} is no longer slow, and may lead again", report.node());
        } else if (pace.slow()) {
            handOver(context.hosts().values(), successors(others, catalog));
        } else {
            relieveOfDriver(report, others, catalog);
        }
    }

    /**
     * Passes the leadership of the catalog, and with it the placement driver, from a saturated node to a node with
     * spare capacity. The driver is busiest when a hot spot is spread, and would take its time from the hottest node.
     */
    private void relieveOfDriver(LoadReport report, List<String> others, CatalogState catalog) {
        ShardHost host = context.hosts().get(Catalog.GROUP);
        if (host == null || !host.isLeader()) {
            driverSinceNanos = sampledNanos;
            return;
        }
        if (sampledNanos - driverSinceNanos < DRIVER_STAYS_NANOS
                || !(report.utilization() >= BALANCE.scarce())
                || !driverMayMove.getAsBoolean()) {
            return;
        }
        List<String> roomy = successors(others, catalog).stream()
                .filter(node ->
                        Stream.ofNullable(peers.pace(node)).anyMatch(pace -> pace.usePercent() <= 100 * BALANCE.room()))
                .toList();
        if (!roomy.isEmpty()) {
            driverSinceNanos = sampledNanos;
            handOver(List.of(host), roomy);
        }
    }

    private Pace sample(LoadReport report, List<String> others) {
        long now = context.config().environment().nanoTime();
        long stallNanos = 0;
        long syncNanos = Pace.UNKNOWN;
        for (LoopDelays loop : loops) {
            stallNanos = Math.max(stallNanos, loop.takeStallNanos(now - sampledNanos));
            syncNanos = Math.max(syncNanos, loop.takeSyncNanos());
        }
        sampledNanos = now;
        long[] trips = others.stream().mapToLong(peers::roundTripNanos).sorted().toArray();
        return new Pace(
                stallNanos,
                trips.length == 0 ? Pace.UNKNOWN : trips[(trips.length - 1) / 2],
                syncNanos,
                (int) (100 * report.utilization()),
                (long) report.cost(),
                false);
    }

    /** Returns the nodes that would keep a leadership instead of passing it on. */
    private List<String> successors(List<String> others, CatalogState catalog) {
        // A node that cannot reach the meeting place gives up leaderships only while another node can reach it.
        boolean generalOutage =
                !reachesMeetingPlace(ownAttributes) && others.stream().noneMatch(this::reachesMeetingPlace);
        return others.stream()
                .filter(node -> isActive(node, catalog) && !peers.isSlow(node))
                .filter(node -> generalOutage || reachesMeetingPlace(node))
                .toList();
    }

    private static boolean isActive(String node, CatalogState catalog) {
        CatalogNode member = catalog.nodes().get(node);
        return member != null && member.lifecycle() == NodeState.Lifecycle.ACTIVE;
    }

    private boolean reachesMeetingPlace(String node) {
        NodeStatus status = peers.liveStatus(node);
        return status != null && reachesMeetingPlace(status.attributes());
    }

    /** Returns true also for a node that has no meeting place configured. */
    private static boolean reachesMeetingPlace(Map<String, String> attributes) {
        return Boolean.parseBoolean(attributes.getOrDefault(Peers.MEETS, "true"));
    }

    private void handOver(Collection<ShardHost> hosts, List<String> successors) {
        for (ShardHost host : hosts) {
            if (host.isLeader()) {
                host.loop().executeUnlessEnded(() -> host.group().leadership().handOver(successors::contains));
            }
        }
    }
}
