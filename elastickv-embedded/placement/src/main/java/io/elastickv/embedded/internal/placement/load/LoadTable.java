package io.elastickv.embedded.internal.placement.load;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.ShardLoad;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest load report of each node. A report remains valid for {@link #SILENT_MILLIS}. The table is kept on the node
 * that runs the placement driver, which decides where shards are placed.
 *
 * <p>When the placement driver moves to another node, the table on that node starts empty, and the next load reports
 * fill it. One thing cannot be restored from the reports: how long each shard has been almost idle. The table measures
 * this duration itself, so the duration restarts from zero after the move.
 *
 * <p>This class is thread-safe. It reads no clock, so callers pass the current time.
 */
public final class LoadTable {

    /**
     * The age at which a report expires. A node that has sent no report for this long probably has a problem, so its
     * last report is not trustworthy.
     */
    public static final long SILENT_MILLIS = 5_000;

    /**
     * The share of the cluster's operations that is large enough to matter to the planner. The share is used in two
     * checks:
     *
     * <ul>
     *   <li>The average loads count as misleading if more than 5 % of the operations go to shards that have only just
     *       become busy.
     *   <li>The clients are assumed to be pausing if shards that averaged more than 95 % of the operations have
     *       suddenly gone quiet.
     * </ul>
     */
    private static final double NOTICEABLE_SHARE = 0.05;

    private static final int VERSION = 1;
    private static final int MAX_REPORT_BYTES = 16 << 20;

    private record Received(LoadReport report, long atMillis, Map<Integer, Boolean> caughtUp) {
        Received(LoadReport report, long atMillis) {
            this(report, atMillis, new HashMap<>());
            report.replicas().forEach(replica -> caughtUp.put(replica.shard(), replica.caughtUp()));
        }
    }

    private final PlanSettings.Costs costs;
    private final double coldOpsPerSecond;
    private final Map<String, Received> byNode = new TreeMap<>();
    private final Map<Integer, Long> coldSince = new HashMap<>();
    private final DepartedReads departed = new DepartedReads();
    private final Trends trends = new Trends();
    /** The cached per-shard statistics, or null if {@link #byNode} has changed since they were computed. */
    private @Nullable SortedMap<Integer, ShardLoadStats> cachedStats;

    /**
     * Creates an empty table.
     *
     * @param costs the weights that convert a load into a cost
     * @param coldOpsPerSecond the rate below which a shard is cold
     */
    public LoadTable(PlanSettings.Costs costs, double coldOpsPerSecond) {
        this.costs = costs;
        this.coldOpsPerSecond = coldOpsPerSecond;
    }

    /** Creates an empty table with the planner's default settings. */
    public LoadTable() {
        this(PlanSettings.DEFAULT.costs(), PlanSettings.DEFAULT.merging().coldOpsPerSecond());
    }

    /**
     * Records a report. The report is ignored if a newer report from the same node has already arrived.
     *
     * @param nowMillis the current time, on the same clock as in all other calls
     */
    public synchronized void put(LoadReport report, long nowMillis) {
        Received before = byNode.get(report.node());
        boolean overtaken = before != null
                && report.wallMillis() < before.report.wallMillis()
                // A report with an older timestamp than the stored report was normally delayed in transit, and is
                // ignored. But no report is delayed for as long as SILENT_MILLIS. If the stored report arrived that
                // long ago, the sender's clock must have been set back, so accept the new report.
                && nowMillis - before.atMillis < SILENT_MILLIS;
        if (!overtaken) {
            if (before != null) {
                departed.compare(before.report, before.atMillis, report);
            }
            trends.record(report);
            byNode.put(report.node(), new Received(report, nowMillis));
            cachedStats = null;
        }
    }

    /**
     * Discards all reports, and forgets how long each shard has been almost idle. This is needed, for example, when the
     * placement driver has moved to another node.
     */
    public synchronized void clear() {
        byNode.clear();
        coldSince.clear();
        departed.clear();
        trends.retain(Map.of());
        cachedStats = null;
    }

    /** Returns the loads as input for the planner. */
    public synchronized Loads loads(long nowMillis) {
        Map<Integer, ShardLoad> loads = new HashMap<>();
        Map<Integer, Trends.Trend> trendByShard = new HashMap<>();
        Collection<ShardLoadStats> all = shards(nowMillis).values();
        ApplyCosts applyCosts = new ApplyCosts(all);
        for (ShardLoadStats shard : all) {
            trendByShard.put(shard.shard(), trends.of(shard.shard(), shard.opsPerSecond()));
            loads.put(
                    shard.shard(),
                    new ShardLoad(
                            shard.opsPerSecond() + departed.reads(shard.shard(), nowMillis),
                            shard.steadyOpsPerSecond() + departed.steadyReads(shard.shard(), nowMillis),
                            shard.writesPerSecond(),
                            shard.bytesPerSecond(),
                            applyCosts.nanosPerSecond(shard),
                            shard.slots(),
                            shard.hotKeys(),
                            coldSince(shard, nowMillis)));
        }
        coldSince.keySet().retainAll(loads.keySet());
        Map<String, Double> use = new HashMap<>();
        byNode.forEach((node, heard) -> use.put(node, heard.report.utilization()));
        trends.retain(loads);
        double started = share(loads, trendByShard, Trends.Trend.STARTED);
        // If the load has stopped on nearly all shards at once, the clients may only be pausing. In that case, keep the
        // average loads, because they remain the best estimate.
        boolean paused = share(loads, trendByShard, Trends.Trend.STOPPED) > 1 - NOTICEABLE_SHARE;
        if (!paused) {
            loads.replaceAll((shard, load) -> trendByShard.get(shard) == Trends.Trend.STOPPED ? load.stopped() : load);
        }
        return new Loads(loads, use, MemoryView.UNKNOWN, paused || started > NOTICEABLE_SHARE);
    }

    /** Returns the fraction of all operations that goes to shards with the given trend. */
    private static double share(
            Map<Integer, ShardLoad> loads, Map<Integer, Trends.Trend> trendByShard, Trends.Trend trend) {
        double all = 0;
        double matching = 0;
        for (Map.Entry<Integer, ShardLoad> shard : loads.entrySet()) {
            all += shard.getValue().opsPerSecond();
            matching +=
                    trendByShard.get(shard.getKey()) == trend ? shard.getValue().opsPerSecond() : 0;
        }
        return all > 0 ? matching / all : 0;
    }

    private long coldSince(ShardLoadStats shard, long nowMillis) {
        if (shard.opsPerSecond() >= coldOpsPerSecond) {
            coldSince.remove(shard.shard());
            return ShardLoad.NOT_COLD;
        }
        return coldSince.computeIfAbsent(shard.shard(), unseen -> nowMillis);
    }

    /** Returns the number of bytes that a new replica of each shard would have to fetch, by shard id. */
    public synchronized Map<Integer, Long> sizes(long nowMillis) {
        Map<Integer, Long> sizes = new HashMap<>();
        shards(nowMillis).values().forEach(shard -> sizes.put(shard.shard(), shard.sizeBytes()));
        return sizes;
    }

    /** Returns the statistics of every shard that occurs in a report, by shard id. */
    public synchronized SortedMap<Integer, ShardLoadStats> shards(long nowMillis) {
        removeExpired(nowMillis);
        SortedMap<Integer, ShardLoadStats> known = cachedStats;
        if (known == null) {
            SortedMap<Integer, List<ShardLoadStats.ReplicaReport>> reports = new TreeMap<>();
            byNode.forEach((node, heard) -> heard.report
                    .replicas()
                    .forEach(replica -> reports.computeIfAbsent(replica.shard(), unseen -> new ArrayList<>())
                            .add(new ShardLoadStats.ReplicaReport(node, replica))));
            known = new TreeMap<>();
            for (Map.Entry<Integer, List<ShardLoadStats.ReplicaReport>> shard : reports.entrySet()) {
                known.put(shard.getKey(), ShardLoadStats.of(shard.getKey(), shard.getValue()));
            }
            cachedStats = known;
        }
        return new TreeMap<>(known);
    }

    /** Returns the statistics of every node that has reported recently, by node name. */
    public synchronized SortedMap<String, NodeLoadStats> nodes(long nowMillis) {
        SortedMap<Integer, ShardLoadStats> shards = shards(nowMillis);
        SortedMap<String, NodeLoadStats> nodes = new TreeMap<>();
        byNode.forEach((node, heard) -> nodes.put(node, NodeLoadStats.of(heard.report, shards, costs)));
        return nodes;
    }

    /** Returns the free disk space of {@code node}, or {@link Long#MAX_VALUE} if there is no recent report. */
    public synchronized long freeBytes(String node, long nowMillis) {
        removeExpired(nowMillis);
        Received heard = byNode.get(node);
        return heard == null ? Long.MAX_VALUE : heard.report.freeBytes();
    }

    /**
     * Returns whether the replica of {@code shard} on {@code node} reports that it has caught up, or null if there is
     * no recent report for that replica.
     */
    public synchronized @Nullable Boolean caughtUp(String node, int shard, long nowMillis) {
        removeExpired(nowMillis);
        Received heard = byNode.get(node);
        return heard == null ? null : heard.caughtUp.get(shard);
    }

    /** Returns the operations per second of every slot, indexed by slot. */
    public synchronized double[] slotLoads(long nowMillis) {
        double[] loads = new double[KeySlot.COUNT];
        for (ShardLoadStats shard : shards(nowMillis).values()) {
            shard.slots().forEach((slot, load) -> {
                if (slot >= 0 && slot < loads.length) {
                    loads[slot] += load;
                }
            });
        }
        return loads;
    }

    private void removeExpired(long nowMillis) {
        if (byNode.values().removeIf(heard -> nowMillis - heard.atMillis > SILENT_MILLIS)) {
            cachedStats = null;
        }
    }

    // The following methods copy the table to another node.

    /** Encodes all reports, so that another node can {@link #decode} them. */
    public synchronized byte[] encode(long nowMillis) {
        removeExpired(nowMillis);
        List<Writable> reports = new ArrayList<>();
        for (Received heard : byNode.values()) {
            byte[] report = LoadReportCodec.encode(heard.report);
            reports.add(out ->
                    out.putVarint(Math.max(0, nowMillis - heard.atMillis)).putBytes(report));
        }
        return ByteWriter.encode(
                out -> out.putByte(VERSION).putVarint(reports.size()).putEach(reports, out::put));
    }

    /**
     * Returns a table with the reports that {@link #encode} wrote. The table is suitable for statistics but not for
     * planning, because it does not know how long shards have been almost idle.
     *
     * @param nowMillis the current time on the clock that the new table will use
     * @throws IllegalArgumentException if the bytes are corrupt or have an unsupported format version
     */
    public static LoadTable decode(byte[] bytes, long nowMillis) {
        return ByteReader.decode("loads", bytes, in -> {
            in.expectVersion(VERSION);
            LoadTable table = new LoadTable();
            int count = in.getCount(2);
            for (int i = 0; i < count; i++) {
                long age = in.getNonNegative();
                table.put(
                        LoadReportCodec.decode(in.getBytes(MAX_REPORT_BYTES)),
                        nowMillis - Math.min(age, SILENT_MILLIS));
            }
            return table;
        });
    }

    /** Returns whether every replica handles less than one operation per second. */
    public synchronized boolean isIdle(long nowMillis) {
        removeExpired(nowMillis);
        for (Received heard : byNode.values()) {
            for (LoadReport.Replica replica : heard.report.replicas()) {
                if (replica.reading().readsPerSecond() + replica.reading().writesPerSecond() >= 1) {
                    return false;
                }
            }
        }
        return true;
    }
}
