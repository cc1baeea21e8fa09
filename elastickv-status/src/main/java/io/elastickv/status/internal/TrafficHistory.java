package io.elastickv.status.internal;

import io.elastickv.api.ClusterStatus;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/**
 * Records samples of the traffic on the slots over time, for display as a heat map. Each sample stores its start time
 * and end time, so a period without samples remains visible as a gap. Thread-safe.
 */
public final class TrafficHistory {

    /** The number of bands in a sample. Each band summarizes the traffic of a range of adjacent slots. */
    private static final int BANDS = 128;

    private static final int SLOTS_PER_BAND = KeySlot.COUNT / BANDS;

    /** The longest time between two samples that is not a gap. */
    private static final long MAX_INTERVAL_MILLIS = 3_000;

    private static final long FIRST_INTERVAL_MILLIS = 1_000;

    private record Boundary(int firstSlot, int shard) {}

    private record Sample(long fromMillis, long toMillis, int[] bands, List<Boundary> boundaries) {}

    private final long retentionMillis;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private final RateEstimator[] estimators = new RateEstimator[BANDS];
    private boolean interrupted;

    /** Creates an empty history that keeps each sample for the given time. */
    public TrafficHistory(Duration retention) {
        this.retentionMillis = retention.toMillis();
    }

    /** Records that sampling was interrupted, so that the next sample follows a gap even if the gap is short. */
    public synchronized void interrupt() {
        interrupted = true;
    }

    /**
     * Adds a sample.
     *
     * @param nowMillis the time of the sample, which must not be earlier than the time of the previous sample
     * @param slotLoads the result of {@link io.elastickv.api.ClusterView#slotLoads}
     * @param shards the shards at the time of the sample
     */
    public synchronized void add(long nowMillis, double[] slotLoads, List<? extends ClusterStatus.Shard> shards) {
        Sample previous = samples.peekLast();
        boolean afterGap = interrupted || previous == null || nowMillis - previous.toMillis() > MAX_INTERVAL_MILLIS;
        interrupted = false;
        long fromMillis = previous == null || afterGap ? nowMillis - FIRST_INTERVAL_MILLIS : previous.toMillis();
        int[] bands = new int[BANDS];
        for (int band = 0; band < BANDS; band++) {
            double average = Arrays.stream(slotLoads, band * SLOTS_PER_BAND, (band + 1) * SLOTS_PER_BAND)
                    .sum();
            if (afterGap) {
                estimators[band] = new RateEstimator(average);
            } else {
                estimators[band].update(average, (nowMillis - fromMillis) / 1000.0);
            }
            bands[band] = (int) Math.round(estimators[band].rate());
        }
        List<Boundary> boundaries = boundaries(shards);
        if (previous != null && boundaries.equals(previous.boundaries())) {
            boundaries = previous.boundaries(); // Share the list, because the boundaries rarely change.
        }
        samples.addLast(new Sample(fromMillis, nowMillis, bands, boundaries));
        while (nowMillis - samples.getFirst().toMillis() > retentionMillis) {
            samples.removeFirst();
        }
    }

    private static List<Boundary> boundaries(List<? extends ClusterStatus.Shard> shards) {
        List<Boundary> boundaries = new ArrayList<>();
        for (ClusterStatus.Shard shard : shards) {
            for (SlotRange range : shard.slots()) {
                boundaries.add(new Boundary(range.first(), shard.id()));
            }
        }
        boundaries.sort(Comparator.comparingInt(Boundary::firstSlot));
        return boundaries;
    }

    /**
     * Writes a JSON array of the samples that end after the given time. A sample includes the shard boundaries, in the
     * member {@code shards}, only if they differ from those of the preceding sample.
     */
    public synchronized void write(Json json, long afterMillis) {
        json.array();
        List<Boundary> written = null;
        for (Sample sample : samples) {
            if (sample.toMillis() <= afterMillis) {
                continue;
            }
            json.object();
            json.name("from").number(sample.fromMillis());
            json.name("to").number(sample.toMillis());
            json.name("bands").array();
            for (int rate : sample.bands()) {
                json.number(rate);
            }
            json.end();
            if (!sample.boundaries().equals(written)) {
                written = sample.boundaries();
                json.name("shards").array();
                for (Boundary boundary : written) {
                    json.array()
                            .number(boundary.firstSlot())
                            .number(boundary.shard())
                            .end();
                }
                json.end();
            }
            json.end();
        }
        json.end();
    }
}
