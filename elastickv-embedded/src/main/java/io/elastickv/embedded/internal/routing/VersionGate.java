package io.elastickv.embedded.internal.routing;

import io.elastickv.api.internal.ClusterFeature;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Holds back an operation until the {@link ClusterFeature} that the operation needs is active.
 *
 * <p>A node that has just started or formed a cluster needs a moment to learn which cluster version is active. During a
 * grace period, an operation therefore waits for the version that it needs. If that version is still inactive after the
 * grace period, the next call of {@link #expire} fails the operation. This class is thread-safe.
 */
final class VersionGate {
    /** The time after joining the cluster within which a node learns which versions the other members support. */
    private static final long GRACE_PERIOD_NANOS = 10_000_000_000L;

    /** The interval between calls of {@link #expire}. A wait is due this much early, to fail within its timeout. */
    private static final long MARGIN_NANOS = 100_000_000L;

    /** The operations that wait for one cluster version, in {@link #enter} and in {@link #await}. */
    private record Rooms(WaitingRoom limited, WaitingRoom patient) {
        void forEach(Consumer<WaitingRoom> action) {
            action.accept(limited);
            action.accept(patient);
        }
    }

    private final Map<Integer, Rooms> rooms = new HashMap<>();
    private volatile int active = ClusterVersion.FIRST;
    private volatile long graceEndNanos;

    VersionGate(String self, int maxOperations) {
        for (int version = ClusterVersion.SECOND; version <= ClusterVersion.CURRENT; version++) {
            rooms.put(version, new Rooms(new WaitingRoom(self, maxOperations), new WaitingRoom(self, Integer.MAX_VALUE)));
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
        rooms.forEach((needed, both) -> {
            if (needed > before && needed <= version) {
                both.forEach(WaitingRoom::open);
            }
        });
    }

    boolean isActive(int version) {
        return version <= active;
    }

    boolean isActive(ClusterFeature feature) {
        return feature.isIn(active);
    }

    /**
     * Completes {@code completion} once the feature is active. Unlike {@link #enter}, this method waits beyond the
     * grace period, and does not limit the number of waiting operations.
     */
    void await(ClusterFeature feature, long deadlineNanos, Completion<Boolean> completion) {
        roomsOf(feature).patient.enter(deadlineNanos - MARGIN_NANOS, completion, () -> completion.success(true));
    }

    /** Runs {@code start} once the feature is active, or fails {@code completion}. */
    void enter(ClusterFeature feature, long deadlineNanos, Completion<?> completion, Runnable start) {
        if (isActive(feature)) {
            start.run();
        } else {
            roomsOf(feature).limited
                    .enter(deadlineNanos - graceEndNanos < 0 ? deadlineNanos : graceEndNanos, completion, start);
        }
    }

    private Rooms roomsOf(ClusterFeature feature) {
        return Objects.requireNonNull(rooms.get(feature.version()));
    }

    void expire(long nowNanos) {
        rooms.forEach((version, both) -> both.forEach(room -> room.expire(
                nowNanos,
                () -> "cannot run this operation yet because the operation needs all nodes on "
                        + ClusterVersion.describe(version) + "; upgrade every node, start any nodes that are"
                        + " down, and resume the upgrade if it is on hold")));
    }

    void close(String reason) {
        rooms.values().forEach(both -> both.forEach(room -> room.close(reason)));
    }
}
