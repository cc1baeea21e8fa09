package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects shards whose load has just stopped or started. Not thread-safe.
 *
 * <p>A moving average reacts slowly. After a shard's load has stopped, the average shows the shard as busy for several
 * more seconds, and the planner would move shards needlessly.
 *
 * <p>This class notices a change in a shard's load sooner than the moving average does. The shard's leader reports the
 * moving average repeatedly. From two such reports, this class computes the actual load in the time between the
 * reports.
 */
final class Trends {

    /** How a shard's load in the last second compares with its short-term average. */
    enum Trend {
        STEADY,
        STOPPED,
        STARTED
    }

    /** Reports that are closer together may contain the same measurement. */
    private static final long LEAST_MILLIS = 900;

    /**
     * A shard's load counts as stopped if the most recently measured rate is below this fraction of the shard's moving
     * average.
     */
    private static final double STOPPED_BELOW = 0.1;

    /**
     * A stopped load counts as resumed once the latest measured rate reaches this fraction of the moving average.
     *
     * <p>The threshold must be above 0.5, or an idle shard could look as if its load had resumed. This class takes an
     * average that falls more slowly than expected as a sign of new requests. But a reported average can be half a
     * second old, and has then fallen less than expected too. That error alone can look like a request rate of half the
     * average.
     */
    private static final double RESUMED_FROM = 0.75;

    /**
     * A shard's load counts as newly started if the latest measured rate is above this multiple of the moving average.
     * A new load stays above this threshold for about one second, until the average catches up.
     */
    private static final double STARTED_ABOVE = 2.5;

    /**
     * The minimum fraction of a shard's operations that its leader must serve before this class reports that the
     * shard's load has started or stopped. Such changes are detected only from the leader's request rate. If followers
     * serve nearly all operations, that rate says little about the shard, so the load is treated as steady.
     */
    private static final double LEAST_SHARE_OF_LEADER = 0.15;

    private record Sample(String node, long wallMillis, MeterReading reading, Trend trend) {}

    private final Map<Integer, Sample> byShard = new HashMap<>();

    void record(LoadReport report) {
        for (LoadReport.Replica replica : report.replicas()) {
            Sample before = byShard.get(replica.shard());
            long millis = before == null ? 0 : report.wallMillis() - before.wallMillis;
            boolean comparable = before != null && before.node.equals(report.node()) && millis >= 0;
            if (replica.leads() && !(comparable && millis < LEAST_MILLIS)) {
                Trend trend =
                        before != null && comparable ? trend(before, replica.reading(), millis / 1e3) : Trend.STEADY;
                byShard.put(replica.shard(), new Sample(report.node(), report.wallMillis(), replica.reading(), trend));
            }
        }
    }

    private static Trend trend(Sample earlier, MeterReading now, double seconds) {
        MeterReading before = earlier.reading;
        int[] slots = now.slots();
        if (slots.length == 0
                || (before.slots().length == 0 && before.readsPerSecond() + before.writesPerSecond() > 0)) {
            return Trend.STEADY; // The rates of the slots are unknown.
        }
        // Compare the earlier and the current load only for the slots that the shard still owns. A split takes slots
        // away and so lowers the shard's average load. That drop must not look as if the requests had stopped.
        double old = sum(before, slots[0], slots[slots.length - 1]);
        double average = sum(now, slots[0], slots[slots.length - 1]);
        double kept = Math.exp(-seconds / LoadMeter.FAST_SECONDS);
        double last = (average - kept * old) / (1 - kept);
        if (last < (earlier.trend == Trend.STOPPED ? RESUMED_FROM : STOPPED_BELOW) * average) {
            return Trend.STOPPED;
        }
        return last > STARTED_ABOVE * average ? Trend.STARTED : Trend.STEADY;
    }

    private static double sum(MeterReading reading, int firstSlot, int lastSlot) {
        double sum = 0;
        for (int i = 0; i < reading.slots().length; i++) {
            if (reading.slots()[i] >= firstSlot && reading.slots()[i] <= lastSlot) {
                sum += reading.slotReads()[i] + reading.slotWrites()[i];
            }
        }
        return sum;
    }

    /**
     * Returns whether the shard's load is steady, has just stopped or has just started. {@code opsPerSecond} is the
     * total rate that all replicas of the shard report.
     */
    Trend of(int shard, double opsPerSecond) {
        Sample sample = byShard.get(shard);
        if (sample == null) {
            return Trend.STEADY;
        }
        double ofLeader = sample.reading.readsPerSecond() + sample.reading.writesPerSecond();
        return ofLeader < LEAST_SHARE_OF_LEADER * opsPerSecond ? Trend.STEADY : sample.trend;
    }

    /** Forgets all shards that are not keys of the given map. */
    void retain(Map<Integer, ?> shards) {
        byShard.keySet().retainAll(shards.keySet());
    }
}
