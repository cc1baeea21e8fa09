package io.elastickv.api;

import java.util.OptionalLong;

/**
 * The memory use of a node that stores data, as listed by {@link ClusterAdmin#memory}. If several nodes run in the same
 * JVM, the nodes share their memory, and each node reports the total for all of them.
 *
 * @param node the name of the node
 * @param offHeap whether the node stores its values outside the heap
 * @param storedBytes the memory that the entries of the node's replicas use
 * @param usedBytes the number of bytes that count toward the node's memory limit. If the node stores values off the
 *     heap, this number is the memory of the whole process. If the node stores values on the heap, this number is the
 *     size of the stored entries.
 * @param limitBytes the value of {@code usedBytes} at which the node becomes full, or empty if no limit is known
 * @param full whether the node has reached a limit, so that its shards refuse writes that add data
 */
public record MemoryInfo(
        String node, boolean offHeap, long storedBytes, long usedBytes, OptionalLong limitBytes, boolean full) {}
