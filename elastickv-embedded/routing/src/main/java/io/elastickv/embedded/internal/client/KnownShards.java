package io.elastickv.embedded.internal.client;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Looks up the owners of slots without sending a request. The answers may be stale. Thread-safe. */
public final class KnownShards {
    private final Router router;

    KnownShards(Router router) {
        this.router = router;
    }

    /**
     * Splits an inclusive slot range at the known shard boundaries, so that the caller can query the shards in
     * parallel. The resulting ranges are in slot order.
     */
    public List<SlotRange> byOwner(int first, int last) {
        RouteTable table = router.table();
        if (first > last) {
            return List.of();
        }
        return table == null
                ? List.of(new SlotRange(first, last))
                : table.runs().stream()
                        .filter(run -> run.last() >= first && run.first() <= last)
                        .map(run -> new SlotRange(Math.max(first, run.first()), Math.min(last, run.last())))
                        .toList();
    }

    /** Returns whether the node is in a cluster and knows a leader for each shard that owns some of these slots. */
    public boolean knowsLeadersOf(SlotRange slots) {
        RouteTable table = router.table();
        return table != null
                && table.runs().stream()
                        .filter(run -> run.last() >= slots.first() && run.first() <= slots.last())
                        .allMatch(run -> run.owner().leader() != null);
    }

    /** Returns the full nodes among the nodes that store a slot. */
    public List<String> fullReplicasOf(int slot) {
        RouteTable table = router.table();
        return table == null ? List.of() : router.fullNodes().among(table.ofSlot(slot));
    }

    /** Returns the local replica of the shard that owns a slot, or null if this node has none. */
    public @Nullable ShardStateMachine localReplica(int slot) {
        ShardEndpoint local = localEndpoint(slot);
        return local == null ? null : local.stateMachine();
    }

    /**
     * Returns the milliseconds by which the clock of a slot's shard is ahead of this node's wall clock, for example
     * because an earlier leader's clock was wrong. Returns 0 if this node has no replica of the shard.
     */
    public long clockAheadMillis(int slot) {
        ShardEndpoint local = localEndpoint(slot);
        return local == null ? 0 : local.group().clockAheadMillis();
    }

    @Nullable
    ShardEndpoint localEndpoint(int slot) {
        RouteTable table = router.table();
        return table == null ? null : router.endpoint(table.ofSlot(slot).id());
    }
}
