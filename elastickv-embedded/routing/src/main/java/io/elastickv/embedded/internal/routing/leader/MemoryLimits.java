package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.heap.HeapBudget;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The maximums for the heap that a node uses for in-flight requests of its callers and of other nodes. The
 * {@link HeapBudget} lowers them when the heap is short.
 *
 * <p>The limits scale with the heap size, because the bytes of each write are copied to several places. There are
 * copies in the request, the log, the messages to the followers and the state machine. All copies must fit into the
 * heap beside the memory that the node and the application need anyway.
 *
 * <p>Even with a large heap, the limits do not grow beyond the values that are needed to keep a network or a disk busy.
 *
 * @param pendingBytes the limit for the keys and values in the operations of this node's callers
 * @param forwardedBytes the limit for the requests from other nodes that this node is serving
 * @param sendingBytes the limit for the large writes of this node's callers that are in transit to leaders; further
 *     large writes wait
 * @param outboxBytes the limit for the messages that are queued for one other node; applies separately to small and to
 *     large messages
 * @param uncommittedBytes the limit for the entries that a shard's leader has appended but a majority has not yet
 *     stored
 * @param inFlightBytes the limit for the entries that a shard's leader has sent to one follower without a response
 * @param cachedBytes the limit for the cache of the newest log entries, for all shards together
 */
public record MemoryLimits(
        long pendingBytes,
        long forwardedBytes,
        long sendingBytes,
        int outboxBytes,
        long uncommittedBytes,
        long inFlightBytes,
        long cachedBytes) {

    private static final Logger LOG = LoggerFactory.getLogger(MemoryLimits.class);

    /** The limits for the maximum heap size of this JVM. */
    public static final MemoryLimits HERE = of(HeapBudget.HEAP_BYTES);

    private static final long MIB = 1 << 20;

    /** Returns the limits for a heap whose maximum size is {@code heapBytes}. */
    public static MemoryLimits of(long heapBytes) {
        long free = HeapBudget.usableBytes(heapBytes);
        return new MemoryLimits(
                Math.min(256 * MIB, free / 8),
                Math.min(256 * MIB, free / 16),
                Math.min(32 * MIB, free / 16),
                (int) Math.min(64 * MIB, free / 16),
                Math.min(64 * MIB, free / 32),
                Math.min(8 * MIB, free / 64),
                Math.min(8 * MIB, free / 32));
    }

    /**
     * Returns the limit in bytes for the in-flight operations of this node's callers.
     *
     * @param node the node's name, for the log message
     * @param chosen the configured limit, or null for the default; a limit that is too large for the heap is lowered,
     *     and a warning is logged
     */
    public static long pendingBytes(String node, @Nullable Long chosen) {
        if (chosen == null) {
            return HERE.pendingBytes;
        }
        long heap = HeapBudget.HEAP_BYTES;
        long max = mostPendingBytes(heap);
        if (chosen > max) {
            LOG.warn(
                    "node {}: maxPendingBytes = {} does not fit into a heap of {} bytes, so the"
                            + " node uses {} instead; increase the heap (-Xmx) or lower maxPendingBytes",
                    node,
                    chosen,
                    heap,
                    max);
        }
        return Math.min(chosen, max);
    }

    /** Returns the limit for the key leases that a node holds, and separately for those that the node grants. */
    public long keyLeaseBytes() {
        return pendingBytes / 4;
    }

    static long mostPendingBytes(long heapBytes) {
        return HeapBudget.usableBytes(heapBytes) / 4;
    }
}
