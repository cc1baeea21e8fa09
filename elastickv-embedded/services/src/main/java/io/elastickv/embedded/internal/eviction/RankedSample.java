package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.eviction.AgeSample.Age;
import io.elastickv.embedded.internal.eviction.WriteTimeline.Period;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A sample that is sorted by age, and of which a given number of entries must be evicted. Immutable. */
final class RankedSample {
    private static final Comparator<Rank> VICTIMS_FIRST =
            Comparator.comparingLong(Rank::worth).thenComparingDouble(Rank::tieBreaker);

    private record Rank(Age age, long worth, double tieBreaker) {}

    private final List<Age> oldestFirst;
    private final int victimCount;

    /** The index in {@link #oldestFirst} of each sampled version. */
    private final Map<Period, NavigableMap<Long, Integer>> indexes = new HashMap<>();

    private final NavigableMap<Integer, Integer> lastIndexOfMark = new TreeMap<>();

    RankedSample(List<Age> oldestFirst, int victimCount) {
        this.oldestFirst = oldestFirst;
        this.victimCount = Math.min(victimCount, oldestFirst.size());
        for (int i = 0; i < oldestFirst.size(); i++) {
            Age age = oldestFirst.get(i);
            indexes.computeIfAbsent(age.period(), period -> new TreeMap<>()).putIfAbsent(age.version(), i);
            lastIndexOfMark.put(age.period().mark(), i);
        }
    }

    int victimCount() {
        return victimCount;
    }

    /** Returns a part of this sample with the same share of victims, but at most {@code maxVictims} of them. */
    RankedSample thinnedTo(int maxVictims) {
        if (victimCount <= maxVictims) {
            return this;
        }
        // Taking every nth entry could miss one kind of entry, if the application writes several kinds in turn.
        return new RankedSample(
                IntStream.range(0, oldestFirst.size())
                        .boxed()
                        .sorted(Comparator.comparingInt(i -> RecentUses.cell(i, 0, AgeSample.CAPACITY)))
                        .limit((long) oldestFirst.size() * maxVictims / victimCount)
                        .sorted()
                        .map(oldestFirst::get)
                        .toList(),
                maxVictims);
    }

    int[] hashesOfVictims(EvictionOrder order) {
        return sampledVictims(order).mapToInt(rank -> rank.age.reads().hash()).toArray();
    }

    /** Returns a predicate that accepts the sample's victims, and the other entries of the map that rank among them. */
    Predicate<Age> victims(EvictionOrder order) {
        Rank last = sampledVictims(order).max(VICTIMS_FIRST).orElse(null);
        return age -> last != null && VICTIMS_FIRST.compare(rank(age, order), last) <= 0;
    }

    private Stream<Rank> sampledVictims(EvictionOrder order) {
        return oldestFirst.stream()
                .map(age -> rank(age, order))
                .sorted(VICTIMS_FIRST)
                .limit(victimCount);
    }

    private Rank rank(Age age, EvictionOrder order) {
        double position = positionOf(age);
        double young = Math.ceil(order.youngShare * (oldestFirst.size() - victimCount));
        return position > oldestFirst.size() - 1 - young
                ? new Rank(age, Long.MAX_VALUE, position)
                : new Rank(age, order.worth(age.reads()), order.evictsNewerFirst() ? -position : position);
    }

    /**
     * Returns the index of the next sampled write of the same period, or else a position at the end of the interval.
     */
    private double positionOf(Age age) {
        NavigableMap<Long, Integer> ofPeriod = indexes.get(age.period());
        Map.Entry<Long, Integer> next = ofPeriod == null ? null : ofPeriod.ceilingEntry(age.version());
        if (next != null) {
            return next.getValue();
        }
        Map.Entry<Integer, Integer> end =
                lastIndexOfMark.floorEntry(age.period().mark());
        return end == null ? -1 : end.getValue() + 0.5;
    }
}
