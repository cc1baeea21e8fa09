package io.elastickv.embedded.internal.node.placement;

import io.elastickv.embedded.internal.node.control.MemoryReservations;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.placement.load.LoadReportCodec;
import io.elastickv.embedded.internal.placement.load.LoadReporter;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.load.MemoryTable;
import io.elastickv.embedded.internal.placement.plan.Loads;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.NodeRpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends this node's load report to the catalog's leader once a second, and collects the reports there. Thread-safe. */
final class Reports {

    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    /** RPC method: a report; the answer is empty. */
    static final int METHOD_REPORT = 27;

    /** RPC method: a {@link MemoryReport}; the answer is empty. */
    static final int METHOD_MEMORY = 28;

    private static final long TIMEOUT_NANOS = 1_000_000_000L;
    private static final byte[] NOTHING = {};

    private final String self;
    private final Router router;
    private final NodeRpc rpc;
    private final LongSupplier wallMillis;
    private final @Nullable LoadReporter reporter;
    private final @Nullable MemoryReservations reservations;
    private final LoadTable book;
    private final MemoryTable memory = new MemoryTable();

    /** {@code reporter} and {@code reservations} are null if the node stores nothing. */
    Reports(
            String self,
            Router router,
            NodeRpc rpc,
            LongSupplier wallMillis,
            @Nullable LoadReporter reporter,
            @Nullable MemoryReservations reservations,
            LoadTable book) {
        this.self = self;
        this.router = router;
        this.rpc = rpc;
        this.wallMillis = wallMillis;
        this.reporter = reporter;
        this.reservations = reservations;
        this.book = book;
        rpc.register(METHOD_MEMORY, (from, payload, responder) -> {
            try {
                memory.put(from, MemoryReport.decode(payload), wallMillis.getAsLong());
            } catch (IllegalArgumentException e) {
                LOG.warn("node {}: the memory report of node {} cannot be read: {}", self, from, e.getMessage());
            }
            responder.reply(NOTHING);
        });
        rpc.register(METHOD_REPORT, (from, payload, responder) -> {
            byte[] bytes = new byte[payload.remaining()];
            payload.get(bytes);
            try {
                book.heard(LoadReportCodec.decode(bytes), wallMillis.getAsLong());
            } catch (IllegalArgumentException e) {
                LOG.warn("node {}: the report of node {} cannot be read: {}", self, from, e.getMessage());
            }
            responder.reply(NOTHING);
        });
    }

    /** A source of what the replicas of a node have to do. */
    static List<LoadReporter.Metered> metered(Map<Integer, ShardHost> hosts) {
        return hosts.values().stream()
                .filter(host -> host.group().groupId() != Catalog.GROUP)
                .map(ShardHost::metered)
                .toList();
    }

    /** Tells whoever leads the catalog; to be called once a second. */
    void report() {
        ShardRoute route = router.route(Catalog.GROUP);
        String leader = route == null ? null : route.leader();
        if (reporter == null || reservations == null || leader == null) {
            return;
        }
        LoadReport report = reporter.report(wallMillis.getAsLong());
        MemoryReport memoryReport = reservations.report();
        if (leader.equals(self)) {
            memory.put(self, memoryReport, wallMillis.getAsLong());
            book.heard(report, wallMillis.getAsLong());
            return;
        }
        send(leader, METHOD_MEMORY, memoryReport.encode());
        send(leader, METHOD_REPORT, LoadReportCodec.encode(report));
    }

    private void send(String leader, int method, byte[] report) {
        rpc.call(leader, method, report, TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                // It has it.
            }

            @Override
            public void failure(RpcFailure failure) {
                // The next one comes soon.
            }
        });
    }

    /** Forgets what was reported: while this node did not lead the catalog others were told. */
    void forget() {
        book.clear();
    }

    /** What was reported, for others. */
    byte[] encode() {
        return book.encode(wallMillis.getAsLong());
    }

    /** What a new replica of a shard has to fetch, in bytes. */
    Map<Integer, Long> sizes() {
        return book.sizes(wallMillis.getAsLong());
    }

    Loads loads() {
        long now = wallMillis.getAsLong();
        return book.loads(now).with(memory.view(book.shards(now).values(), now));
    }

    /** Operations per second of the nodes that reported a moment ago, by name. */
    Map<String, Double> opsPerSecond() {
        Map<String, Double> ops = new TreeMap<>();
        book.nodes(wallMillis.getAsLong())
                .forEach((name, figures) -> ops.put(name, figures.readsPerSecond() + figures.writesPerSecond()));
        return ops;
    }

    /** How much more a node can store; {@link Long#MAX_VALUE} if it has not said so. */
    long freeBytes(String node) {
        return book.freeBytes(node, wallMillis.getAsLong());
    }

    /** Whether a replica has all but the newest; one that has not reported has, if it votes. */
    boolean caughtUp(String node, int shard, boolean voter) {
        Boolean said = book.caughtUp(node, shard, wallMillis.getAsLong());
        return said == null ? voter : said;
    }
}
