package io.elastickv.redis.internal.hyperloglog;

/**
 * The decoded registers of one sketch, or of the union of several sketches. Not thread-safe.
 *
 * <p>The low 14 bits of an element's hash select a register. The element's <em>rank</em> is the position of the lowest
 * set bit among the other 50 bits, counted from 1. A register holds the highest rank of its elements, or 0.
 */
public final class Registers {

    static final int INDEX_BITS = 14;
    static final int COUNT = 1 << INDEX_BITS;

    /** The rank of an element whose 50 bits are all zero. */
    static final int MAX_RANK = Long.SIZE - INDEX_BITS + 1;

    /** The constant 1 / (2 ln 2), which corrects the bias of the estimate. */
    private static final double ALPHA = 0.7213475204444817;

    private final byte[] ranks = new byte[COUNT];

    static int indexOf(long hash) {
        return (int) hash & (COUNT - 1);
    }

    static int rankOf(long hash) {
        return Math.min(MAX_RANK, Long.numberOfTrailingZeros(hash >>> INDEX_BITS) + 1);
    }

    int get(int index) {
        return ranks[index];
    }

    void raise(int index, int rank) {
        ranks[index] = (byte) Math.max(ranks[index], rank);
    }

    /**
     * Returns the estimated number of distinct elements. The method is the improved raw estimator of Otmar Ertl, "New
     * cardinality estimation algorithms for HyperLogLog sketches" (2017), which Redis also uses.
     */
    public long estimate() {
        int[] histogram = new int[1 << Sketch.DENSE_BITS];
        for (byte rank : ranks) {
            histogram[rank]++;
        }
        double sum = COUNT * tau((double) (COUNT - histogram[MAX_RANK]) / COUNT);
        for (int rank = MAX_RANK - 1; rank > 0; rank--) {
            sum = (sum + histogram[rank]) / 2;
        }
        sum += COUNT * sigma((double) histogram[0] / COUNT);
        return Math.round(ALPHA * COUNT * COUNT / sum);
    }

    /** Returns x plus the sum of x^(2^k) * 2^(k-1) over all k from 1, which accounts for the empty registers. */
    private static double sigma(double x) {
        if (x == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double sum = x;
        for (double power = x * x, weight = 1; sum + power * weight != sum; power *= power, weight *= 2) {
            sum += power * weight;
        }
        return sum;
    }

    /**
     * Returns a third of 1 - x minus the sum of (1 - x^(2^-k))^2 * 2^-k over all k from 1, which accounts for the
     * saturated registers.
     */
    private static double tau(double x) {
        if (x == 0 || x == 1) {
            return 0;
        }
        double sum = 1 - x;
        for (double root = Math.sqrt(x), weight = 0.5; ; root = Math.sqrt(root), weight /= 2) {
            double next = sum - (1 - root) * (1 - root) * weight;
            if (next == sum) {
                return sum / 3;
            }
            sum = next;
        }
    }
}
