package io.elastickv.api;

import java.util.Map;
import java.util.Optional;

/**
 * Keys whose changes the cluster records, as listed by {@link ClusterAdmin#watches}.
 *
 * @param map the name of the map to which the keys belong, or empty for keys of the plain store
 * @param key the watched key or prefix; within a map, the encoded key, which is empty if the whole map is watched
 * @param prefix whether {@code key} is a prefix rather than a complete key
 * @param previousValues whether the events include the value before each change
 * @param historyBytes the size of the retained changes, counted for one replica
 * @param subscribers the number of subscribers on each reachable node that has any, by node name
 */
public record WatchInfo(
        Optional<String> map,
        Bytes key,
        boolean prefix,
        boolean previousValues,
        long historyBytes,
        Map<String, Integer> subscribers) {}
