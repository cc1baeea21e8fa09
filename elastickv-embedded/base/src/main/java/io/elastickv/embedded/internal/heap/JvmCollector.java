package io.elastickv.embedded.internal.heap;

import com.sun.management.GcInfo;
import com.sun.management.ThreadMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads the results of collections from the JVM's management beans. Thread-safe. */
final class JvmCollector implements Collector {
    /** The beans that count complete collections during which the application is paused. */
    private static final Set<String> PAUSING =
            Set.of("MarkSweepCompact", "PS MarkSweep", "G1 Old Generation", "global", "complete scavenger");

    /** The beans that count complete collections during which the application runs. */
    private static final Set<String> CONCURRENT = Set.of("ZGC Cycles", "ZGC Major Cycles", "Shenandoah Cycles");

    /** The Serial and Parallel collectors fail an allocation although these pools are empty, so they count as used. */
    private static final Set<String> UNUSABLE = Set.of("Survivor Space", "PS Survivor Space");

    private static final boolean COUNTS_ALLOCATIONS =
            ModuleLayer.boot().findModule("jdk.management").isPresent();

    /** The other beans count the pauses within a cycle, which free nothing. */
    private final List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(bean ->
                    !bean.getName().endsWith("Pauses") && !bean.getName().equals("G1 Concurrent GC"))
            .toList();

    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();

    private final boolean concurrent = collectors.stream().anyMatch(bean -> CONCURRENT.contains(bean.getName()));

    /** Generational Shenandoah counts all its cycles in one bean, so only a requested cycle is known to be complete. */
    private final boolean hidesCompleteCycles = concurrent && collectors.size() == 1 && pools.size() > 1;

    private long collections;
    private long completeCollections = completeCount();
    private long latestUsedBytes;

    /** Only a concurrent collector needs the allocations. */
    private final @Nullable Allocations allocations = concurrent && COUNTS_ALLOCATIONS ? new Allocations() : null;

    /** The reading right after a requested collection. The heap may fill again before the next call of read. */
    private @Nullable Reading afterRequest;

    @Override
    public synchronized @Nullable Reading read() {
        Reading reading = afterRequest;
        afterRequest = null;
        return reading != null ? reading : readPools();
    }

    private @Nullable Reading readPools() {
        if (allocations != null) {
            allocations.sample(System.nanoTime(), allocatedBytes());
        }
        long count = count();
        if (count == collections) {
            return null;
        }
        long completeCount = completeCount();
        boolean complete = completeCount != completeCollections;
        long used = 0;
        for (MemoryPoolMXBean pool : pools) {
            // A young collection does not record the size of the old generation, the only pool with a threshold.
            boolean unrecorded = !complete && !concurrent && pool.isUsageThresholdSupported();
            MemoryUsage usage = unrecorded ? pool.getUsage() : pool.getCollectionUsage();
            if (usage != null) {
                used += UNUSABLE.contains(pool.getName()) ? usage.getCommitted() : usage.getUsed();
            }
        }
        // A cycle leaves the objects that were allocated meanwhile, although most are garbage.
        long unexamined = allocations == null ? 0 : allocations.during(unexaminedNanos());
        if (count() != count) {
            return null; // The pools were read before and after another collection.
        }
        collections = count;
        completeCollections = completeCount;
        latestUsedBytes = Math.max(0, used - unexamined);
        return new Reading(latestUsedBytes, complete);
    }

    /**
     * Returns the length of the period before the end of the latest cycle whose allocations no cycle has examined. ZGC
     * runs minor cycles during a major cycle, so the period can be shorter than the latest cycle.
     */
    private long unexaminedNanos() {
        long startMillis = 0;
        long endMillis = 0;
        for (GarbageCollectorMXBean bean : collectors) {
            GcInfo cycle =
                    bean instanceof com.sun.management.GarbageCollectorMXBean hotSpot ? hotSpot.getLastGcInfo() : null;
            if (cycle != null) {
                startMillis = Math.max(startMillis, cycle.getStartTime());
                endMillis = Math.max(endMillis, cycle.getEndTime());
            }
        }
        return (endMillis - startMillis) * 1_000_000;
    }

    private static long allocatedBytes() {
        return ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads
                        && threads.isThreadAllocatedMemorySupported()
                ? Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                        .sum()
                : 0;
    }

    private long count() {
        return collectors.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    private long completeCount() {
        return collectors.stream()
                .filter(bean -> PAUSING.contains(bean.getName()) || CONCURRENT.contains(bean.getName()))
                .filter(_ -> !hidesCompleteCycles)
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    @Override
    public boolean isConcurrent() {
        return concurrent;
    }

    @Override
    public CompletableFuture<?> collect() {
        return start(this::collectAndRead);
    }

    @Override
    public CompletableFuture<Boolean> clearSoftReferences() {
        return start(() -> {
            SoftClearing.run();
            collectAndRead();
        });
    }

    private void collectAndRead() {
        long before = count();
        System.gc();
        boolean wasIgnored = count() == before;
        synchronized (this) {
            afterRequest = readPools();
            if (hidesCompleteCycles && !wasIgnored) {
                // A call of read may already have seen this cycle.
                afterRequest = new Reading(latestUsedBytes, true);
            }
        }
    }

    private static CompletableFuture<Boolean> start(Runnable collection) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        // A concurrent collector blocks the calling thread for a whole cycle.
        Thread thread = new Thread(
                () -> {
                    try {
                        collection.run();
                        ended.complete(true);
                    } finally {
                        ended.complete(false);
                    }
                },
                "elastickv-heap");
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError noThread) {
            ended.complete(false);
        }
        return ended;
    }
}
