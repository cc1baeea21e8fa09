package io.elastickv.embedded.internal.memory;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node has room for more data.
 *
 * <p>What the guard measures depends on the storage. With heap storage, the guard compares the stored bytes with the
 * room that the {@link HeapBudget} leaves beside the application. Off-heap data has a {@linkplain #limitedLikeHeap
 * fixed limit} by default, and is otherwise limited by a {@link ProcessGuard}. Data on disk is limited by a
 * {@link DiskGuard}. Only one thread may call {@link #poll}.
 */
public final class MemoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryGuard.class);

    /**
     * A full node accepts writes again when its stored data has fallen below this fraction of the limit that the data
     * had reached.
     */
    static final double RESUME_BELOW = 0.9;

    /**
     * Eviction keeps the stored data below this fraction of the node's capacity. The fraction is below
     * {@link #RESUME_BELOW}, so eviction also makes a full node accept writes again.
     */
    static final double EVICT_ABOVE = 0.85;

    /** One round of eviction releases this fraction of the capacity. Several nodes may evict from a shard at once. */
    static final double EVICTION_STEP = 0.01;

    /** The maximum amount of stored data on the heap. Off-heap storage keeps only indexes and counters there. */
    private static final long HEAP_BYTES = HeapBudget.maxDataBytes(HeapBudget.HEAP_BYTES);

    /** The {@link #usedHeapFraction} at which the data endangers the JVM, and at which indexes are dropped. */
    private static final double DANGER = 1.15;

    /** The default limit for off-heap data exceeds the heap storage's limit by this factor. */
    private static final double BEYOND_HEAP = 1.1;

    private final String node;
    private final long limitBytes;
    private final LongSupplier storedBytes;
    private final @Nullable ProcessGuard process;
    private final long heapBytes;
    private final LongSupplier storedOnHeap;

    /** Set before the guard is published, unless the heap is simulated. */
    private @Nullable HeapBudget budget;

    /** Set before the guard is published if the entries are on disk. The other fields then describe only the heap. */
    private @Nullable DiskGuard disk;

    /**
     * Set before the guard is published if off-heap data has a fixed limit. Such data can take more memory than its
     * size suggests, for example with fragmentation or huge pages.
     */
    private @Nullable ProcessGuard backstop;

    private volatile boolean full;

    private volatile @Nullable String diskShortage;
    private volatile int writeLimitMebibytes;
    private int polledWriteLimit;
    private boolean warnedOfWriteLimit;

    /** The estimated amount of stored data at which the node becomes full. */
    private volatile long capacityBytes = Long.MAX_VALUE;

    /**
     * The bytes of watch history (past changes that are kept for watchers) that can be dropped when memory gets scarce.
     * They do not count towards the memory limit.
     */
    private volatile long droppableBytes;

    /**
     * Creates a guard.
     *
     * @param processBytes measures the process's memory, or null if {@code limitBytes} applies to the stored data
     */
    MemoryGuard(String node, long limitBytes, LongSupplier storedBytes, @Nullable LongSupplier processBytes) {
        this(node, limitBytes, storedBytes, processBytes, HEAP_BYTES, StoredBytes.HEAP::total);
    }

    /**
     * Creates a guard with a given limit for the heap.
     *
     * @param heapBytes the part of the heap that data may use
     * @param storedOnHeap measures the data on the heap
     */
    MemoryGuard(
            String node,
            long limitBytes,
            LongSupplier storedBytes,
            @Nullable LongSupplier processBytes,
            long heapBytes,
            LongSupplier storedOnHeap) {
        this.heapBytes = heapBytes;
        this.storedOnHeap = storedOnHeap;
        this.node = node;
        this.limitBytes = limitBytes;
        this.storedBytes = storedBytes;
        this.process = processBytes == null ? null : new ProcessGuard(limitBytes, processBytes);
    }

    /**
     * Returns a guard for the given storage engine.
     *
     * @param chosenBytes the memory that the process may use, or null to use the operating system's limit
     */
    public static MemoryGuard of(String node, StorageKind engine, @Nullable Long chosenBytes) {
        ProcessMemory process = new ProcessMemory(Path.of("/"));
        long limit = chosenBytes != null ? chosenBytes : process.limitBytes();
        MemoryGuard guard = engine == StorageKind.HEAP
                ? new MemoryGuard(
                        node,
                        HeapBudget.maxDataBytes(Math.min(limit, HeapBudget.HEAP_BYTES)),
                        StoredBytes.HEAP::total,
                        null)
                : new MemoryGuard(node, limit, StoredBytes.OFF_HEAP::total, process::usedBytes);
        guard.budget = HeapBudget.JVM;
        return guard;
    }

    /**
     * Returns a guard for off-heap storage that accepts a little more data than the heap storage would. The data counts
     * with its size on the heap, so that a later start can still load the data into the heap.
     *
     * @param chosenBytes the memory that the process may use, or null to use the operating system's limit
     */
    public static MemoryGuard limitedLikeHeap(String node, @Nullable Long chosenBytes) {
        ProcessMemory process = new ProcessMemory(Path.of("/"));
        long limit = Math.min(process.limitBytes(), chosenBytes == null ? ProcessMemory.UNLIMITED : chosenBytes);
        MemoryGuard guard = limitedLikeHeap(
                node,
                (long) (BEYOND_HEAP * HEAP_BYTES),
                () -> StoredBytes.OFF_HEAP.total() + StoredBytes.SAVED_OFF_HEAP.total() + StoredBytes.HEAP.total(),
                ProcessGuard.backstop(limit, process::usedBytes));
        guard.budget = HeapBudget.JVM;
        return guard;
    }

    static MemoryGuard limitedLikeHeap(String node, long maxBytes, LongSupplier storedBytes, ProcessGuard backstop) {
        MemoryGuard guard = new MemoryGuard(node, maxBytes, storedBytes, null);
        guard.backstop = backstop;
        return guard;
    }

    private boolean isOffHeap() {
        return process != null || backstop != null;
    }

    /** Returns the most data that the heap may hold, however little the application uses. */
    private long maxHeapBytes() {
        return isOffHeap() ? heapBytes : limitBytes;
    }

    /** Returns the data that the heap may hold now. */
    private long heapLimit() {
        return budget == null ? maxHeapBytes() : Math.min(maxHeapBytes(), budget.dataLimitBytes());
    }

    /** Returns the limit for the stored data of a node that has no {@link ProcessGuard}. */
    private long dataLimit() {
        return backstop != null ? Math.min(limitBytes, capacityBytes) : heapLimit();
    }

    /** Returns a future that completes when {@link #room} reliably says whether a replica fits. Never fails. */
    public CompletableFuture<?> whenRoomIsKnown(DataSize replica) {
        return budget == null || backstop != null
                ? CompletableFuture.completedFuture(true)
                : budget.whenKnownToFit(room().heapBytes(replica));
    }

    /** Returns a guard for a node that stores its entries on disk, and keeps only counters and services on the heap. */
    public static MemoryGuard ofDisk(String node, Supplier<DiskSpace> space, @Nullable Long chosenBytes) {
        MemoryGuard guard = of(node, StorageKind.HEAP, chosenBytes);
        guard.disk = new DiskGuard(space, StoredBytes.DISK::total, System::nanoTime);
        return guard;
    }

    /** Describes the node's memory limits for the log. */
    public String describe() {
        String heap = "a heap of " + (HeapBudget.HEAP_BYTES >> 20) + " MiB";
        if (disk != null) {
            return "values on disk, with " + heap;
        }
        if (!isOffHeap()) {
            return "values on the heap, using up to " + (limitBytes >> 20) + " MiB of " + heap
                    + " as far as the application leaves room";
        }
        return "values off heap in Chronicle Map, in addition to " + heap + ", "
                + (process == null ? "using up to " + (limitBytes >> 20) + " MiB" : process.describe());
    }

    /**
     * Returns the amount of memory from which the budget for watch history (the recent changes kept for watches) is
     * calculated. The amount is the node's memory limit or the heap size, whichever is smaller. The heap size matters
     * even with off-heap storage, because the history's index is on the heap.
     */
    public long historyCapacityBytes() {
        return Math.min(Math.min(limitBytes, heapBytes), heapLimit());
    }

    /** Returns about how many more bytes can be stored before the node is full. Call it on the polling thread. */
    public long headroomBytes() {
        return process == null
                ? room(0).heap().freeBytes()
                : Math.min(process.headroomBytes(storedBytes.getAsLong()), heapLimit() - storedOnHeap.getAsLong());
    }

    /** Sets how much of the stored data is watch history that can be dropped. Call it on the polling thread. */
    public void setDroppableBytes(long bytes) {
        droppableBytes = bytes;
    }

    /** Records a measurement of the disk. The node is full while {@code shortage} describes a lack of disk space. */
    public void diskMeasured(DiskSpace space, @Nullable String shortage) {
        diskShortage = shortage;
        if (disk != null) {
            disk.measured(space);
        }
    }

    /** Records the size of the largest write that fits on the disk. */
    public void limitWrites(long bytes) {
        writeLimitMebibytes = bytes > CommandLimits.MAX_COMMAND_BYTES ? 0 : (int) (bytes >> 20);
    }

    /** Returns the size from which writes do not fit on the disk, or 0 if all writes fit. */
    public int writeLimitMebibytes() {
        return writeLimitMebibytes;
    }

    /** Returns the current memory use. Any thread may call this. */
    public MemoryInfo usage() {
        if (disk != null) {
            return disk.usage(node, full);
        }
        long stored = Math.max(0, storedBytes.getAsLong());
        return process == null
                ? new MemoryInfo(node, isOffHeap(), stored, stored, OptionalLong.of(dataLimit()), full)
                : new MemoryInfo(
                        node, true, stored, Math.max(stored, process.usedBytes()), process.fullAtBytes(), full);
    }

    public boolean isFull() {
        return full;
    }

    /** Returns the used fraction of the memory that holds the entries. May be called from any thread. */
    public double usedFraction() {
        MemoryInfo usage = usage();
        return full ? 1 : (double) usage.usedBytes() / usage.limitBytes().orElse(Long.MAX_VALUE);
    }

    /**
     * Returns the used fraction of the heap that stored data and indexes may occupy. A fixed off-heap limit includes
     * the indexes, so the fraction of that limit counts if it is higher. Any thread may call this.
     */
    public double usedHeapFraction() {
        double builds = (double) StoredBytes.INDEX_BUILDS.total();
        double all = builds + (double) (storedBytes.getAsLong() - droppableBytes);
        double ofHeap = fractionOfHeap(isOffHeap() ? builds + (double) storedOnHeap.getAsLong() : all);
        return backstop == null ? ofHeap : Math.max(ofHeap, all / limitBytes);
    }

    private double fractionOfHeap(double used) {
        double fraction = used / heapLimit();
        if (budget == null || fraction <= 1) {
            return fraction;
        }
        // The application has pushed the limit below the data. An index stays for as long as the heap can hold it.
        double ofUtmost = DANGER * used / Math.max(1, budget.utmostDataBytes());
        return Math.min(fraction, Math.max(1, Math.max(used / maxHeapBytes(), ofUtmost)));
    }

    /** Returns how much more data the node can take before it is full. Any thread may call this. */
    public MemoryRoom room() {
        return disk != null ? disk.room() : room(droppableBytes);
    }

    /**
     * Returns how much more data the node can take.
     *
     * <p>{@code historyBytes} is the size of the watch history, which is a record of recent changes that the node can
     * drop. These bytes count as free, unless the size of the process is the limit. Dropping the history may not shrink
     * the process.
     */
    private MemoryRoom room(long historyBytes) {
        long stored = storedBytes.getAsLong();
        if (process == null) {
            // A fixed off-heap limit is also reported as heap, because the entries count with their size on the heap.
            long limit = dataLimit();
            return new MemoryRoom(false, new Pool(limit - stored + historyBytes, limit), Pool.UNLIMITED);
        }
        long heapLimit = heapLimit();
        return new MemoryRoom(true, new Pool(heapLimit - storedOnHeap.getAsLong(), heapLimit), process.room(stored));
    }

    /**
     * Checks the memory usage, and returns whether {@link #isFull} or {@link #writeLimitMebibytes} has changed. Call it
     * several times per second.
     */
    public boolean poll() {
        int limitBefore = polledWriteLimit;
        polledWriteLimit = writeLimitMebibytes;
        if (polledWriteLimit != 0 && !warnedOfWriteLimit) {
            warnedOfWriteLimit = true;
            LOG.warn(
                    "node {} has little disk space, so its shards refuse single writes of {} MiB or more",
                    node,
                    polledWriteLimit);
        }
        long stored = storedBytes.getAsLong();
        String reached = reachedLimit(stored);
        if (backstop != null) {
            capacityBytes = Math.min(limitBytes, backstop.estimateCapacity(stored, capacityBytes));
        } else {
            capacityBytes = process == null ? heapLimit() : process.estimateCapacity(stored, capacityBytes);
        }
        reached = reached != null ? reached : diskShortage;
        if ((reached != null) == full) {
            return polledWriteLimit != limitBefore;
        }
        full = reached != null;
        if (full) {
            LOG.warn(
                    "node {} is full with {} MiB of data, so its shards refuse writes that add data. {}",
                    node,
                    usage().storedBytes() >> 20,
                    reached);
        } else {
            LOG.info("node {} has room for writes again", node);
        }
        return true;
    }

    /** Returns false if the node stores too little for caches to give way. Reads no file. Any thread may call this. */
    public boolean hasMuchData() {
        return disk != null
                || full
                || storedBytes.getAsLong() > (process == null ? (double) dataLimit() : process.negligibleBytes()) / 2;
    }

    /** Returns how much data the next round of eviction should delete, or 0. Any thread may call this. */
    public long bytesToEvict() {
        long capacity = disk != null ? disk.capacityBytes() : capacityBytes;
        long stored = disk != null ? disk.storedBytes() : storedBytes.getAsLong();
        return stored - droppableBytes > EVICT_ABOVE * capacity ? Math.max(1, (long) (EVICTION_STEP * capacity)) : 0;
    }

    /** Describes the limit that the node has reached and how to make room. Returns null if the node has room. */
    private @Nullable String reachedLimit(long stored) {
        long heapLimit = heapLimit();
        if (budget != null
                && heapLimit < maxHeapBytes()
                && reaches(isOffHeap() ? storedOnHeap.getAsLong() : stored, heapLimit)) {
            return "The application uses " + (budget.applicationBytes() >> 20) + " MiB of the heap of "
                    + (HeapBudget.HEAP_BYTES >> 20) + " MiB, which leaves " + (heapLimit >> 20)
                    + " MiB for entries and indexes on the heap. Delete data, add nodes, "
                    + (!isOffHeap() && disk == null ? "use off-heap storage, " : "")
                    + "or raise -Xmx. If soft references hold that heap, set -D" + HeapBudget.IGNORE_APPLICATION
                    + "=true.";
        }
        if (disk != null) {
            return reaches(stored, limitBytes)
                    ? "The entries are stored on disk, but indexes, per-map counters, locks and transactions have"
                            + " filled the "
                            + (limitBytes >> 20)
                            + " MiB of the heap that data may use. Use fewer maps, add nodes, or"
                            + " raise -Xmx and memoryLimit."
                    : disk.poll(full);
        }
        if (!isOffHeap()) {
            return reaches(stored, limitBytes)
                    ? "The entries have reached the " + (limitBytes >> 20) + " MiB of the heap that data may use."
                            + " Delete data, add nodes, use off-heap storage, or raise "
                            + (limitBytes < heapBytes ? "memoryLimit." : "-Xmx.")
                    : null;
        }
        if (backstop != null && reaches(stored, limitBytes)) {
            return "The entries have reached the default limit of " + (limitBytes >> 20) + " MiB, which follows from"
                    + " the size of the heap. Delete data, add nodes, or set the storage to OFF_HEAP, with which the"
                    + " data may use all free memory.";
        }
        ProcessGuard memory = backstop != null ? backstop : process;
        String inProcess = memory == null ? null : memory.poll(stored, limit -> reaches(stored, limit));
        if (inProcess != null) {
            return inProcess;
        }
        return reaches(storedOnHeap.getAsLong(), heapBytes)
                ? "The entries are stored off heap, but indexes, per-map counters and other data that stays on the"
                        + " heap have filled the "
                        + (heapBytes >> 20) + " MiB of the heap that data may use. Use fewer maps, add nodes, or"
                        + " raise -Xmx."
                : null;
    }

    private boolean reaches(long stored, long most) {
        long kept = stored - droppableBytes;
        return full ? kept >= RESUME_BELOW * most : kept >= most;
    }
}
