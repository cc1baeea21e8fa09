package io.elastickv.api;

import java.util.OptionalLong;

/**
 * The memory use of a node that stores data, as listed by {@link ClusterAdmin#memory}. If several nodes run in the same
 * JVM, the nodes share their memory, and each node reports the total for all of them.
 *
 * <p>A node releases the memory of deleted entries in the background, usually within ten seconds. The node has about 64
 * hash tables, or more if it holds much data, and shrinks a table once a fifth of the table's memory is unused. If that
 * would free less than 1 MiB, the node first waits until writes to the table pause. On Linux with glibc, the node
 * returns freed memory to the operating system with the diagnostic command {@code System.trim_native_heap}.
 *
 * <p>The elements of a large collection that is deleted or expires are normally removed within a second. The node
 * checks about 2,500 large collections per second, so the removal takes longer on a node that leads many of them.
 *
 * <p>For a node that stores its entries on disk, {@code storedBytes} and {@code usedBytes} are the total length of the
 * keys and values, and {@code limitBytes} adds the disk space that new data may use.
 *
 * @param node the name of the node
 * @param offHeap whether the node stores its values outside the heap
 * @param storedBytes the memory that the entries of the node's replicas use
 * @param usedBytes the number of bytes that count toward the node's memory limit. If off-heap storage may use all of
 *     the memory, this number is the memory of the whole process. With the heap storage, and with the limit that
 *     off-heap storage has by default, this number is the size of the stored entries on the heap.
 * @param limitBytes the value of {@code usedBytes} at which the node becomes full, or empty if no limit is known
 * @param full whether the node has reached a limit, so that its shards refuse writes that add data
 */
public record MemoryInfo(
        String node, boolean offHeap, long storedBytes, long usedBytes, OptionalLong limitBytes, boolean full) {}
