package io.elastickv.api.internal;

import java.util.List;
import java.util.Optional;

/** A query of a secondary index, for an adapter that has a cheaper fallback than a scan of the map. */
public interface IndexLookup<K> {

    /** Lets the node drop the index while the index is large or memory is short. */
    void markOptional();

    /** Returns all matching keys, or an empty optional if a shard has no usable index at present. */
    Optional<List<K>> keysIfIndexed();
}
