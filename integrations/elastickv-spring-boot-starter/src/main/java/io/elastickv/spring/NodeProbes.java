package io.elastickv.spring;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Determines the liveness, readiness and health of the local node, and whether the node may stop. Thread-safe. */
final class NodeProbes {

    /** The timeout of a readiness check, which is half of the default timeout of a Kubernetes probe. */
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /** The name of a Spring Boot health status, with the details that explain the status. */
    record Verdict(String status, Map<String, Object> details) {}

    private final ElastickvNode node;
    private volatile @Nullable String failure;
    private volatile @Nullable String lostMajority;
    private volatile boolean caughtUp;

    NodeProbes(ElastickvNode node) {
        this.node = node;
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failed) {
                failure = failed.reason();
            } else if (event instanceof ClusterEvent.MajorityLost lost) {
                lostMajority = lost.description();
            } else if (event instanceof ClusterEvent.MajorityRestored) {
                lostMajority = null;
            }
        });
    }

    boolean hasFailed() {
        return failure != null;
    }

    /**
     * Returns whether the node should receive traffic. The node becomes ready when it has first caught up with its
     * shards. From then on, the node is unready only after its own failure, or while a cluster of disposable nodes has
     * lost a majority or serves no shard. Other shard outages are ignored, because an outage of one shard would
     * otherwise take all application instances out of service.
     */
    boolean isReady() {
        return !hasFailed()
                && lostMajority == null
                && node.cluster().status().outage().isEmpty()
                && (caughtUp || readiness().isReady());
    }

    /** Queries the shard leaders for this node's readiness. Blocks for up to {@link #TIMEOUT}. */
    Readiness readiness() {
        try {
            Readiness readiness = node.cluster().readiness(node.name(), TIMEOUT);
            if (readiness.isReady()) {
                caughtUp = true;
            }
            return readiness;
        } catch (ElastickvException e) {
            List<String> reason = List.of(String.valueOf(e.getMessage()));
            return new Readiness(node.name(), reason, reason);
        }
    }

    /**
     * Waits until the cluster can continue without this node, and then returns an empty list. If {@code patience}
     * elapses first, returns the reasons why the node is still needed.
     */
    List<String> awaitDispensable(Duration patience) {
        long deadlineNanos = System.nanoTime() + patience.toNanos();
        while (true) {
            List<String> needed = hasFailed() ? List.of() : readiness().needed();
            if (needed.isEmpty()
                    || System.nanoTime() - deadlineNanos >= 0
                    || Thread.currentThread().isInterrupted()) {
                return needed;
            }
            LockSupport.parkNanos(TIMEOUT.toNanos());
        }
    }

    Verdict health() {
        String reason = failure;
        if (reason != null) {
            return new Verdict("DOWN", Map.of("failure", reason));
        }
        String loss = lostMajority;
        if (loss != null) {
            return new Verdict("DOWN", Map.of("lostMajority", loss));
        }
        List<String> missing = caughtUp ? List.of() : readiness().missing();
        if (!missing.isEmpty()) {
            return new Verdict("OUT_OF_SERVICE", Map.of("missing", missing));
        }
        ClusterStatus status = node.cluster().status();
        List<Integer> unavailable = status.shards().stream()
                .filter(shard -> shard.state() != ShardInfo.State.SERVING)
                .map(ClusterStatus.Shard::id)
                .toList();
        return new Verdict(
                unavailable.isEmpty() ? "UP" : "DOWN",
                Map.of("unavailableShards", unavailable, "health", status.health(), "problems", status.problems()));
    }
}
