package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.index.IndexProtocol.Answer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Compares this node's function with the functions of other nodes that report the same version. About once per second,
 * an answer carries recent values with their terms. A worker that has ever disagreed is not used again. Thread-safe.
 */
final class PeerFunctions {

    private static final long VALID_NANOS = 1_000_000_000L;
    private static final int MAX_PEERS = 1_024;

    private record Check(long worker, boolean agrees, long nanos) {}

    private final IndexDefinition<?, ?, ?> definition;
    private final Map<String, Check> byNode = new ConcurrentHashMap<>();

    PeerFunctions(IndexDefinition<?, ?, ?> definition) {
        this.definition = definition;
    }

    /** Returns the ID of the node's worker if no samples are needed, and otherwise 0. */
    long checkedWorker(String node, long nowNanos) {
        Check last = byNode.get(node);
        return last != null && (!last.agrees || nowNanos - last.nanos < VALID_NANOS) ? last.worker : 0;
    }

    /** Returns whether an answer can be used. Runs the application's code. */
    boolean agrees(String node, Answer answer, long nowNanos) {
        if (!answer.samples().isEmpty()) {
            boolean agrees = definition.agreesWith(answer.samples());
            if (byNode.size() >= MAX_PEERS) {
                byNode.values().removeIf(Check::agrees);
            }
            byNode.merge(
                    node,
                    new Check(answer.worker(), agrees, nowNanos),
                    (old, next) -> old.worker == next.worker && !old.agrees ? old : next);
        }
        Check last = byNode.get(node);
        return last == null || last.agrees || last.worker != answer.worker();
    }
}
