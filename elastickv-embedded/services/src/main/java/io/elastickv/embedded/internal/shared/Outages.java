package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.util.function.Predicate;

/**
 * Tells caches and sessions which shards are known to be unavailable (ADR 0108). No method blocks or sends a request.
 * Implementations are thread-safe.
 */
public interface Outages {

    /** The service of a node that Elastickv did not create, which knows of no outage. */
    Outages UNAVAILABLE = new Outages() {};

    /** The admin of a node offers the service, so that an application's own proxy for the node does not hide it. */
    interface Provider {
        Outages outages();
    }

    /** Returns the service of a node, which may be a {@link Wrapper}. */
    static Outages of(ElastickvNode node) {
        return Wrapper.adminOf(node) instanceof Provider provider ? provider.outages() : UNAVAILABLE;
    }

    /** Returns whether the shard of a store key is known not to serve writes, or reads. */
    default boolean stops(Bytes key, boolean write) {
        return false;
    }

    /**
     * Throws if {@link #stops} holds. This is much cheaper than letting a call to a {@link FailFast} view fail.
     *
     * @throws io.elastickv.api.UnavailableException if the shard is known to be unavailable
     */
    default void check(Bytes key, boolean write) {}

    /**
     * Starts to track the failed changes of a cache.
     *
     * @param map the name of the map that holds the entries
     * @param markers the name of the map that holds the markers of {@link PendingLoads}
     * @param isState tests whether a stored value is state, which the application cannot obtain again. Must not block.
     */
    default StaleEntries staleEntries(String map, String markers, Predicate<Bytes> isState) {
        return new StaleEntries() {};
    }
}
