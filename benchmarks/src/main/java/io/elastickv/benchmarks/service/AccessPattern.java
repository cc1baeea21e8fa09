package io.elastickv.benchmarks.service;

import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.commons.rng.sampling.distribution.RejectionInversionZipfSampler;
import org.apache.commons.rng.simple.RandomSource;

/** The ways in which {@link EvictionCommand} uses a cache. */
public enum AccessPattern {
    /** Reads keys of stable popularity. */
    ZIPFIAN,
    /** Writes each entry, and reads it once when half as many entries as the cache holds have been written since. */
    ONCE,
    /** Reads random keys from a window of 70 % of the cache's size, which advances by one key every three reads. */
    MOVING,
    /** Reads in turn a key that is never read again, and a random key of a hot set of 60 % of the cache's size. */
    SCAN;

    private static final long SEED = 42;

    /** The part of a cache that a pattern needs. */
    record Target(IntPredicate read, IntConsumer write) {}

    /** Returns the keys to read, for a cache of about {@code size} entries. Every call returns the same keys. */
    int[] trace(int reads, int size, int zipfianKeys) {
        var zipf = RejectionInversionZipfSampler.of(RandomSource.SPLIT_MIX_64.create(SEED), zipfianKeys, 0.99);
        var random = new SplittableRandom(SEED);
        return IntStream.range(0, reads)
                .map(i -> switch (this) {
                    case ZIPFIAN -> zipf.sample();
                    case ONCE -> i;
                    case MOVING -> i / 3 + random.nextInt(size * 7 / 10);
                    case SCAN -> i % 2 == 0 ? size + i : random.nextInt(size * 6 / 10);
                })
                .toArray();
    }

    /** Reads a key of the trace, and returns whether it was found. Also performs the write that belongs to the read. */
    boolean access(Target cache, int key, int size) {
        boolean found = cache.read.test(key);
        if (this == ONCE) {
            cache.write.accept(key + size / 2);
        } else if (!found) {
            cache.write.accept(key);
        }
        return found;
    }
}
