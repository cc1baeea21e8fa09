package io.elastickv.jcache.internal.hibernate;

import io.elastickv.api.KeyValueStore;
import java.util.function.UnaryOperator;

/** Cached data that has a {@link Guard}: one entry, a whole region, or the queries of a table. */
interface Guarded {
    /**
     * Changes the guard, and invalidates the cached data.
     *
     * @param store the node's store, with the timeout to use
     * @throws ElastickvException if the data may still be cached
     */
    void invalidate(KeyValueStore store, UnaryOperator<Guard> change);

    /** Returns the data to invalidate instead if there are too many entries to track. */
    default Guarded whole() {
        return this;
    }
}
