package io.elastickv.embedded.internal.heap;

/** Remembers how much the JVM has allocated during the latest minute or more. Not thread-safe. */
final class Allocations {
    private static final int SAMPLES = 1024;

    private final long[] nanos = new long[SAMPLES];
    private final long[] totals = new long[SAMPLES];
    private long count;
    private long previousSum;

    /** Records the sum of the allocations of all living threads. The sum falls when a thread ends. */
    void sample(long nowNanos, long sum) {
        long total = count == 0 ? 0 : totals[index(0)] + Math.max(0, sum - previousSum);
        previousSum = sum;
        count++;
        nanos[index(0)] = nowNanos;
        totals[index(0)] = total;
    }

    /** Estimates the allocations during a period of the given length that has ended between the last two samples. */
    long during(long lengthNanos) {
        long endAge = count < 2 ? 0 : ageOf(1) / 2;
        return totalAt(endAge) - totalAt(endAge + lengthNanos);
    }

    private long totalAt(long ageNanos) {
        int oldest = (int) Math.min(count, SAMPLES) - 1;
        for (int back = 1; back <= oldest; back++) {
            if (ageOf(back) > ageNanos) {
                double share = (double) (ageOf(back) - ageNanos) / (double) (ageOf(back) - ageOf(back - 1));
                return totals[index(back)] + (long) (share * (double) (totals[index(back - 1)] - totals[index(back)]));
            }
        }
        return totals[index(oldest)];
    }

    private long ageOf(int back) {
        return nanos[index(0)] - nanos[index(back)];
    }

    private int index(int back) {
        return Math.floorMod(count - back, SAMPLES);
    }
}
