package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Holds back an operation until the cluster version that introduced the operation is active.
 *
 * <p>A node that has just started or formed a cluster needs a moment to learn which cluster version is active. During a
 * grace period, an operation therefore waits for the version that it needs. If that version is still inactive after the
 * grace period, the next call of {@link #expire} fails the operation. This class is thread-safe.
 */
final class VersionGate {
    /** The time after joining the cluster within which a node learns which versions the other members support. */
    private static final long GRACE_PERIOD_NANOS = 10_000_000_000L;

    private final Map<Integer, WaitingRoom> rooms = new HashMap<>();
    private volatile int active = ClusterVersion.FIRST;
    private volatile long graceEndNanos;

    VersionGate(String self, int maxOperations) {
        for (int version = ClusterVersion.SECOND; version <= ClusterVersion.CURRENT; version++) {
            rooms.put(version, new WaitingRoom(self, maxOperations));
        }
    }

    /** Starts the grace period. Called when the node has become part of its cluster. */
    void opened(long nowNanos) {
        graceEndNanos = nowNanos + GRACE_PERIOD_NANOS;
    }

    /**
     * Records that a version is active and starts the operations that waited for it. Must not be called concurrently.
     */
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
                    .enter(deadlineNanos - graceEndNanos < 0 ? deadlineNanos : graceEndNanos, completion, start);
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
