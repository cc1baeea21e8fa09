package io.elastickv.embedded;

import com.sun.management.OperatingSystemMXBean;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.memory.ProcessMemory;
import io.elastickv.embedded.internal.memory.StorageChoice;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage of a node for which the application has configured none (ADR 0115). The heap and the off-heap engine use
 * the same files on disk, so the choice may differ between starts.
 */
record DefaultStorage(StorageEngine engine, StorageChoice choice) {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultStorage.class);

    /** The memory that the JVM of a typical application uses beside its heap, for classes, code and threads. */
    private static final long JVM_BYTES = 256L << 20;

    /** Is measured before the first node stores anything, so that all nodes of a JVM make the same choice. */
    private static final long BESIDE_HEAP_BYTES = Math.max(
            JVM_BYTES,
            new ProcessMemory(Path.of("/")).usedBytes() - Runtime.getRuntime().totalMemory());

    private static final Pattern DIRECT_LIMIT = Pattern.compile("-xx:maxdirectmemorysize=(\\d{1,15})([kmgt]?)");

    /**
     * Chooses the storage for this JVM.
     *
     * @param memoryLimit the configured limit of the process's memory, or null
     */
    static DefaultStorage choose(@Nullable Long memoryLimit) {
        DefaultStorage storage = hasFlagsOfEarlierReleases() ? unlimitedOffHeap() : forThisProcess(memoryLimit);
        try {
            if (storage.engine == StorageEngine.OFF_HEAP) {
                StorageKind.OFF_HEAP.checkStart();
            }
            return storage;
        } catch (StorageException e) {
            LOG.debug("the off-heap storage engine could not be started", e);
            return heap(String.valueOf(e.getMessage()));
        }
    }

    /** Up to release 0.5.0, these flags selected the off-heap engine, which could then use all of the memory. */
    private static boolean hasFlagsOfEarlierReleases() {
        Module base = Object.class.getModule();
        Module library = DefaultStorage.class.getModule();
        return base.isOpen("java.lang", library) && base.isOpen("java.lang.reflect", library);
    }

    private static DefaultStorage unlimitedOffHeap() {
        return new DefaultStorage(
                StorageEngine.OFF_HEAP,
                new StorageChoice(
                        "This storage is the default because the JVM opens java.lang and java.lang.reflect.", false));
    }

    private static DefaultStorage forThisProcess(@Nullable Long memoryLimit) {
        long limit = new ProcessMemory(Path.of("/")).limitBytes();
        if (limit == ProcessMemory.UNLIMITED) {
            limit = machineBytes();
        }
        long heap = HeapBudget.HEAP_BYTES;
        long direct = directLimit(ManagementFactory.getRuntimeMXBean().getInputArguments(), heap);
        return forMemory(memoryLimit == null ? limit : Math.min(limit, memoryLimit), heap, BESIDE_HEAP_BYTES + direct);
    }

    /**
     * Chooses the off-heap engine if its data fits into the memory even when the application uses all that the JVM
     * allows. The usable heap stands for the data, because it exceeds the data's limit by a margin for fragmentation.
     */
    static DefaultStorage forMemory(long limitBytes, long heapBytes, long besideHeapBytes) {
        long neededBytes = heapBytes + besideHeapBytes + HeapBudget.usableBytes(heapBytes);
        String needs = "With this heap, the default off-heap storage needs " + (neededBytes >> 20) + " MiB of memory";
        if (neededBytes > limitBytes) {
            return heap(needs + ", but the process has only " + (limitBytes >> 20) + " MiB.");
        }
        return new DefaultStorage(StorageEngine.OFF_HEAP, new StorageChoice(needs + ", which the process has.", true));
    }

    private static DefaultStorage heap(String reason) {
        return new DefaultStorage(StorageEngine.HEAP, new StorageChoice(reason, false));
    }

    /** Returns the JVM's limit for direct buffers, which is the size of the heap unless an option sets it. */
    static long directLimit(List<String> options, long heapBytes) {
        long bytes = 0;
        for (String option : options) {
            Matcher size = DIRECT_LIMIT.matcher(option.toLowerCase(Locale.ROOT));
            if (size.matches()) {
                int shift = size.group(2).isEmpty() ? 0 : 10 * (1 + "kmgt".indexOf(size.group(2)));
                bytes = Long.parseLong(size.group(1)) << shift;
            }
        }
        return bytes == 0 ? heapBytes : bytes;
    }

    /** Returns the machine's memory on systems other than Linux. */
    private static long machineBytes() {
        return ModuleLayer.boot().findModule("jdk.management").isPresent()
                        && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : ProcessMemory.UNLIMITED;
    }
}
