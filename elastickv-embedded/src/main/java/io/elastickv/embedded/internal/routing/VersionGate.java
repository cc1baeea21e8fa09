package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Lets a call pass once the cluster version that brought it is active. In a new cluster, and after a start, it takes a
 * moment until that is known; later, who asks too early is refused at once. Thread-safe.
 */
final class VersionGate {
    /** So long after the start a node knows what the members of its cluster understand. */
    private static final long NEWS_NANOS = 10_000_000_000L;

    private final Map<Integer, WaitingRoom> rooms = new HashMap<>();
    private volatile int active = ClusterVersion.FIRST;
    private volatile long knownNanos;

    VersionGate(String self, int maxOperations) {
        for (int version = ClusterVersion.SECOND; version <= ClusterVersion.CURRENT; version++) {
            rooms.put(version, new WaitingRoom(self, maxOperations));
        }
    }

    /** The node is in its cluster. */
    void opened(long nowNanos) {
        knownNanos = nowNanos + NEWS_NANOS;
    }

    /** For one thread. */
    void activated(int version) {
        int before = active;
        active = Math.max(before, version);
        rooms.forEach((needed, room) -> {
            if (needed > before && needed <= version) {
                room.open();
            }
        });
    }

    boolean isActive(int version) {
        return version <= active;
    }

    void enter(int version, long deadlineNanos, Completion<?> completion, Runnable start) {
        if (version <= active) {
            start.run();
        } else {
            Objects.requireNonNull(rooms.get(version))
                    .enter(deadlineNanos - knownNanos < 0 ? deadlineNanos : knownNanos, completion, start);
        }
    }

    void expire(long nowNanos) {
        rooms.forEach((version, room) -> room.expire(
                nowNanos,
                () -> "cannot run this operation yet because the operation needs all nodes on "
                        + ClusterVersion.describe(version) + "; upgrade every node, start any nodes that are"
                        + " down, and resume the upgrade if it is on hold"));
    }

    void close(String reason) {
        rooms.values().forEach(room -> room.close(reason));
    }
}
