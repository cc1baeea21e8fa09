package io.elastickv.embedded.internal.placement.load;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.placement.plan.HotKey;
import io.elastickv.embedded.internal.placement.plan.SlotLoads;
import io.elastickv.embedded.internal.shard.MeterReading;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the reports of all its replicas say of a shard: reads are the sum of what each served; writes, which all of them
 * applied, are those of the replica that has the middle one of all figures. One that has just caught up has applied in
 * a second what others had in minutes, and may lead already.
 *
 * @param shard its number
 * @param leader the node that leads it, null if none says so
 * @param readsPerSecond reads
 * @param writesPerSecond writes
 * @param steadyOpsPerSecond both, over about half a minute
 * @param bytesPerSecond bytes read and written
 * @param applyNanosPerSecond how long one replica applies
 * @param entries how many entries it has
 * @param sizeBytes how much a new replica has to fetch
 * @param slots operations per second by slot
 * @param hotKeys the keys that stand out, the hottest first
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

    /** Reads and writes. */
    public double opsPerSecond() {
        return readsPerSecond + writesPerSecond;
    }

    /** A replica and where it is. */
    record Told(String node, LoadReport.Replica replica) {}

    private record KeyOfSlot(int slot, Bytes key) {}

    /** Of what was told of one shard's replicas, at least one. */
    static ShardLoadStats of(int shard, List<Told> told) {
        Told first = told.stream()
                .max(Comparator.comparing((Told each) -> each.replica().leads())
                        .thenComparing(each -> each.replica().term())
                        .thenComparing(each -> each.replica().reading().writesPerSecond())
                        .thenComparing(Told::node))
                .orElseThrow();
        LoadReport.Replica leader = first.replica();
        MeterReading writes = writes(told, leader);
        double reads = 0;
        double steady = writes.steadyWritesPerSecond();
        double bytes = writes.writeBytesPerSecond();
        SlotLoads slots = SlotLoads.UNKNOWN;
        Map<KeyOfSlot, Double> keys = new HashMap<>();
        for (Told each : told) {
            MeterReading reading = each.replica().reading();
            reads += reading.readsPerSecond();
            steady += reading.steadyReadsPerSecond();
            bytes += reading.readBytesPerSecond();
            SlotLoads here = SlotLoads.of(reading.slots(), reading.slotReads());
            if (each.node().equals(first.node()) && reading.slots().length > 0) {
                // Otherwise it does not tell of slots on purpose, as it does not know their keys yet.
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
                writes.applyNanosPerSecond(),
                leader.entries(),
                leader.sizeBytes(),
                slots,
                hotKeys(keys, slots));
    }

    /** Of three or more the middle one, otherwise the leader's. */
    private static MeterReading writes(List<Told> told, LoadReport.Replica leader) {
        if (told.size() < 3) {
            return leader.reading();
        }
        List<MeterReading> readings = new ArrayList<>(
                told.stream().map(each -> each.replica().reading()).toList());
        readings.sort(Comparator.comparingDouble(MeterReading::writesPerSecond));
        return readings.get(readings.size() / 2);
    }

    private static List<HotKey> hotKeys(Map<KeyOfSlot, Double> keys, SlotLoads slots) {
        List<Map.Entry<KeyOfSlot, Double>> ordered = new ArrayList<>(keys.entrySet());
        ordered.removeIf(each -> each.getValue() <= 0);
        ordered.sort(Map.Entry.<KeyOfSlot, Double>comparingByValue()
                .reversed()
                .thenComparing(each -> each.getKey().slot()));
        return ordered.stream()
                .map(each -> new HotKey(
                        each.getKey().slot(),
                        each.getKey().key(),
                        Math.min(1, each.getValue() / slots.of(each.getKey().slot()))))
                .toList();
    }
}
