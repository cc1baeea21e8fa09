package io.elastickv.embedded.internal.node.base;

/** Where a node runs. An empty name is unknown, and counts as different from all other names. */
public record Location(String zone, String machine) {
    public static final Location UNKNOWN = new Location("", "");
}
