package io.elastickv.api;

import java.util.OptionalLong;

/**
 * The memory of a node that stores data, as listed by {@link ClusterAdmin#memory}. Nodes that run in the same JVM share
 * their memory, so each of them reports the total.
 *
 * @param node the name of the node
 * @param offHeap whether the node stores its values outside the heap
 * @param storedBytes the memory that the entries of the node's replicas use
 * @param usedBytes the amount that counts toward the limit: the memory of the process with off-heap storage, and the
 *     entries with heap storage
 * @param limitBytes the value of {@code usedBytes} at which the node becomes full, or empty if no limit is known
 * @param full whether the node has reached a limit, so that its shards accept only reads and deletes
 */
public record MemoryInfo(
        String node, boolean offHeap, long storedBytes, long usedBytes, OptionalLong limitBytes, boolean full) {}
