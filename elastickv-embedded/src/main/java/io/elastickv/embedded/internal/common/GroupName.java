package io.elastickv.embedded.internal.common;

/** Names Raft groups in messages. Users know a group either as a shard, whose ID is the group ID, or as the catalog. */
public final class GroupName {

    /**
     * The group ID of the catalog, which stores the placement of all other groups. This ID is higher than every shard
     * ID.
     */
    public static final int CATALOG = 1 << 30;

    private GroupName() {}

    /**
     * Returns a group's name for use in messages. The catalog's numeric ID is never shown, because readers would
     * mistake it for a shard ID.
     */
    public static String of(int group) {
        return group == CATALOG ? "the catalog" : "shard " + group;
    }
}
