package io.elastickv.api;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The load and size of a shard. Unless stated otherwise, rates are exponentially weighted averages over about three
 * seconds.
 *
 * @param shard the ID of the shard
 * @param slots the slot ranges that the shard owns, in ascending order
 * @param leader the name of the node that leads the shard, or empty if no leader is known
 * @param readsPerSecond the rate of reads that the shard's replicas served
 * @param writesPerSecond the rate of writes that the shard's leader accepted
 * @param bytesPerSecond the rate of key and value bytes that were read and written
 * @param applyShare the fraction of one CPU core that a replica needs to apply the writes; 0.1 is 10 % of a core
 * @param steadyOpsPerSecond the rate of reads and writes, averaged over about 30 seconds
 * @param entries the number of entries in the shard
 * @param sizeBytes the approximate number of bytes that a new replica has to fetch
 * @param hotKeys the shard's hot keys, busiest first
 */
public record ShardLoadInfo(
        int shard,
        List<SlotRange> slots,
        Optional<String> leader,
        double readsPerSecond,
        double writesPerSecond,
        double bytesPerSecond,
        double applyShare,
        double steadyOpsPerSecond,
        long entries,
        long sizeBytes,
        List<HotKeyInfo> hotKeys) {

    /**
     * Creates an instance with unmodifiable copies of the lists.
     *
     * @param shard the ID of the shard
     * @param slots the slot ranges that the shard owns, in ascending order
     * @param leader the name of the node that leads the shard, or empty if no leader is known
     * @param readsPerSecond the rate of reads that the shard's replicas served
     * @param writesPerSecond the rate of writes that the shard's leader accepted
     * @param bytesPerSecond the rate of key and value bytes that were read and written
     * @param applyShare the fraction of one CPU core that a replica needs to apply the writes; 0.1 is 10 % of a core
     * @param steadyOpsPerSecond the rate of reads and writes, averaged over about 30 seconds
     * @param entries the number of entries in the shard
     * @param sizeBytes the approximate number of bytes that a new replica has to fetch
     * @param hotKeys the shard's hot keys, busiest first
     */
    public ShardLoadInfo {
        slots = List.copyOf(slots);
        Objects.requireNonNull(leader);
        hotKeys = List.copyOf(hotKeys);
    }

    /**
     * Returns the combined rate of reads and writes.
     *
     * @return the number of operations per second
     */
    public double opsPerSecond() {
        return readsPerSecond + writesPerSecond;
    }
}
