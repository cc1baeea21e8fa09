package io.elastickv.embedded.internal.raft.core;

import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage.AppendRequest;
import java.util.SplittableRandom;

/**
 * A network with limited bandwidth. Like the real transport, the network has two connections between each pair of
 * nodes: one for small messages, and a bulk connection for large messages.
 *
 * <p>Each connection delivers in order, but a message on one connection can overtake a message on the other. The bulk
 * connection has a bounded queue, which also carries the traffic of other Raft groups.
 */
final class SimLinks {

    /**
     * The size above which the transport sends an append request over the connection for large messages (the bulk
     * connection). The transport does so even if the Raft core did not ask for that connection.
     */
    static final int MAX_SMALL_APPEND_BYTES = 400;

    private static final long MILLI = SimCluster.MILLI;

    private final SimCluster cluster;
    private final SplittableRandom random;
    private final long nanosPerByte;
    private final long latencyNanos;
    private final long maxQueueNanos;
    private final boolean sharedWithOtherGroups;

    /**
     * The time at which each connection will have finished sending all its queued messages. The indexes are the source
     * node, the target node, and the connection (0 for small messages, 1 for bulk).
     */
    private final long[][][] idleAtNanos;

    SimLinks(SimCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        nanosPerByte = 1_000 + random.nextLong(4_000);
        latencyNanos = 50_000 + random.nextLong(MILLI);
        maxQueueNanos = (20 + random.nextLong(400)) * MILLI;
        sharedWithOtherGroups = random.nextBoolean();
        idleAtNanos = new long[cluster.nodes.size()][cluster.nodes.size()][2];
    }

    static long entryBytes(RaftMessage message) {
        return message instanceof AppendRequest append
                ? append.entries().stream().mapToLong(LogEntry::countedBytes).sum()
                : 0;
    }

    boolean isBulkQueueFull(int source, int target) {
        return idleAtNanos[source][target][1] - cluster.nowNanos > maxQueueNanos;
    }

    /** Queues a message and returns the time until it arrives. */
    long enqueue(int source, int target, RaftMessage message, boolean bulk) {
        long bytes = entryBytes(message);
        int connection = bulk || bytes > MAX_SMALL_APPEND_BYTES ? 1 : 0;
        long[] idleAt = idleAtNanos[source][target];
        long start = Math.max(cluster.nowNanos, idleAt[connection]);
        if (sharedWithOtherGroups && random.nextInt(40) == 0) {
            // On the bulk connection, the wait can be longer than an election timeout.
            start += random.nextLong((connection == 1 ? 150 : 5) * MILLI);
        }
        idleAt[connection] = start + (bytes + 20) * nanosPerByte;
        return idleAt[connection] + latencyNanos - cluster.nowNanos;
    }
}
