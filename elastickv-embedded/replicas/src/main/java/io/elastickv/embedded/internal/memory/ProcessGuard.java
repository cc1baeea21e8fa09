package io.elastickv.embedded.internal.memory;

import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link MemoryGuard} that watches the memory of the whole process, because the operating system kills a
 * process that uses too much. Only off-heap data needs this part.
 */
final class ProcessGuard {
    /**
     * The fraction of the process's memory limit at which the node is full. The remaining memory is reserved for
     * requests in flight, and for writes that arrive before all nodes have learned that this node is full.
     */
    private static final double HIGH = 0.85;

    private static final double CRITICAL = 0.95;

    /** The same fractions for data with a fixed limit, which must fit even if the application uses all its memory. */
    private static final double BACKSTOP_HIGH = 0.95;

    private static final double BACKSTOP_CRITICAL = 0.98;

    /**
     * The fraction of the memory limit below which the stored data is negligible. If the process is nearly full
     * although the store holds less than this fraction, something else is using the memory. Rejecting writes would then
     * not help.
     */
    private static final double NEGLIGIBLE = 0.05;

    private final long limitBytes;
    private final LongSupplier usedBytes;
    private final double high;
    private final double critical;

    /**
     * The amount of data that was stored when the process came near its memory limit.
     *
     * <p>A full node normally accepts writes again once it stores clearly less data than {@code ceilingBytes}. For
     * example, a node that became full with 10 GB of data has room again below 9 GB. The check uses the amount of data
     * instead of the size of the process, because the process may not shrink when data is deleted.
     */
    private long ceilingBytes = Long.MAX_VALUE;

    /**
     * Creates a guard.
     *
     * @param usedBytes measures the process's memory, and returns 0 if the operating system does not reveal it
     */
    ProcessGuard(long limitBytes, LongSupplier usedBytes) {
        this(limitBytes, usedBytes, HIGH, CRITICAL);
    }

    private ProcessGuard(long limitBytes, LongSupplier usedBytes, double high, double critical) {
        this.limitBytes = limitBytes;
        this.usedBytes = usedBytes;
        this.high = high;
        this.critical = critical;
    }

    /** Returns a guard that stops the data only when the process is about to reach its limit. */
    static ProcessGuard backstop(long limitBytes, LongSupplier usedBytes) {
        return new ProcessGuard(limitBytes, usedBytes, BACKSTOP_HIGH, BACKSTOP_CRITICAL);
    }

    long usedBytes() {
        return usedBytes.getAsLong();
    }

    /** Returns the size of the process at which the node is full, if a limit is known. */
    OptionalLong fullAtBytes() {
        return limitBytes == ProcessMemory.UNLIMITED ? OptionalLong.empty() : OptionalLong.of(highBytes());
    }

    private long highBytes() {
        return (long) (high * limitBytes);
    }

    double negligibleBytes() {
        return NEGLIGIBLE * limitBytes;
    }

    String describe() {
        return limitBytes == ProcessMemory.UNLIMITED
                ? "with no known memory limit"
                : "until the process uses " + (highBytes() >> 20) + " of its " + (limitBytes >> 20) + " MiB";
    }

    Pool room(long stored) {
        long used = usedBytes();
        if (used == 0 || limitBytes == ProcessMemory.UNLIMITED) {
            return Pool.UNLIMITED;
        }
        // The application itself may use so much memory that no room is left for the store. Even then, the store may
        // hold a negligible amount, until the process reaches the critical size.
        long forSmallStore = (long) Math.min(negligibleBytes() - stored, critical * limitBytes - used);
        return new Pool(Math.max(highBytes() - used, forSmallStore), highBytes());
    }

    /** Returns how much more data fits. Unlike {@link #room}, the result includes the space of deleted entries. */
    long headroomBytes(long stored) {
        return ceilingBytes == Long.MAX_VALUE ? room(stored).freeBytes() : ceilingBytes - stored;
    }

    /**
     * Checks the process. Returns a description of the shortage, or null if the process has room for more data.
     *
     * @param dataReaches tests whether the stored data has reached a limit
     */
    @Nullable
    String poll(long stored, LongPredicate dataReaches) {
        long used = stored < negligibleBytes() ? 0 : usedBytes();
        if (used == 0) {
            return null;
        }
        if (used < high * limitBytes) {
            ceilingBytes = Long.MAX_VALUE;
        } else if (ceilingBytes == Long.MAX_VALUE) {
            ceilingBytes = stored;
        }
        return used >= critical * limitBytes || dataReaches.test(ceilingBytes)
                ? "The process uses " + (used >> 20) + " MiB of its memory limit of " + (limitBytes >> 20)
                        + " MiB. Delete data, add nodes, or raise memoryLimit or the limit of the container."
                : null;
    }

    /**
     * Estimates the amount of data at which the node becomes full. Evicting entries may not shrink the process, and
     * then lowers the sum of the stored and the free memory. If the estimate followed that sum, eviction would never
     * end. The estimate therefore falls only while nothing is evicted, or if the node is full.
     */
    long estimateCapacity(long stored, long previousBytes) {
        long used = stored < negligibleBytes() ? 0 : usedBytes();
        if (used == 0 || limitBytes == ProcessMemory.UNLIMITED) {
            return Long.MAX_VALUE;
        } else if (used >= critical * limitBytes) {
            return (long) ((1 - MemoryGuard.EVICTION_STEP) * Math.min(previousBytes, ceilingBytes));
        } else if (ceilingBytes != Long.MAX_VALUE) {
            return Math.min(previousBytes, ceilingBytes);
        }
        long current = stored + highBytes() - used;
        boolean evictsNothing = stored < MemoryGuard.RESUME_BELOW * MemoryGuard.EVICT_ABOVE * previousBytes;
        return evictsNothing ? current : Math.max(previousBytes, current);
    }
}
