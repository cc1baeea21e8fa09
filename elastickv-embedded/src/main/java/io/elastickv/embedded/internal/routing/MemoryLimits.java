package io.elastickv.embedded.internal.routing;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a node may hold on the heap at a time on behalf of callers and other nodes. All of it together, each byte in the
 * several places where it is on its way (request, log, messages to the followers, state machine), must fit beside what
 * the node and the application need themselves. So the limits follow the heap, and a large one has the limits that a
 * network or a disk needs to be busy.
 *
 * @param pendingBytes keys and values of the operations of this node's callers
 * @param forwardedBytes requests of other nodes that are being served
 * @param sendingBytes large writes of this node's callers that are on their way to the leaders; the others wait
 * @param outboxBytes what waits to be sent to one other node: of small messages, and again of large ones
 * @param uncommittedBytes what one shard's leader takes into its log before a majority has it
 * @param inFlightBytes what one shard's leader sends to one follower before that answers
 * @param cachedBytes of the newest entries of the logs, of all shards together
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

    /** Those of this JVM. */
    public static final MemoryLimits HERE = of(Runtime.getRuntime().maxMemory());

    private static final long MIB = 1 << 20;
    /** What a node needs itself, and the application's least part. */
    private static final long OWN_BYTES = 64 * MIB;

    private static final long LEAST_FREE_BYTES = 16 * MIB;

    /** Those for a heap that may grow to {@code heapBytes}. */
    public static MemoryLimits of(long heapBytes) {
        long free = Math.max(LEAST_FREE_BYTES, heapBytes - OWN_BYTES);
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
     * The limit for the operations of this node's callers.
     *
     * @param chosen what the application asks for, which is lowered, with a warning, if the heap is too small for it;
     *     null for the default
     */
    public static long pendingBytes(String node, @Nullable Long chosen) {
        if (chosen == null) {
            return HERE.pendingBytes;
        }
        long heap = Runtime.getRuntime().maxMemory();
        long most = mostPendingBytes(heap);
        if (chosen > most) {
            LOG.warn(
                    "node {}: maxPendingBytes = {} does not fit into a heap of {} bytes, so the"
                            + " node uses {} instead; increase the heap (-Xmx) or lower maxPendingBytes",
                    node,
                    chosen,
                    heap,
                    most);
        }
        return Math.min(chosen, most);
    }

    /** What stored entries may take of a heap. */
    public static long heapDataBytes(long heapBytes) {
        return Math.max(LEAST_FREE_BYTES, heapBytes - OWN_BYTES) / 10 * 7;
    }

    static long mostPendingBytes(long heapBytes) {
        return Math.max(LEAST_FREE_BYTES, heapBytes - OWN_BYTES) / 4;
    }
}
