package io.elastickv.embedded.internal.shared;

import java.util.Optional;

/** A near cache that can be asked without causing a request to the cluster. */
public interface NearHits<K, V> {

    /** Returns the value that the near cache holds for a key, or an empty optional if a read would need the cluster. */
    Optional<V> peek(K key);
}
