package io.elastickv.embedded.internal.placement.load;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.common.ServiceLoad;
import io.elastickv.embedded.internal.placement.plan.model.HotKey;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The load of a shard, combined from the reports of all its replicas.
 *
 * <p>A shard's read rate is the sum of its replicas' read rates. Write rates are not added up, because all replicas
 * apply the same writes.
 *
 * <p>A shard's write rate is the median of its replicas' write rates. A replica that has just caught up may have
 * applied minutes of writes in one second, and the median ignores this inflated rate. Using only the leader's rate
 * would be unreliable, because the replica that has just caught up may already be the leader.
 *
 * @param shard the shard's id
 * @param leader the name of the leader's node, or null if no replica reports that it is the leader
 * @param readsPerSecond the rate of reads
 * @param writesPerSecond the rate of writes
 * @param steadyOpsPerSecond the rate of reads and writes, averaged over about 30 seconds
 * @param bytesPerSecond the rate of bytes read and written
 * @param applyNanosPerSecond the time that one replica spends applying log entries, in nanoseconds per second
 * @param entries the number of key-value entries in the shard
 * @param sizeBytes the number of bytes that a new replica has to fetch
 * @param slots the operations per second of each slot
 * @param hotKeys the keys that receive a large share of their slot's operations, hottest first
 */
public record ShardLoadStats(
        int shard,
        @Nullable String leader,
        double readsPerSecond,
        double writesPerSecond,
        double steadyOpsPerSecond,
        double bytesPerSecond,
        double applyNanosPerSecond,
        long entries,
        long sizeBytes,
        SlotLoads slots,
        List<HotKey> hotKeys) {

    /** Returns the combined rate of reads and writes. */
    public double opsPerSecond() {
        return readsPerSecond + writesPerSecond;
    }

    /** A replica's report and the node that sent it. */
    record ReplicaReport(String node, LoadReport.Replica replica) {}

    private record KeyOfSlot(int slot, Bytes key) {}

    /** Combines the reports of one shard's replicas. The list must not be empty. */
    static ShardLoadStats of(int shard, List<ReplicaReport> reports) {
        ReplicaReport first = reports.stream()
                .max(Comparator.comparing((ReplicaReport each) -> each.replica().leads())
                        .thenComparingLong(each -> each.replica().term())
                        .thenComparingDouble(each -> each.replica().reading().writesPerSecond())
                        .thenComparing(ReplicaReport::node))
                .orElseThrow();
        LoadReport.Replica leader = first.replica();
        MeterReading writes = writes(reports, leader);
        double reads = 0;
        double steady = writes.steadyWritesPerSecond();
        double bytes = writes.writeBytesPerSecond();
        SlotLoads slots = SlotLoads.UNKNOWN;
        Map<KeyOfSlot, Double> keys = new HashMap<>();
        for (ReplicaReport each : reports) {
            MeterReading reading = each.replica().reading();
            reads += reading.readsPerSecond();
            steady += reading.steadyReadsPerSecond();
            bytes += reading.readBytesPerSecond();
            SlotLoads here = SlotLoads.of(reading.slots(), reading.slotReads());
            if (each.node().equals(first.node()) && reading.slots().length > 0) {
                // If the leader reports no per-slot rates, leave out the per-slot write rates too, even if another
                // replica has measured them. The leader omits its rates on purpose while it finds out which keys make a
                // slot busy. Without the rates, the planner waits for that result before it splits the shard.
                here = here.plus(SlotLoads.of(writes.slots(), writes.slotWrites()));
            }
            slots = slots.plus(here);
            for (MeterReading.Key key : reading.hotKeys()) {
                double ops = key.shareOfSlot() * here.of(key.slot());
                keys.merge(new KeyOfSlot(key.slot(), Bytes.copyOf(key.key())), ops, Double::sum);
            }
        }
        return new ShardLoadStats(
                shard,
                leader.leads() ? first.node() : null,
                reads,
                writes.writesPerSecond(),
                steady,
                bytes,
                applyNanosPerSecond(reports, writes),
                leader.entries(),
                leader.sizeBytes(),
                slots,
                hotKeys(keys, slots));
    }

    /**
     * Returns the measurements of the replica that has the median write rate. If fewer than three replicas have
     * reported, returns the leader's measurements instead.
     */
    private static MeterReading writes(List<ReplicaReport> reports, LoadReport.Replica leader) {
        if (reports.size() < 3) {
            return leader.reading();
        }
        List<MeterReading> readings = new ArrayList<>(
                reports.stream().map(each -> each.replica().reading()).toList());
        readings.sort(Comparator.comparingDouble(MeterReading::writesPerSecond));
        return readings.get(readings.size() / 2);
    }

    /**
     * Returns how many nanoseconds per second one replica spends applying the shard's writes. The time per write
     * differs between replicas, depending on the other work on their nodes. If three or more replicas have reported,
     * this method therefore uses their median time per write.
     */
    private static double applyNanosPerSecond(List<ReplicaReport> reports, MeterReading writes) {
        double[] perWrite = reports.stream()
                .map(each -> each.replica().reading())
                .filter(reading -> reading.writesPerSecond() > 0)
                .mapToDouble(reading -> reading.applyNanosPerSecond() / reading.writesPerSecond())
                .sorted()
                .toArray();
        return perWrite.length < 3
                ? writes.applyNanosPerSecond()
                : perWrite[perWrite.length / 2] * writes.writesPerSecond();
    }

    private static List<HotKey> hotKeys(Map<KeyOfSlot, Double> keys, SlotLoads slots) {
        List<Map.Entry<KeyOfSlot, Double>> ordered = new ArrayList<>(keys.entrySet());
        ordered.removeIf(each -> each.getValue() <= 0);
        ordered.sort(Map.Entry.<KeyOfSlot, Double>comparingByValue()
                .reversed()
                .thenComparingInt(each -> each.getKey().slot()));
        return ordered.stream()
                .map(each -> new HotKey(
                        each.getKey().slot(),
                        each.getKey().key(),
                        Math.min(1, each.getValue() / slots.of(each.getKey().slot())),
                        kindOf(each.getKey().key())))
                .toList();
    }

    private static HotKey.Kind kindOf(Bytes key) {
        if (key.equals(ServiceLoad.QUEUE)) {
            return HotKey.Kind.QUEUE;
        }
        return key.equals(ServiceLoad.LOCK) ? HotKey.Kind.LOCK : HotKey.Kind.KEY;
    }
}
