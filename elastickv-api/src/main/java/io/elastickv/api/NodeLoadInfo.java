package io.elastickv.api;

import java.util.Objects;

/**
 * The load of a node that stores data. Rates are exponentially weighted averages over about three seconds.
 *
 * @param node the name of the node
 * @param readsPerSecond the rate of reads that the node's replicas served
 * @param writesPerSecond the rate of writes that the node accepted as a leader
 * @param bytesPerSecond the number of key and value bytes per second in the node's reads, plus those in the writes of
 *     the shards that the node leads
 * @param load the node's overall load as used for balancing, relative to the average of all active nodes. For example,
 *     1.3 is 30 % above the average. The value is 0 if the cluster has no load.
 * @param leaders the number of shards that the node leads
 * @param replicas the number of replicas on the node
 * @param storedBytes the approximate total size of those replicas in bytes
 * @param freeBytes the free space on the node's disk in bytes, or {@link Long#MAX_VALUE} if unknown
 */
public record NodeLoadInfo(
        String node,
        double readsPerSecond,
        double writesPerSecond,
        double bytesPerSecond,
        double load,
        int leaders,
        int replicas,
        long storedBytes,
        long freeBytes) {

    /**
     * Creates an instance.
     *
     * @param node the name of the node
     * @param readsPerSecond the rate of reads that the node's replicas served
     * @param writesPerSecond the rate of writes that the node accepted as a leader
     * @param bytesPerSecond the number of key and value bytes per second in the node's reads, plus those in the writes
     *     of the shards that the node leads
     * @param load the node's overall load as used for balancing, relative to the average of all active nodes. For
     *     example, 1.3 is 30 % above the average. The value is 0 if the cluster has no load.
     * @param leaders the number of shards that the node leads
     * @param replicas the number of replicas on the node
     * @param storedBytes the approximate total size of those replicas in bytes
     * @param freeBytes the free space on the node's disk in bytes, or {@link Long#MAX_VALUE} if unknown
     * @throws NullPointerException if {@code node} is null
     */
    public NodeLoadInfo {
        Objects.requireNonNull(node);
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
