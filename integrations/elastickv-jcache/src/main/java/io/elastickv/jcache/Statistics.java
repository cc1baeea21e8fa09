package io.elastickv.jcache;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import javax.cache.management.CacheStatisticsMXBean;

/** Counts the operations of one open cache. Operations on other nodes are not included. */
final class Statistics implements CacheStatisticsMXBean {
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder removals = new LongAdder();
    private final LongAdder getNanos = new LongAdder();
    private final LongAdder putNanos = new LongAdder();
    private final LongAdder removeNanos = new LongAdder();

    private volatile boolean enabled;

    void enable(boolean on) {
        enabled = on;
    }

    void read(boolean hit, long startNanos) {
        count(hit ? hits : misses, getNanos, startNanos);
    }

    void put(long startNanos) {
        count(puts, putNanos, startNanos);
    }

    void removed(long startNanos) {
        count(removals, removeNanos, startNanos);
    }

    @Override
    public void clear() {
        List.of(hits, misses, puts, removals, getNanos, putNanos, removeNanos).forEach(LongAdder::reset);
    }

    @Override
    public long getCacheHits() {
        return hits.sum();
    }

    @Override
    public long getCacheMisses() {
        return misses.sum();
    }

    @Override
    public long getCachePuts() {
        return puts.sum();
    }

    @Override
    public long getCacheRemovals() {
        return removals.sum();
    }

    @Override
    public long getCacheGets() {
        return hits.sum() + misses.sum();
    }

    @Override
    public long getCacheEvictions() {
        return 0;
    }

    @Override
    public float getCacheHitPercentage() {
        return ratio(hits, getCacheGets()) * 100;
    }

    @Override
    public float getCacheMissPercentage() {
        return ratio(misses, getCacheGets()) * 100;
    }

    @Override
    public float getAverageGetTime() {
        return ratio(getNanos, getCacheGets()) / 1000;
    }

    @Override
    public float getAveragePutTime() {
        return ratio(putNanos, puts.sum()) / 1000;
    }

    @Override
    public float getAverageRemoveTime() {
        return ratio(removeNanos, removals.sum()) / 1000;
    }

    private void count(LongAdder calls, LongAdder nanos, long startNanos) {
        if (enabled) {
            calls.increment();
            nanos.add(System.nanoTime() - startNanos);
        }
    }

    private static float ratio(LongAdder sum, long count) {
        return count == 0 ? 0 : sum.floatValue() / (float) count;
    }
}
