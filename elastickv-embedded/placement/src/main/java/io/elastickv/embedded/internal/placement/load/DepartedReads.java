package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Remembers the read rates of replicas that have been removed. Not thread-safe.
 *
 * <p>A shard's read rate is the sum of its replicas' moving averages. When the leader's replica moves to another node,
 * the old replica's average disappears, and the new replica's average starts at zero. For several seconds, the shard
 * would seem to have lost its reads. To fill this gap, this class keeps the old average and lets it fade as fast as the
 * new average grows.
 */
final class DepartedReads {

    private static final double FORGOTTEN_SECONDS = 4 * LoadMeter.STEADY_SECONDS;

    private record Rates(double reads, double steadyReads, long atMillis) {

        Rates fadedTo(long nowMillis) {
            double seconds = Math.max(0, nowMillis - atMillis) / 1e3;
            return new Rates(
                    reads * Math.exp(-seconds / LoadMeter.FAST_SECONDS),
                    steadyReads * Math.exp(-seconds / LoadMeter.STEADY_SECONDS),
                    nowMillis);
        }
    }

    private static final Rates NONE = new Rates(0, 0, 0);

    private final Map<Integer, Rates> byShard = new HashMap<>();

    /**
     * Remembers the read rate of each replica that has disappeared from a node. Such a replica is listed in the node's
     * {@code previous} report, but not in the new {@code report}. The previous report arrived at
     * {@code previousMillis}.
     */
    void compare(LoadReport previous, long previousMillis, LoadReport report) {
        Set<Integer> present =
                report.replicas().stream().map(LoadReport.Replica::shard).collect(Collectors.toSet());
        for (LoadReport.Replica replica : previous.replicas()) {
            MeterReading last = replica.reading();
            if (last.readsPerSecond() > 0 && !present.contains(replica.shard())) {
                Rates earlier = byShard.getOrDefault(replica.shard(), NONE).fadedTo(previousMillis);
                byShard.put(
                        replica.shard(),
                        new Rates(
                                earlier.reads + last.readsPerSecond(),
                                earlier.steadyReads + last.steadyReadsPerSecond(),
                                previousMillis));
            }
        }
        byShard.values().removeIf(rates -> previousMillis - rates.atMillis > FORGOTTEN_SECONDS * 1e3);
    }

    /**
     * Returns the short-term read rate that is still credited to the shard's removed replicas. This rate is missing
     * from the reports of the current replicas.
     */
    double reads(int shard, long nowMillis) {
        return byShard.getOrDefault(shard, NONE).fadedTo(nowMillis).reads;
    }

    /**
     * Returns the long-term read rate that is still credited to the shard's removed replicas. This rate is missing from
     * the reports of the current replicas.
     */
    double steadyReads(int shard, long nowMillis) {
        return byShard.getOrDefault(shard, NONE).fadedTo(nowMillis).steadyReads;
    }

    void clear() {
        byShard.clear();
    }
}
