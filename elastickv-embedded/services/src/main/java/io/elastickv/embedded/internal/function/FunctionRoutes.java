package io.elastickv.embedded.internal.function;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node that runs a function call. The choice matters because several calls can be committed together only
 * if they run on the same node.
 *
 * <p>A function call normally runs on the leader of the shard that owns the call's first key. Two calls with the keys
 * (a, b) and (b, a) may thus run on different nodes and conflict with each other.
 *
 * <p>While calls of one function conflict with each other, this class sends them all to the same node: the leader of
 * the shard that owns slot 0. Calls that use only one slot are not redirected.
 *
 * <p>The choice of node affects only speed, not correctness. Thread-safe.
 */
final class FunctionRoutes {

    private static final int MEETING_SLOT = 0;
    private static final long CONTENTION_NANOS = 1_000_000_000L;

    private final Router router;
    private final Map<String, Long> contendedUntilNanos = new ConcurrentHashMap<>();

    FunctionRoutes(Router router) {
        this.router = router;
    }

    /** Returns the slot whose leader should run the call. */
    int slotFor(FunctionRequest request) {
        int first = KeySlot.of(request.keys().get(0));
        Long untilNanos = request.transactional() ? contendedUntilNanos.get(request.name()) : null;
        boolean meets = untilNanos != null
                && untilNanos - router.scheduler().nanoTime() > 0
                && request.keys().stream().anyMatch(key -> KeySlot.of(key) != first)
                && leaderOf(MEETING_SLOT) != null;
        return meets ? MEETING_SLOT : first;
    }

    /** Counts a failed call toward the node's health. */
    void noteFailure(ElastickvException failure, long startNanos) {
        router.outcomes().failures.add(failure, startNanos, router.scheduler().nanoTime());
    }

    void noteContention(String function) {
        contendedUntilNanos.put(function, router.scheduler().nanoTime() + CONTENTION_NANOS);
    }

    /** Returns the leader of a slot's shard, or null if the leader is not known. */
    @Nullable
    String leaderOf(int slot) {
        RouteTable table = router.table();
        return table == null ? null : table.ofSlot(slot).leader();
    }
}
