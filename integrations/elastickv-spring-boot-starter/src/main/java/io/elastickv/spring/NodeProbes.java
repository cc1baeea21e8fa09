package io.elastickv.spring;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Answers the questions of a deployment about the local node. Thread-safe. */
final class NodeProbes {

    /** Half of what Kubernetes gives a probe by default. */
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /** A status by its name in Spring Boot, and the reasons. */
    record Verdict(String status, Map<String, Object> details) {}

    private final ElastickvNode node;
    private volatile @Nullable String failure;
    private volatile boolean caughtUp;

    NodeProbes(ElastickvNode node) {
        this.node = node;
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failed) {
                failure = failed.reason();
            }
        });
    }

    boolean hasFailed() {
        return failure != null;
    }

    /**
     * Once it has caught up only its own failure counts, or an outage of one shard would take the traffic from all
     * instances.
     */
    boolean isReady() {
        return !hasFailed() && (caughtUp || readiness().isReady());
    }

    /** Asks the leaders; blocks for a moment. */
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

    /** Why the cluster still needs this node when the patience is over; empty as soon as it does not. */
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
        List<String> missing = caughtUp ? List.of() : readiness().missing();
        if (!missing.isEmpty()) {
            return new Verdict("OUT_OF_SERVICE", Map.of("missing", missing));
        }
        List<Integer> unavailable = node.cluster().shards().stream()
                .filter(shard -> shard.state() != ShardInfo.State.SERVING)
                .map(ShardInfo::id)
                .toList();
        return new Verdict(unavailable.isEmpty() ? "UP" : "DOWN", Map.of("unavailableShards", unavailable));
    }
}
