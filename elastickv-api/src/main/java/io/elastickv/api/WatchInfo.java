package io.elastickv.api;

import java.util.Map;
import java.util.Optional;

/**
 * Keys whose changes the cluster records, as listed by {@link ClusterAdmin#watches}.
 *
 * @param map the name of the map to which the keys belong, or empty for keys of the plain store
 * @param key the watched key or key prefix. For a watch on a map, these are the bytes from the map's key codec. If the
 *     whole map is watched, the value is empty.
 * @param prefix whether {@code key} is a prefix rather than a complete key
 * @param previousValues whether the events include the value before each change
 * @param historyBytes the size of the retained changes, counted for one replica
 * @param subscribers the number of subscribers on each node, by node name; unreachable nodes and nodes without
 *     subscribers are omitted
 */
public record WatchInfo(
        Optional<String> map,
        Bytes key,
        boolean prefix,
        boolean previousValues,
        long historyBytes,
        Map<String, Integer> subscribers) {}
