package io.elastickv.embedded.internal.shared;

import java.util.List;
import java.util.Optional;

/** A query of a secondary index, for an adapter that has a cheaper fallback than a scan of the map. */
public interface IndexLookup<K> {

    /** Returns all matching keys, or an empty optional if a shard has no usable index at present. */
    Optional<List<K>> keysIfIndexed();
}
