package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.eviction.AgeSample.Age;
import io.elastickv.embedded.internal.eviction.KeyUses.Reads;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Chooses the victims of successive evictions, in the {@link EvictionOrder} that would have caused the fewest misses
 * recently (ADR 0093).
 *
 * <p>In a <em>trial</em>, every order names some keys that it would evict. Later evictions ask the nodes which of those
 * keys have been read since, and charge each such key as a miss to the orders that named the key. The nodes record
 * reads of missing keys too, so the order in use is measured in the same way as the others.
 *
 * <p>Only one eviction may use a ranking at a time.
 */
final class Ranking {
    private static final int KEYS_PER_ORDER = 64;
    private static final int RECENT_TRIALS = 12;

    /** Of the earlier trials, one in this many stays open, to notice keys that are read again after a long scan. */
    private static final int TRIALS_PER_LONG_TRIAL = 6;

    private static final int LONG_TRIAL_LIFETIME = 60;

    /** The share of the entries that must be evicted between two trials. */
    private static final double TRIAL_INTERVAL = 0.09;

    /** The share of the charged misses that remains after each trial. */
    private static final double DECAY = 0.9;

    /** A read weighs this much less for each newer open trial, because its entry would have taken up room. */
    private static final double LATE_READ_WEIGHT = 0.8;

    // An order must beat the preceding orders by both margins, so that chance does not decide.
    private static final double RELATIVE_MARGIN = 0.05;
    private static final double ABSOLUTE_MARGIN = 0.005;

    /**
     * The keys that the orders would have evicted at one time.
     *
     * @param keys the number of keys that each order named
     * @param unread the hashes of the keys that have not been read since
     */
    private record Trial(long number, long millis, int keys, Map<EvictionOrder, int[]> unread) {}

    private final KeyUses uses;
    private final Executor executor;

    /** The newest trial comes first. */
    private final Deque<Trial> trials = new ArrayDeque<>();

    private final Map<EvictionOrder, Double> misses = new EnumMap<>(EvictionOrder.class);
    private EvictionOrder order = EvictionOrder.OLDEST_UNPOPULAR;
    private double shareUntilTrial;
    private long trialCount;

    /** Creates a ranking whose futures complete on {@code executor}, or on the calling thread. */
    Ranking(KeyUses uses, Executor executor) {
        this.uses = uses;
        this.executor = executor;
    }

    /**
     * Returns how all nodes have read each key.
     *
     * @param evictedShare the share of the keys that will be evicted, which determines how many counts are halved
     */
    CompletableFuture<List<Reads>> readsOf(List<byte[]> keys, double evictedShare, RandomGenerator random) {
        List<Integer> hashes = keys.stream().map(RecentUses::hash).toList();
        List<Integer> aged = hashes.stream()
                .filter(hash -> random.nextDouble(order.turnoversPerHalving()) < evictedShare)
                .toList();
        return uses.of(hashes, aged).thenApplyAsync(reads -> reads, executor);
    }

    /**
     * Returns a predicate that accepts approximately {@code count} of the {@code size} entries that a sample
     * represents.
     *
     * @param turnover the share of all entries that the victims make up, including entries that are not examined
     */
    CompletableFuture<Predicate<Age>> victims(AgeSample sample, long count, long size, double turnover) {
        RankedSample ranked = sample.ranked(count, size);
        if (shareUntilTrial > 0) {
            shareUntilTrial -= turnover;
            return CompletableFuture.completedFuture(ranked.victims(order));
        }
        shareUntilTrial = TRIAL_INTERVAL - turnover;
        List<Integer> named = trials.stream()
                .flatMap(trial -> trial.unread.values().stream())
                .flatMapToInt(Arrays::stream)
                .boxed()
                .distinct()
                .toList();
        return uses.of(named, List.of())
                .thenApplyAsync(
                        reads -> {
                            charge(reads);
                            order = best();
                            openTrial(ranked);
                            return ranked.victims(order);
                        },
                        executor);
    }

    private void charge(List<Reads> reads) {
        Map<Integer, Long> lastMillis = new HashMap<>();
        reads.forEach(key -> lastMillis.put(key.hash(), key.lastMillis()));
        misses.replaceAll((candidate, charged) -> DECAY * charged);
        double weight = 1;
        for (Trial trial : trials) {
            double perKey = weight / Math.max(1, trial.keys);
            trial.unread.replaceAll((candidate, hashes) -> {
                int[] unread = Arrays.stream(hashes)
                        .filter(hash -> lastMillis.getOrDefault(hash, Reads.NEVER) <= trial.millis)
                        .toArray();
                misses.merge(candidate, perKey * (hashes.length - unread.length), Double::sum);
                return unread;
            });
            weight *= LATE_READ_WEIGHT;
        }
    }

    private EvictionOrder best() {
        EvictionOrder best = order;
        // While the oldest entries are evicted, dead ones cannot pile up, so other orders look better than they are.
        double toBeat = order == EvictionOrder.OLDEST ? lessMargins(misses.getOrDefault(order, 0.0)) : Double.MAX_VALUE;
        for (Map.Entry<EvictionOrder, Double> candidate : misses.entrySet()) {
            if (candidate.getValue() < toBeat) {
                best = candidate.getKey();
                toBeat = lessMargins(candidate.getValue());
            }
        }
        return best;
    }

    private static double lessMargins(double misses) {
        return (1 - RELATIVE_MARGIN) * misses - ABSOLUTE_MARGIN;
    }

    private void openTrial(RankedSample ranked) {
        RankedSample part = ranked.thinnedTo(KEYS_PER_ORDER);
        Map<EvictionOrder, int[]> named = new EnumMap<>(EvictionOrder.class);
        for (EvictionOrder candidate : EvictionOrder.values()) {
            named.put(candidate, part.hashesOfVictims(candidate));
        }
        trials.addFirst(new Trial(++trialCount, uses.nowMillis(), part.victimCount(), named));
        trials.removeIf(trial -> trialCount - trial.number
                >= (trial.number % TRIALS_PER_LONG_TRIAL == 0 ? LONG_TRIAL_LIFETIME : RECENT_TRIALS));
    }
}
