package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers for a short time that a node refused a new replica for lack of memory. During that time, the shard's leader
 * reports the refusal to its callers instead of asking the node again. Thread-safe.
 */
final class MemoryRefusals {

    private static final Logger LOG = LoggerFactory.getLogger(MemoryRefusals.class);
    private static final long VALID_NANOS = 2_000_000_000L;

    private record Target(int shard, String node) {}

    private record Refusal(String reason, long atNanos) {}

    private final String self;
    private final Map<Target, Refusal> refusals = new HashMap<>();
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));

    MemoryRefusals(String self) {
        this.self = self;
    }

    /**
     * Records a refusal.
     *
     * @param restores whether the refused replica was needed to repair the shard, because {@code node} had lost its
     *     earlier replica. Such a repair runs in the background, with no caller to whom the refusal could be reported.
     *     The refusal is therefore also logged as a warning
     */
    synchronized void add(int shard, String node, String reason, boolean restores, long nowNanos) {
        refusals.values().removeIf(refusal -> nowNanos - refusal.atNanos >= VALID_NANOS);
        refusals.put(new Target(shard, node), new Refusal(reason, nowNanos));
        if (restores && warnings.tryAcquire(nowNanos)) {
            LOG.warn(
                    "node {}: {} stays under-replicated because {}. Give that node more memory or delete data. The"
                            + " replica is rebuilt as soon as there is room",
                    self,
                    GroupName.of(shard),
                    reason);
        }
    }

    /** Returns the reason if the node has just refused a replica of the shard, or null. */
    synchronized @Nullable String recent(int shard, String node, long nowNanos) {
        Refusal refusal = refusals.get(new Target(shard, node));
        return refusal == null || nowNanos - refusal.atNanos >= VALID_NANOS ? null : refusal.reason;
    }
}
