package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.MemoryInfo;
import org.jspecify.annotations.Nullable;

/**
 * How full a node is, and what follows for its caches.
 *
 * @param reusableBytes the space of deleted off-heap entries that the process has not returned to the system
 */
record MemoryLevel(MemoryInfo info, long reusableBytes) {
    /** The room of a node without a known limit. */
    static final long UNLIMITED = 1L << 60;

    // Shares of the capacity.
    private static final double SHRINK_AT = 0.7;
    private static final double SKIP_AT = 0.8;
    private static final double NEGLIGIBLE = 0.02;
    private static final double SKIP_NEGLIGIBLE_AT = 0.95;
    private static final double SMALL = 0.05;
    private static final double ALL_SMALL = 0.1;

    /** Writes of copies stop below this level, so only state and other data can make the small caches shrink. */
    private static final double SHRINK_SMALL_AT = 0.97;

    private static final double REFUSE_STATE_AT = 0.95;
    private static final double REFUSE_SMALL_STATE_AT = 0.98;

    /** An off-heap node stores this share of its limit even if the application has used up all other memory. */
    private static final double LEAST_OFF_HEAP_SHARE = 0.05;

    static MemoryLevel of(MemoryInfo now, @Nullable MemoryLevel last) {
        if (last == null || now.full()) {
            return new MemoryLevel(now, 0);
        }
        long deleted = last.info.storedBytes() - now.storedBytes();
        long returned = Math.max(0, last.info.usedBytes() - now.usedBytes());
        return new MemoryLevel(now, Math.max(0, last.reusableBytes + deleted - returned));
    }

    /** Returns the amount of data at which the node would be full. */
    long capacityBytes() {
        long limit = info.limitBytes().orElse(UNLIMITED);
        long free = reusableBytes + limit - info.usedBytes();
        return info.full()
                ? info.storedBytes()
                : Math.max(info.storedBytes() + free, (long) (LEAST_OFF_HEAP_SHARE * limit));
    }

    boolean isShort() {
        return info.storedBytes() >= SHRINK_AT * capacityBytes();
    }

    /** Returns the total size up to which caches stay, because evicting them would not help the node. */
    long negligibleBytes() {
        return (long) (NEGLIGIBLE * capacityBytes());
    }

    /** Returns the size up to which a cache keeps its entries while a larger cache can give way. */
    long smallBytes() {
        return (long) (SMALL * capacityBytes());
    }

    /** Returns the bytes by which the caches exceed their allowance when memory is short. May be negative. */
    long excessBytes(long largestCacheBytes, long allCacheBytes) {
        return info.storedBytes() >= SHRINK_SMALL_AT * capacityBytes()
                ? allCacheBytes - negligibleBytes()
                : Math.max(largestCacheBytes - smallBytes(), allCacheBytes - (long) (ALL_SMALL * capacityBytes()));
    }

    /**
     * Returns how many more bytes of state the caches may store. A full node refuses writes by itself, and lets them
     * wait if eviction is making room.
     */
    long stateRoomBytes(long stateBytes, long evictableBytes) {
        if (info.full() || info.limitBytes().isEmpty()) {
            return UNLIMITED;
        }
        long lasting = info.storedBytes() - Math.max(0, evictableBytes - negligibleBytes());
        double room = Math.max(REFUSE_STATE_AT * capacityBytes() - lasting, (double) smallBytes() - stateBytes);
        return (long) Math.max(0, Math.min(room, REFUSE_SMALL_STATE_AT * capacityBytes() - info.storedBytes()));
    }

    /** Returns how many more bytes caches may store, given their {@link #excessBytes}. */
    long roomBytes(long excessBytes) {
        // Small caches may outgrow their allowance, so that eviction continues to replace their entries.
        double ifSmall = Math.min(
                SKIP_NEGLIGIBLE_AT * capacityBytes() - info.storedBytes(), (double) negligibleBytes() - excessBytes);
        return (long) Math.max(0, Math.max(SKIP_AT * capacityBytes() - info.storedBytes(), ifSmall));
    }
}
