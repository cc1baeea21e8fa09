package io.elastickv.embedded.internal.routing;

import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds back an operation until the {@link ClusterFeature} that the operation needs is active.
 *
 * <p>A node that has just started or formed a cluster needs a moment to learn which cluster version is active. During a
 * grace period, an operation therefore waits for the version that it needs. If that version is still inactive after the
 * grace period, the next call of {@link #expire} fails the operation, unless only the {@link UpgradeDelay} is in the
 * way. Every waiting operation ends that delay. This class is thread-safe.
 */
final class VersionGate {
    /** The time after joining the cluster within which a node learns which versions the other members support. */
    private static final long GRACE_PERIOD_NANOS = 10_000_000_000L;

    /** How long before its deadline a wait fails, so that the caller receives the reason instead of a timeout. */
    private static final long MARGIN_NANOS = 25_000_000L;

    private final Map<Integer, WaitingRoom> rooms = new HashMap<>();

    /** The unfinished calls of {@link #await}, in their order. Guarded by this. */
    @SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
    private final Map<CompletableFuture<Boolean>, ClusterFeature> waits = new LinkedHashMap<>();

    private final String self;
    private final Scheduler scheduler;
    private final UpgradeDelay delay;
    private volatile @Nullable String refusal;
    private volatile int active = ClusterVersion.FIRST;
    private volatile long graceEndNanos;
    private volatile boolean opened;
    private volatile Supplier<String> formationProblem = () -> "is in no cluster yet";

    VersionGate(String self, int maxOperations, Scheduler scheduler, UpgradeDelay delay) {
        this.self = self;
        this.scheduler = scheduler;
        this.delay = delay;
        for (int version = ClusterVersion.SECOND; version <= ClusterVersion.CURRENT; version++) {
            rooms.put(version, new WaitingRoom(self, maxOperations));
        }
    }

    /** Starts the grace period. Called when the node has become part of its cluster. */
    void opened(long nowNanos) {
        graceEndNanos = nowNanos + GRACE_PERIOD_NANOS;
        opened = true;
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
        satisfiedWaits().forEach(wait -> wait.complete(true));
    }

    private synchronized List<CompletableFuture<Boolean>> satisfiedWaits() {
        return waits.entrySet().stream()
                .filter(wait -> isActive(wait.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    boolean isActive(ClusterFeature feature) {
        return feature.isIn(active);
    }

    /**
     * Completes {@code completion} once the feature is active. Unlike {@link #enter}, this method waits beyond the
     * grace period, and does not limit the number of waiting operations.
     */
    @SuppressWarnings("CollectionUndefinedEquality") // The futures are compared by identity.
    void await(ClusterFeature feature, long deadlineNanos, Completion<Boolean> completion) {
        delay.need(feature.version());
        CompletableFuture<Boolean> wait = new CompletableFuture<>();
        synchronized (this) {
            waits.put(wait, feature);
        }
        if (isActive(feature)) {
            wait.complete(true);
        }
        // The timer also ends the wait at a shutdown, because a closed scheduler runs its tasks at once.
        Runnable cancelTimer = scheduler.after(
                Math.max(0, deadlineNanos - MARGIN_NANOS - scheduler.nanoTime()), () -> wait.complete(false));
        CompletableFuture<Void> _ = wait.thenAccept(activated -> {
            cancelTimer.run();
            synchronized (this) {
                waits.remove(wait);
            }
            if (activated) {
                completion.success(true);
            } else {
                String problem = (opened ? "" : "node " + self + " ") + problem(feature.version());
                completion.failure(new UnavailableException(Objects.requireNonNullElse(refusal, problem)));
            }
        });
    }

    /** Runs {@code start} once the feature is active, or fails {@code completion}. */
    void enter(ClusterFeature feature, long deadlineNanos, Completion<?> completion, Runnable start) {
        if (isActive(feature)) {
            start.run();
        } else {
            delay.need(feature.version());
            boolean mayWait = delay.isAvailable(feature.version()) || deadlineNanos - graceEndNanos < 0;
            Objects.requireNonNull(rooms.get(feature.version()))
                    .enter(mayWait ? deadlineNanos : graceEndNanos, completion, start);
        }
    }

    /** Fails the operations that may wait no longer. {@code unformed} describes a node that is in no cluster yet. */
    void expire(long nowNanos, Supplier<String> unformed) {
        formationProblem = unformed;
        rooms.forEach((version, room) -> room.expire(nowNanos, () -> problem(version)));
    }

    private String problem(int version) {
        if (!opened) {
            return formationProblem.get();
        }
        return "cannot run this operation yet because the operation needs all nodes on "
                + ClusterVersion.describe(version) + "; upgrade every node, start any nodes that are"
                + " down, and resume the upgrade if it is on hold";
    }

    void close(String reason) {
        refusal = reason;
        rooms.values().forEach(room -> room.close(reason));
    }
}
