package io.elastickv.embedded.internal.placement.driver;

import org.jspecify.annotations.Nullable;

/**
 * What is seen of a node that stores data.
 *
 * @param up whether it is heard
 * @param sinceMillis since when it is, or is not, in milliseconds since 1970
 * @param zone the zone that it says it is in
 * @param freeBytes how much more it can store, {@link Long#MAX_VALUE} if unknown
 * @param moved where it is now; null unless it is heard, and has moved
 */
public record ObservedNode(
        boolean up,
        long sinceMillis,
        String zone,
        long freeBytes,
        @Nullable Address moved) {

    /** Where other nodes reach a node. */
    public record Address(String host, int port) {}
}
