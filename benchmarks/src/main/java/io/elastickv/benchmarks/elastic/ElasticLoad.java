package io.elastickv.benchmarks.elastic;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.Workload;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.LongToIntFunction;
import java.util.stream.LongStream;
import org.apache.commons.rng.UniformRandomProvider;
import org.apache.commons.rng.sampling.distribution.RejectionInversionZipfSampler;
import org.apache.commons.rng.sampling.distribution.SharedStateDiscreteSampler;
import org.apache.commons.rng.simple.RandomSource;

/**
 * An even mix of puts and gets that is sent through one node. The benchmark supplies the keys and their distribution.
 * Thread-safe.
 */
final class ElasticLoad {

    private static final int VALUE_BYTES = 100;
    private static final int CHOICES = 1 << 16;

    private final AsyncKeyValueStore store;
    private final Bytes[] keys;
    private final Bytes value = Workload.value(7, VALUE_BYTES);
    private final LongToIntFunction choice;

    /**
     * Creates a load.
     *
     * @param choice maps the index of an operation to the index of its key
     */
    ElasticLoad(ElastickvNode node, Bytes[] keys, LongToIntFunction choice) {
        this.store = node.asyncStore();
        this.keys = keys;
        this.choice = choice;
    }

    /** Returns {@code count} keys whose slots match the predicate. */
    static Bytes[] keysIn(IntPredicate slots, int count) {
        return LongStream.iterate(0, i -> i + 1)
                .mapToObj(Workload::key)
                .filter(key -> slots.test(KeySlot.of(key)))
                .limit(count)
                .toArray(Bytes[]::new);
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
        Arrays.setAll(choices, i -> sampler.sample() - 1);
        return index -> choices[(int) (index & CHOICES - 1)];
    }

    /** Starts operation {@code index}. */
    CompletableFuture<?> start(long index) {
        Bytes key = keys[choice.applyAsInt(index)];
        boolean read = Long.remainderUnsigned(Workload.mix(index ^ 0x5bd1e995L), 100) < 50;
        return read ? store.get(key) : store.put(key, value);
    }

    /** Writes every key once and returns the number of failed writes. */
    long fill() throws InterruptedException {
        return ClosedLoop.complete(keys.length, 128, index -> store.put(keys[(int) index], value));
    }
}
