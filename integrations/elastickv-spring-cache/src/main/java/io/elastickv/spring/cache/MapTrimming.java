package io.elastickv.spring.cache;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Removes the oldest entries of maps through the eviction of {@link DistributedMap#withMaxSize}. */
final class MapTrimming {
    /** A key that no entry has, because {@link CacheKeys} never produces this text. */
    private static final String UNUSED_KEY = "-";

    private static final long POLL_MILLIS = 25;
    private static final int SIGNIFICANT_BITS = 5;

    private MapTrimming() {}

    /**
     * Makes a size-limited map check its size and evict surplus entries. The map normally checks its size only after a
     * write through the map's own methods. This method therefore calls {@code compute} on an unused key and leaves the
     * key absent. The map treats that call as a write, but the call costs only a read.
     */
    static void enforceMaxSize(DistributedMap<String, Bytes> map) {
        map.compute(UNUSED_KEY, (key, value) -> null);
    }

    static CompletableFuture<?> enforceMaxSizeAsync(DistributedMap<String, Bytes> map) {
        return map.async().compute(UNUSED_KEY, (key, value) -> null);
    }

    /**
     * Shrinks maps to at most the given numbers of entries. Eviction continues in the background after the timeout.
     *
     * @param limits the numbers of entries, by map name
     */
    static void trim(ElastickvNode node, Map<String, Long> limits, Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        limits.forEach((name, limit) -> {
            if (limit == 0) {
                open(node, name, timeout).clear();
            } else {
                enforceMaxSize(open(node, name, timeout).withMaxSize(rounded(limit)));
            }
        });
        for (var limit : limits.entrySet()) {
            var map = open(node, limit.getKey(), timeout);
            while (limit.getValue() > 0 && System.nanoTime() - deadlineNanos < 0 && map.size() > limit.getValue()) {
                Thread.sleep(POLL_MILLIS);
            }
        }
    }

    static DistributedMap<String, Bytes> open(ElastickvNode node, String name, Duration timeout) {
        return node.map(name, Codecs.utf8(), Codecs.bytes()).withTimeout(timeout);
    }

    /**
     * Rounds a size limit down, so that similar limits become the same number. Rounding saves resources, because the
     * node tracks the ages of a map's entries separately for each size limit that is used with the map.
     */
    private static long rounded(long limit) {
        int droppedBits = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(limit) - SIGNIFICANT_BITS);
        return limit >> droppedBits << droppedBits;
    }
}
