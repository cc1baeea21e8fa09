package io.elastickv.rocksdb.internal.db;

/**
 * Decides whether an event loop should look for a row in RocksDB's cache. A failed attempt costs almost as much as the
 * read that follows it, but a successful attempt saves two thread switches. Attempts are therefore skipped while more
 * than a third of them fail. Any thread may call the methods; a lost update only delays the decision.
 */
final class CacheAttempts {
    private static final int MAX_SCORE = 32;

    /** While attempts are skipped, one of this many is still made, in order to notice that the cache has the data. */
    private static final int PROBE_INTERVAL = 16;

    private int score;
    private int skipped;

    boolean isWorthwhile() {
        return score < MAX_SCORE / 2 || ++skipped % PROBE_INTERVAL == 0;
    }

    void succeeded() {
        score = Math.max(0, score - 1);
    }

    void failed() {
        score = Math.min(MAX_SCORE, score + 2);
    }
}
