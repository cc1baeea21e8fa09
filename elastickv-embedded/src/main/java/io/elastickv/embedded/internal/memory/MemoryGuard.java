package io.elastickv.embedded.internal.memory;

import io.elastickv.embedded.internal.placement.plan.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.MemoryRoom.Pool;
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node has room for more data. Values on the heap are counted, as the collector's figures include
 * garbage. Off the heap the process is measured, as that is what the system ends it for. {@link #poll} is for one
 * thread.
 */
public final class MemoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryGuard.class);

    /** Of the process's limit. The rest is for what is under way, and for the moment until all nodes have heard. */
    private static final double HIGH = 0.85;

    private static final double CRITICAL = 0.95;

    /**
     * With less data than this share of the limit the store is not what fills the process, and refusing would not help.
     */
    private static final double NEGLIGIBLE = 0.05;

    /** Of the data that filled the node: below that there is room again. */
    private static final double RELIEVED = 0.9;

    /** Off heap, too, the keys of maps are indexed on the heap. */
    private static final long HEAP_BYTES =
            MemoryLimits.heapDataBytes(Runtime.getRuntime().maxMemory());

    private final String node;
    private final long limitBytes;
    private final LongSupplier storedBytes;
    private final @Nullable LongSupplier processBytes;

    /** The data at which the process came near its limit. Deleting frees room inside it, but it does not shrink. */
    private long ceilingBytes = Long.MAX_VALUE;

    private volatile boolean full;

    /** Stored bytes that do not count towards the limit, because they are dropped when memory gets scarce. */
    private long droppableBytes;

    /** @param processBytes null if {@code limitBytes} is that of the data itself */
    MemoryGuard(String node, long limitBytes, LongSupplier storedBytes, @Nullable LongSupplier processBytes) {
        this.node = node;
        this.limitBytes = limitBytes;
        this.storedBytes = storedBytes;
        this.processBytes = processBytes;
    }

    /** @param chosenBytes what the process may use; null for what the system allows */
    public static MemoryGuard of(String node, StorageEngine engine, @Nullable Long chosenBytes) {
        ProcessMemory process = new ProcessMemory(Path.of("/"));
        long limit = chosenBytes != null ? chosenBytes : process.limitBytes();
        return engine == StorageEngine.HEAP
                ? new MemoryGuard(
                        node,
                        MemoryLimits.heapDataBytes(
                                Math.min(limit, Runtime.getRuntime().maxMemory())),
                        StoredBytes.HEAP::total,
                        null)
                : new MemoryGuard(node, limit, StoredBytes.OFF_HEAP::total, process::usedBytes);
    }

    /** What the node may use, for its log. */
    public String describe() {
        String heap = "a heap of " + (Runtime.getRuntime().maxMemory() >> 20) + " MiB";
        if (processBytes == null) {
            return "values up to " + (limitBytes >> 20) + " MiB of " + heap;
        }
        return "values off heap, beside " + heap
                + (limitBytes == ProcessMemory.UNLIMITED
                        ? ", without a known limit"
                        : ", until the process has " + ((long) (HIGH * limitBytes) >> 20) + " of its "
                                + (limitBytes >> 20) + " MiB");
    }

    /** Returns how much data the node can store. Keys are indexed on the heap, so the heap limits both engines. */
    public long historyCapacityBytes() {
        return Math.min(limitBytes, HEAP_BYTES);
    }

    /** Returns about how many more bytes can be stored before the node is full. Call it on the polling thread. */
    public long headroomBytes() {
        MemoryRoom room = room();
        // A process that has reached its limit does not shrink, but it reuses the space of deleted entries.
        long inProcess =
                ceilingBytes == Long.MAX_VALUE ? room.process().freeBytes() : ceilingBytes - storedBytes.getAsLong();
        return Math.min(inProcess, room.heap().freeBytes());
    }

    /** Sets how much of the stored data is watch history that can be dropped. Call it on the polling thread. */
    public void setDroppableBytes(long bytes) {
        droppableBytes = bytes;
    }

    public boolean isFull() {
        return full;
    }

    /** Returns how much more data the node can take before it is full. Any thread may call this. */
    public MemoryRoom room() {
        long stored = storedBytes.getAsLong();
        if (processBytes == null) {
            return new MemoryRoom(false, new Pool(limitBytes - stored, limitBytes), Pool.UNLIMITED);
        }
        Pool heap = new Pool(HEAP_BYTES - StoredBytes.HEAP.total(), HEAP_BYTES);
        long used = processBytes.getAsLong();
        if (used == 0 || limitBytes == ProcessMemory.UNLIMITED) {
            return new MemoryRoom(true, heap, Pool.UNLIMITED);
        }
        long high = (long) (HIGH * limitBytes);
        // An application that fills its process by itself may still keep a small store.
        long forSmallStore = (long) Math.min(NEGLIGIBLE * limitBytes - stored, CRITICAL * limitBytes - used);
        return new MemoryRoom(true, heap, new Pool(Math.max(high - used, forSmallStore), high));
    }

    /** To be called several times a second; returns whether {@link #isFull} has changed. */
    public boolean poll() {
        long stored = storedBytes.getAsLong();
        boolean now = processBytes == null
                ? reaches(stored, limitBytes)
                : (fillsProcess(stored, processBytes) || reaches(StoredBytes.HEAP.total(), HEAP_BYTES));
        if (now == full) {
            return false;
        }
        full = now;
        if (now) {
            LOG.warn(
                    "node {} is full with {} MiB of data, and its shards take only reads and deletes: it keeps {}",
                    node,
                    stored >> 20,
                    describe());
        } else {
            LOG.info("node {} has room for writes again", node);
        }
        return true;
    }

    private boolean fillsProcess(long stored, LongSupplier process) {
        long used = stored < NEGLIGIBLE * limitBytes ? 0 : process.getAsLong();
        if (used == 0) {
            return false;
        }
        if (used < HIGH * limitBytes) {
            ceilingBytes = Long.MAX_VALUE;
        } else if (ceilingBytes == Long.MAX_VALUE) {
            ceilingBytes = stored;
        }
        return used >= CRITICAL * limitBytes || reaches(stored, ceilingBytes);
    }

    private boolean reaches(long stored, long most) {
        long kept = stored - droppableBytes;
        return full ? kept >= RELIEVED * most : kept >= most;
    }
}
