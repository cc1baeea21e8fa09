package io.elastickv.embedded.internal.placement.load;

import io.elastickv.embedded.internal.shard.LoadMeter;
import io.elastickv.embedded.internal.shard.MeterReading;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects shards whose load has just stopped or started. Not thread-safe.
 *
 * <p>When a hot spot moves to other slots, the moving averages show the old slots as busy for several more seconds, and
 * the planner would move their shards for nothing. This class compares two reports of a shard's leader, and computes
 * from the change of the average which rate the leader has measured between them.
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

    /** A load has stopped if the last rate is below this fraction of the average. */
    private static final double STOPPED_BELOW = 0.1;

    /**
     * A stopped load has resumed if the last rate reaches this fraction of the average. A measurement can be half a
     * second older than its report, which makes a stopped load appear at about half of its average.
     */
    private static final double RESUMED_FROM = 0.75;

    /** A load has started if the last rate is above this multiple of the average, as it is for about one second. */
    private static final double STARTED_ABOVE = 2.5;

    /** If the leader serves less than this fraction of a shard's operations, its trend says nothing about the shard. */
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
        // Only the slots that the shard still has are compared, because a split also lowers the average.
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

    /** Returns the trend of a shard whose replicas together report the given rate of operations. */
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
