package io.elastickv.embedded.internal.memory;

import io.elastickv.embedded.internal.command.LimitHistory;

/**
 * The memory that a node grants to watch history. The watch history consists of the recent changes that shards retain
 * for watches (ADR 0030).
 *
 * <p>Watch history has two limits: a quarter of the data that the node can store, and half of the memory that other
 * data leaves free. The lower limit applies, so the budget shrinks before the node is full.
 *
 * @param capacityBytes how much data the node can store
 * @param freeBytes how much more data the node could store if there were no history; negative if the other data already
 *     exceeds the capacity
 * @param nodes how many nodes with watch history share the memory of this JVM
 */
public record HistoryBudget(long capacityBytes, long freeBytes, int nodes) {
    /**
     * The maximum amount of memory that a full node still grants to watch history, which consists of the recent changes
     * that shards keep for watches. A full node needs some history because it still accepts deletes. Without any
     * history, every delete would force the watches to reload the current state.
     */
    private static final long MAX_RESERVED_BYTES = 4 << 20;

    /**
     * The fraction of the available memory that is chosen as the size limit of a shard's watch history (the recent
     * changes kept for watches). For example, with 100 MB available, the limit is set to 85 MB. That limit still fits
     * if the available memory later drops to 90 MB, so it can stay as it is. The margin is worthwhile because every
     * change of the limit costs a log entry.
     */
    private static final double TARGET = 0.85;

    private static final double RAISE_BELOW = 0.7;

    /**
     * Returns how many bytes of watch history (recent changes kept for watches) may be kept even when memory is full.
     * The amount is the total for all nodes in this JVM.
     */
    public long reservedBytes() {
        return Math.min(MAX_RESERVED_BYTES, capacityBytes / 64);
    }

    /**
     * Returns the memory that one shard may use for watch history. Half of the node's budget is divided among the
     * shards in proportion to the number of slots. The other half is divided evenly among the shards, because a shard
     * with few slots is often a busy shard.
     *
     * @param slots the number of slots of the shard
     * @param allSlots the number of slots of all watched shards on the node
     * @param shards the number of watched shards on the node
     */
    public long shareBytes(int slots, int allSlots, int shards) {
        long ofNode = Math.max(reservedBytes(), Math.min(capacityBytes / 4, freeBytes / 2)) / nodes;
        return ofNode / 2 * slots / allSlots + ofNode / 2 / shards;
    }

    /**
     * Returns the size limit to set for a shard's watch history, given that the history may use {@code shareBytes} of
     * memory. To avoid frequent changes, the current limit is kept while it is between 70 % and 100 % of
     * {@code shareBytes}.
     *
     * @param currentBytes the node's current limit, or {@link LimitHistory#UNLIMITED}
     * @param builtInBytes the limit that applies if no node sets a smaller one
     */
    public static long limitFor(long shareBytes, long currentBytes, long builtInBytes) {
        long target = (long) (TARGET * shareBytes);
        if (target >= builtInBytes) {
            return LimitHistory.UNLIMITED;
        }
        long effective = Math.min(currentBytes, builtInBytes);
        return effective > shareBytes || effective < RAISE_BELOW * shareBytes ? target : currentBytes;
    }
}
