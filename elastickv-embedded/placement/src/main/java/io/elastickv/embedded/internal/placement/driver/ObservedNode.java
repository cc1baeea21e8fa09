package io.elastickv.embedded.internal.placement.driver;

import org.jspecify.annotations.Nullable;

/**
 * The observed state of a node that stores data.
 *
 * @param up whether the node is reachable
 * @param sinceMillis the time at which {@code up} last changed, in milliseconds since 1970
 * @param zone the zone that the node reports
 * @param freeBytes the number of additional bytes that the node can store, or {@link Long#MAX_VALUE} if unknown
 * @param moved the node's new address if the node is reachable and its address has changed, otherwise null
 */
public record ObservedNode(
        boolean up,
        long sinceMillis,
        String zone,
        long freeBytes,
        @Nullable Address moved) {

    /** The address at which other nodes connect to a node. */
    public record Address(String host, int port) {}
}
