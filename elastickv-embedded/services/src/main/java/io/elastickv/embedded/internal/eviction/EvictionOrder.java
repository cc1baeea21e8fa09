package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.eviction.KeyUses.Reads;

/**
 * The orders in which the entries of a map can be evicted. Each order suits some workloads and fails on others, so
 * {@link Ranking} chooses one by measurement. The constants are listed in the order of preference.
 */
enum EvictionOrder {
    /** Evicts the oldest entries, but spares popular ones. A miss and one later hit do not make a key popular. */
    OLDEST_UNPOPULAR(0.4),
    /** Ignores reads, which suits a moving working set. */
    OLDEST(1),
    /** Suits a hot set beside a moving working set, whose dead entries were also read often. */
    LONGEST_IDLE(0.6),
    /** Spares entries that still wait for their first read, and popular ones. */
    ALREADY_READ(0.05),
    /**
     * Suits keys of stable popularity. Of two equally popular entries the newer one is evicted, so that a repeated scan
     * finds a part of its keys.
     */
    LEAST_READ(0.05),
    /** Suits entries that are dead after a fixed number of reads. */
    MOST_READ(0.05);

    private static final int POPULAR_READS = 3;

    /** The share of the remaining entries that is reserved for the newest ones, however they were read. */
    final double youngShare;

    EvictionOrder(double youngShare) {
        this.youngShare = youngShare;
    }

    /** Returns a number that is lower for an entry that is evicted earlier. */
    long worth(Reads reads) {
        return switch (this) {
            case OLDEST_UNPOPULAR -> reads.count() < POPULAR_READS ? 0 : reads.count();
            case OLDEST -> 0;
            case LONGEST_IDLE -> reads.lastMillis();
            case ALREADY_READ -> reads.count() == 0 ? Integer.MAX_VALUE : reads.count();
            case LEAST_READ -> reads.count();
            case MOST_READ -> -reads.count();
        };
    }

    /** Returns whether the newer of two entries of equal worth is evicted first. */
    boolean evictsNewerFirst() {
        return this == LEAST_READ;
    }

    /** Returns how often eviction replaces the contents of a map, on average, until a key's count is halved. */
    int turnoversPerHalving() {
        return this == LEAST_READ || this == ALREADY_READ ? 16 : 4;
    }
}
