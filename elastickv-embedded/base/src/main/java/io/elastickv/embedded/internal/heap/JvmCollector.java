package io.elastickv.embedded.internal.heap;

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
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Reads the results of collections from the JVM's management beans. Thread-safe. */
final class JvmCollector implements Collector {
    /** The beans that count complete collections during which the application is paused. */
    private static final Set<String> PAUSING =
            Set.of("MarkSweepCompact", "PS MarkSweep", "G1 Old Generation", "global", "complete scavenger");

    /** The beans that count complete collections during which the application runs. */
    private static final Set<String> CONCURRENT = Set.of("ZGC Cycles", "ZGC Major Cycles", "Shenandoah Cycles");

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

    private long collections;
    private long completeCollections = sumOfComplete(GarbageCollectorMXBean::getCollectionCount);

    private long collectingMillis = collectingMillis();

    /** Only a concurrent collector needs the allocations. */
    private final @Nullable Allocations allocations = concurrent ? new Allocations() : null;

    /** The reading right after a clearing. An application may refill its cache before the next call of read. */
    private @Nullable Reading afterClearing;

    @Override
    public synchronized @Nullable Reading read() {
        Reading reading = afterClearing;
        afterClearing = null;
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
        long completeCount = sumOfComplete(GarbageCollectorMXBean::getCollectionCount);
        boolean complete = completeCount != completeCollections;
        long used = 0;
        for (MemoryPoolMXBean pool : pools) {
            // A young collection does not record the size of the old generation, the only pool with a threshold.
            boolean unrecorded = !complete && !concurrent && pool.isUsageThresholdSupported();
            MemoryUsage usage = unrecorded ? pool.getUsage() : pool.getCollectionUsage();
            if (usage != null) {
                // A complete collection of the Parallel collector leaves no live objects in this pool.
                used += pool.getName().equals("PS Survivor Space") ? usage.getCommitted() : usage.getUsed();
            }
        }
        if (count() != count) {
            return null; // The pools were read before and after another collection.
        }
        // A cycle leaves the objects that were allocated meanwhile, although most are garbage.
        long millis = collectingMillis();
        long cycleNanos = (millis - collectingMillis) * 1_000_000 / (count - collections);
        long unexamined = allocations == null ? 0 : allocations.during(cycleNanos);
        collectingMillis = millis;
        collections = count;
        completeCollections = completeCount;
        return new Reading(Math.max(0, used - unexamined), complete);
    }

    private static long allocatedBytes() {
        return COUNTS_ALLOCATIONS
                        && ManagementFactory.getThreadMXBean() instanceof ThreadMXBean threads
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

    private long collectingMillis() {
        return collectors.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }

    private long sumOfComplete(ToLongFunction<GarbageCollectorMXBean> figure) {
        return collectors.stream()
                .filter(bean -> PAUSING.contains(bean.getName()) || CONCURRENT.contains(bean.getName()))
                .mapToLong(figure)
                .sum();
    }

    @Override
    public boolean isConcurrent() {
        return concurrent;
    }

    @Override
    public CompletableFuture<?> collect() {
        return start(() -> {
            System.gc();
            return true;
        });
    }

    @Override
    public CompletableFuture<Boolean> clearSoftReferences() {
        return start(() -> {
            if (!SoftClearing.run(!concurrent)) {
                return false;
            }
            System.gc();
            synchronized (this) {
                afterClearing = readPools();
            }
            return true;
        });
    }

    private static CompletableFuture<Boolean> start(BooleanSupplier collection) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        // A concurrent collector blocks the calling thread for a whole cycle.
        Thread thread = new Thread(
                () -> {
                    try {
                        ended.complete(collection.getAsBoolean());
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
