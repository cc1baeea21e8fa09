package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.placement.load.LoadReportCodec;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.load.MemoryTable;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.replicas.control.MemoryReservations;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's load report once a second to the leader of the catalog, which is the Raft group for cluster
 * metadata. On that leader, this class collects the reports of all nodes. Thread-safe.
 */
final class Reports {

    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    private static final RpcMethod<Boolean> MEMORY = RpcMethod.confirmed(RpcMethods.MEMORY_REPORT, 1_000_000_000L);
    private static final RpcMethod<Boolean> LOAD = RpcMethod.confirmed(RpcMethods.LOAD_REPORT, 1_000_000_000L);
    private static final byte[] NOTHING = {};

    private final String self;
    private final Router router;
    private final Rpc rpc;
    private final LongSupplier wallMillis;
    private final NodeContext context;
    private final DoubleSupplier utilization;
    private final @Nullable MemoryReservations reservations;
    private final LoadTable loadTable = new LoadTable();
    private final MemoryTable memory = new MemoryTable();
    private Set<Integer> knownGroups = Set.of();
    private volatile @Nullable LoadReport last;

    /** Creates an instance and registers its RPC handlers. A storage-less node sends no reports. */
    Reports(NodeContext context, LongSupplier wallMillis, DoubleSupplier utilization, Membership membership) {
        this.self = context.config().name();
        this.router = context.router();
        this.rpc = context.channel().rpc();
        this.wallMillis = wallMillis;
        this.context = context;
        this.utilization = utilization;
        this.reservations = membership.reservations();
        rpc.register(RpcMethods.MEMORY_REPORT, (from, payload, responder) -> {
            try {
                memory.put(from, MemoryReport.decode(payload), wallMillis.getAsLong());
            } catch (IllegalArgumentException e) {
                LOG.warn("node {}: the memory report of node {} cannot be read: {}", self, from, e.getMessage());
            }
            responder.reply(NOTHING);
        });
        rpc.register(RpcMethods.LOAD_REPORT, (from, payload, responder) -> {
            byte[] bytes = ByteReader.from(payload).getRest();
            try {
                loadTable.put(LoadReportCodec.decode(bytes), wallMillis.getAsLong());
            } catch (IllegalArgumentException e) {
                LOG.warn("node {}: the load report of node {} cannot be read: {}", self, from, e.getMessage());
            }
            responder.reply(NOTHING);
        });
    }

    /** Measures the load of this node's replicas, except for the catalog's replica. */
    private List<LoadReport.Replica> measureReplicas() {
        long nowNanos = context.config().environment().nanoTime();
        return context.hosts().values().stream()
                .filter(host -> host.groupId() != Catalog.GROUP)
                .map(host -> host.measureLoad(nowNanos))
                .toList();
    }

    /** Sends this node's reports to the catalog's leader. Call it once per second. */
    void report() {
        ShardRoute route = router.route(Catalog.GROUP);
        String leader = route == null ? null : route.leader();
        NodeDirectory directory = context.directory();
        if (directory == null || reservations == null || leader == null) {
            return;
        }
        LoadReport report = new LoadReport(
                self, wallMillis.getAsLong(), directory.freeBytes(), utilization.getAsDouble(), measureReplicas());
        last = report;
        MemoryReport memoryReport = reservations.report();
        if (leader.equals(self)) {
            memory.put(self, memoryReport, wallMillis.getAsLong());
            loadTable.put(report, wallMillis.getAsLong());
            return;
        }
        // A lost report needs no retry, because the next report replaces it.
        MEMORY.send(rpc, leader, memoryReport.encode());
        LOAD.send(rpc, leader, LoadReportCodec.encode(report));
    }

    /**
     * Sends the load reports early if the node has gained a replica since the last call. Early reports matter after a
     * split, because the placement planner waits for the loads of both resulting shards. Must be called by the thread
     * that calls {@link #report}.
     */
    void reportIfNew(Set<Integer> groups) {
        boolean gained = !knownGroups.containsAll(groups);
        if (gained || knownGroups.size() != groups.size()) {
            knownGroups = Set.copyOf(groups);
        }
        if (gained) {
            report();
        }
    }

    /**
     * Discards the collected load reports when this node gains or loses the leadership of the catalog (the Raft group
     * for cluster metadata). Only the catalog's leader receives reports, so reports from an earlier period of
     * leadership are outdated.
     */
    void forget() {
        loadTable.clear();
    }

    /** Returns this node's last report, or null if it has made none. */
    @Nullable
    LoadReport last() {
        return last;
    }

    /** Encodes the collected load reports for another node. */
    byte[] encode() {
        return loadTable.encode(wallMillis.getAsLong());
    }

    /** Returns the number of bytes that a new replica has to fetch, by shard. */
    Map<Integer, Long> sizes() {
        return loadTable.sizes(wallMillis.getAsLong());
    }

    Loads loads() {
        long now = wallMillis.getAsLong();
        Set<String> slow = new HashSet<>(context.peers().others());
        slow.add(self);
        slow.removeIf(node -> !context.peers().isSlow(node));
        return loadTable
                .loads(now)
                .with(memory.view(loadTable.shards(now).values(), now))
                .withSlow(slow);
    }

    /** Returns the operations per second of each node that has reported recently, by node name. */
    Map<String, Double> opsPerSecond() {
        Map<String, Double> ops = new TreeMap<>();
        loadTable
                .nodes(wallMillis.getAsLong())
                .forEach((name, figures) -> ops.put(name, figures.readsPerSecond() + figures.writesPerSecond()));
        return ops;
    }

    /** Returns how many more bytes a node can store, or {@link Long#MAX_VALUE} if the node has not reported that. */
    long freeBytes(String node) {
        return loadTable.freeBytes(node, wallMillis.getAsLong());
    }

    /**
     * Returns whether the replica of {@code shard} on {@code node} has caught up with the log, according to the node's
     * latest report. A replica that lacks only the newest entries counts as caught up. If there is no report, the
     * result is true for a voter and false for a learner.
     */
    boolean caughtUp(String node, int shard, boolean voter) {
        Boolean reported = loadTable.caughtUp(node, shard, wallMillis.getAsLong());
        return reported == null ? voter : reported;
    }

    /** Returns whether no node has reported a noticeable load. */
    boolean areIdle() {
        return loadTable.isIdle(wallMillis.getAsLong());
    }
}
