package io.elastickv.benchmarks.elastic;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Workload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.LongToIntFunction;
import org.apache.commons.rng.UniformRandomProvider;
import org.apache.commons.rng.sampling.distribution.RejectionInversionZipfSampler;
import org.apache.commons.rng.sampling.distribution.SharedStateDiscreteSampler;
import org.apache.commons.rng.simple.RandomSource;

/**
 * A mix of puts and gets that is sent through one node. The benchmark supplies the keys and their distribution.
 * Thread-safe.
 */
final class ElasticLoad {

    private static final int VALUE_BYTES = 100;
    private static final int CHOICES = 1 << 16;

    private static final long SLOW_NANOS = 100_000_000L;
    private static final int MAX_SLOW = 100_000;

    private final List<Slow> slow = new ArrayList<>();
    private final AsyncKeyValueStore store;
    private final Bytes[] keys;
    private final Bytes value = Workload.value(7, VALUE_BYTES);
    private final LongToIntFunction choice;
    private final int readsOfHundred;

    /**
     * Creates a load.
     *
     * @param choice maps the index of an operation to the index of its key
     * @param readsOfHundred the percentage of operations that are gets
     */
    ElasticLoad(ElastickvNode node, Bytes[] keys, LongToIntFunction choice, int readsOfHundred) {
        this.store = node.asyncStore();
        this.keys = keys;
        this.choice = choice;
        this.readsOfHundred = readsOfHundred;
    }

    /** Returns {@code count} keys whose slots match the predicate. */
    static Bytes[] keysIn(IntPredicate slots, int count) {
        List<Bytes> found = new ArrayList<>(count);
        for (long i = 0; found.size() < count; i++) {
            Bytes key = Workload.key(i);
            if (slots.test(KeySlot.of(key))) {
                found.add(key);
            }
        }
        return found.toArray(new Bytes[0]);
    }

    /** Returns a distribution that picks all keys with equal probability. */
    static LongToIntFunction uniform(int keys) {
        return index -> (int) Long.remainderUnsigned(Workload.mix(index), keys);
    }

    /**
     * Returns a Zipf distribution with the given exponent, in which the first key is the most frequent. The sequence
     * repeats after 65,536 operations.
     */
    static LongToIntFunction zipf(int keys, double exponent) {
        UniformRandomProvider random = RandomSource.SPLIT_MIX_64.create(42L);
        SharedStateDiscreteSampler sampler = RejectionInversionZipfSampler.of(random, keys, exponent);
        int[] choices = new int[CHOICES];
        for (int i = 0; i < CHOICES; i++) {
            choices[i] = sampler.sample() - 1;
        }
        return index -> choices[(int) (index & CHOICES - 1)];
    }

    /**
     * Returns a distribution that sends the fraction {@code share} of the operations to key 0 and spreads the rest
     * uniformly.
     */
    static LongToIntFunction oneHot(int keys, double share) {
        LongToIntFunction rest = uniform(keys);
        return index -> (Workload.mix(~index) >>> 11) * 0x1.0p-53 < share ? 0 : rest.applyAsInt(index);
    }

    /** Starts operation {@code index}. */
    CompletableFuture<?> start(long index) {
        Bytes key = keys[choice.applyAsInt(index)];
        boolean read = Long.remainderUnsigned(Workload.mix(index ^ 0x5bd1e995L), 100) < readsOfHundred;
        long startNanos = System.nanoTime();
        CompletableFuture<?> future = read ? store.get(key) : store.put(key, value);
        return future.whenComplete((result, failure) -> {
            long nanos = System.nanoTime() - startNanos;
            if (nanos > SLOW_NANOS) {
                note(key, nanos);
            }
        });
    }

    private void note(Bytes key, long nanos) {
        long endMillis = System.currentTimeMillis();
        synchronized (slow) {
            if (slow.size() < MAX_SLOW) {
                slow.add(new Slow(endMillis - nanos / 1_000_000, endMillis, KeySlot.of(key)));
            }
        }
    }

    /** A period in which operations took longer than 100 ms, with the number and the slots of those operations. */
    record Stall(Instant began, long millis, int operations, int lowestSlot, int highestSlot) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%s %5d ms, %d operations in slots %d-%d",
                    began,
                    millis,
                    operations,
                    lowestSlot,
                    highestSlot);
        }
    }

    /** Returns the stalls since the previous call, in the order in which they began. */
    List<Stall> takeStalls() {
        List<Slow> taken;
        synchronized (slow) {
            taken = new ArrayList<>(slow);
            slow.clear();
        }
        taken.sort(Comparator.comparingLong(Slow::beganMillis));
        List<Stall> stalls = new ArrayList<>();
        for (int i = 0; i < taken.size(); ) {
            Slow first = taken.get(i);
            Slow whole = first;
            int lowest = first.slot;
            int highest = first.slot;
            int count = 0;
            for (; i < taken.size() && taken.get(i).beganMillis <= whole.endedMillis; i++, count++) {
                Slow next = taken.get(i);
                whole = next.endedMillis > whole.endedMillis ? next : whole;
                lowest = Math.min(lowest, next.slot);
                highest = Math.max(highest, next.slot);
            }
            stalls.add(new Stall(
                    Instant.ofEpochMilli(first.beganMillis),
                    whole.endedMillis - first.beganMillis,
                    count,
                    lowest,
                    highest));
        }
        return stalls;
    }

    private record Slow(long beganMillis, long endedMillis, int slot) {}

    /** Writes every key once and returns the number of failed writes. */
    long fill() throws InterruptedException {
        ClosedLoop loop = new ClosedLoop(index -> store.put(keys[(int) index], value), 128, keys.length);
        boolean ended = loop.awaitEnd(30, java.util.concurrent.TimeUnit.MINUTES);
        loop.stop();
        return loop.failed() + (ended ? 0 : 1);
    }
}
