package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.eviction.WriteTimeline.Period;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A random sample of the ages of a map's entries. Eviction uses the sample to estimate how old an entry must be in
 * order to be evicted. Not thread-safe.
 *
 * <p>The sample holds at most 16,384 ages, so its memory use does not grow with the map. For a map with at most 16,384
 * entries, the sample includes every entry.
 */
final class AgeSample {
    static final int CAPACITY = 16_384;

    /**
     * If the keys are spread evenly over the slots, the number of keys in the sampled slots differs from the expected
     * number by less than this fraction.
     */
    private static final double MAX_DEVIATION = 0.05;

    /** No slot holds more than this fraction of evenly spread keys. */
    private static final double MAX_SLOT_SHARE = 0.01;

    /** Identifies when an entry was last written, and how its key was read. */
    record Age(Period period, long version, KeyUses.Reads reads) {}

    /**
     * The age of an entry, together with the entry's rank from 0 (oldest) to 1 (newest). The rank compares the entry
     * with the other sampled entries that the same shard wrote in the same time interval.
     */
    private record Ranked(Age age, double rank) {}

    private final RandomGenerator random;
    private final List<Age> sample = new ArrayList<>();
    private long seen;
    private int currentSlot = -1;
    private long seenInCurrentSlot;
    private long mostInOneSlot;

    AgeSample(RandomGenerator random) {
        this.random = random;
    }

    /** Adds an entry by reservoir sampling. The entries of one slot must be added one after another. */
    void add(int slot, Age age) {
        seen++;
        seenInCurrentSlot = slot == currentSlot ? seenInCurrentSlot + 1 : 1;
        currentSlot = slot;
        mostInOneSlot = Math.max(mostInOneSlot, seenInCurrentSlot);
        if (sample.size() < CAPACITY) {
            sample.add(age);
            return;
        }
        long position = random.nextLong(seen);
        if (position < CAPACITY) {
            sample.set((int) position, age);
        }
    }

    /**
     * Returns whether the entries added so far are representative of the whole map. The result is false if one sampled
     * slot holds too many of the entries, or if the number of entries is far from {@code expected}.
     *
     * <p>The comparison with {@code expected} can reveal a crowded slot even if that slot was not sampled. For example,
     * suppose that hash tags put half of the map's keys into one slot outside the sample. The sampled slots then hold
     * only about half as many entries as expected, which shows that the keys are spread unevenly.
     *
     * @param expected the number of entries that the sampled slots would hold if all slots held the same number
     */
    boolean isSpreadEvenly(double expected) {
        return Math.abs(seen - expected) <= MAX_DEVIATION * expected && mostInOneSlot <= MAX_SLOT_SHARE * seen;
    }

    /**
     * Sorts the sample by age, for an eviction of {@code count} of the map's {@code size} entries.
     *
     * <p>Entries are sorted by the time interval in which they were written, because exact write times are unknown (see
     * {@link WriteTimeline}). Within an interval, the entries of the shards are interleaved evenly. For example, the
     * oldest 30 % of an interval are the oldest 30 % from each shard. No better choice is possible, because version
     * numbers show the order of writes only within one shard.
     */
    RankedSample ranked(long count, long size) {
        List<Ranked> ranked = new ArrayList<>();
        for (List<Age> period :
                sample.stream().collect(Collectors.groupingBy(Age::period)).values()) {
            period.sort(Comparator.comparingLong(Age::version));
            for (int i = 0; i < period.size(); i++) {
                ranked.add(new Ranked(period.get(i), (i + 0.5) / period.size()));
            }
        }
        ranked.sort(Comparator.<Ranked>comparingInt(entry -> entry.age.period.mark())
                .thenComparingDouble(Ranked::rank));
        return new RankedSample(
                ranked.stream().map(Ranked::age).toList(), (int) Math.ceil((double) count * sample.size() / size));
    }
}
