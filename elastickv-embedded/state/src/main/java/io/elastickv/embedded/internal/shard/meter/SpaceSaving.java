package io.elastickv.embedded.internal.shard.meter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds the most frequent keys of a stream with the Space-Saving algorithm (Metwally, Agrawal, El Abbadi, "Efficient
 * Computation of Frequent and Top-k Elements in Data Streams", ICDT 2005). There is a fixed number of counters. A key
 * without a counter takes over the counter with the smallest count and continues from that count. The inherited count
 * is recorded as the counter's {@code error}. A key's true count therefore lies between {@code count - error} and
 * {@code count}.
 *
 * <p>All counts are periodically multiplied by the same factor, so that old traffic fades out. Each counter's error is
 * multiplied by that factor too, so the error bounds remain valid.
 *
 * <p>If keys arrive at a high rate, only a random sample of them is counted. {@link #offer} may be called from any
 * thread and never blocks: if another thread is using the counters, the key is not counted.
 */
final class SpaceSaving {

    /** Every key that makes up at least 1/32 of the stream has a counter. */
    private static final int COUNTERS = 32;
    /** The minimum number of samples for reporting any key. */
    private static final double MIN_TOTAL = 20;
    /** The minimum share of the stream that a key needs in order to be reported. */
    private static final double MIN_SHARE = 0.05;
    /** The target sampling rate, which is enough to estimate shares to within a few percent. */
    private static final double SAMPLES_PER_SECOND = 2_000;

    private static final int MAX_STRIDE = 1 << 10;

    /** A key and a lower bound for its share of the stream. */
    record Share(byte[] key, double share) {}

    /** A spin lock that is 1 while held. It guards the counters below. */
    private final AtomicInteger busy = new AtomicInteger();

    private final byte[][] keys = new byte[COUNTERS][];
    private final int[] hashes = new int[COUNTERS];
    private final double[] counts = new double[COUNTERS];
    private final double[] errors = new double[COUNTERS];
    private int used;
    private double total;

    /**
     * Controls the sampling: on average, one in {@code sampleMask + 1} keys is counted. {@code sampleMask + 1} is
     * always a power of two. {@link #offer} reads this field without the lock.
     */
    private volatile int sampleMask;

    /** Counts {@code key}. The caller must not modify the array afterwards. */
    void offer(byte[] key) {
        int mask = sampleMask;
        if (mask != 0 && (ThreadLocalRandom.current().nextInt() & mask) != 0) {
            return;
        }
        if (!busy.compareAndSet(0, 1)) {
            return;
        }
        try {
            add(key);
        } finally {
            busy.setRelease(0);
        }
    }

    private void add(byte[] key) {
        total++;
        int hash = Arrays.hashCode(key);
        int least = 0;
        for (int i = 0; i < used; i++) {
            if (hashes[i] == hash && Arrays.equals(keys[i], key)) {
                counts[i]++;
                return;
            }
            if (counts[i] < counts[least]) {
                least = i;
            }
        }
        int at = used < COUNTERS ? used++ : least;
        errors[at] = counts[at];
        counts[at]++;
        hashes[at] = hash;
        keys[at] = key;
    }

    /** Returns the frequent keys, most frequent first. */
    List<Share> top() {
        enter();
        try {
            List<Share> top = new ArrayList<>();
            for (int i = 0; i < used && total >= MIN_TOTAL; i++) {
                double share = (counts[i] - errors[i]) / total;
                if (share >= MIN_SHARE) {
                    top.add(new Share(keys[i], share));
                }
            }
            top.sort((a, b) -> Double.compare(b.share(), a.share()));
            return top;
        } finally {
            busy.setRelease(0);
        }
    }

    /** Multiplies all counts by {@code factor}. */
    void fade(double factor) {
        enter();
        try {
            for (int i = 0; i < used; i++) {
                counts[i] *= factor;
                errors[i] *= factor;
            }
            total *= factor;
        } finally {
            busy.setRelease(0);
        }
    }

    /**
     * Adjusts the sampling to an expected rate of {@code perSecond} keys per second. The higher the rate, the smaller
     * the fraction of keys that is counted.
     */
    void expect(double perSecond) {
        int stride = 1;
        while (stride < MAX_STRIDE && perSecond / stride > SAMPLES_PER_SECOND) {
            stride <<= 1;
        }
        sampleMask = stride - 1;
    }

    /** Acquires the lock. Spinning is acceptable because the lock is held for less than a microsecond. */
    private void enter() {
        while (!busy.compareAndSet(0, 1)) {
            Thread.onSpinWait();
        }
    }
}
