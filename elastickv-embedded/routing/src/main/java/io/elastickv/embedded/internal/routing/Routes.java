package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.routing.RouterProtocol.Owner;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The routing information about other shards that a {@link ShardClient} needs. Implementations are thread-safe and
 * never block.
 */
public interface Routes {

    /** Returns the current route table, or null if the cluster has not formed yet. */
    @Nullable
    RouteTable table();

    /** Records which shards own which slots, and the leaders of those shards, as reported by another node. */
    void learn(List<Owner> owners);

    /**
     * Reports that the route table is stale, because a shard has responded that it does not own a slot that the table
     * assigns to that shard.
     *
     * @param slot the slot, or -1 if the request was a query for several slots
     */
    void isStale(int slot);

    /** Returns the receiver of the operations that were slow. */
    SlowCalls slowCalls();

    /** Returns the reason why this node cannot serve at present, for the message of a timeout. */
    default Optional<String> obstacle() {
        return Optional.empty();
    }
}
