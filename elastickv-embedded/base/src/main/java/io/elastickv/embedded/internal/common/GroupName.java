package io.elastickv.embedded.internal.common;

/**
 * Names Raft groups in messages. A group is either a shard or the catalog, which stores the cluster's metadata. A
 * shard's ID is the same as its group ID.
 */
public final class GroupName {

    /**
     * The Raft group ID of the catalog. The catalog is the group that stores the cluster's metadata, including where
     * all other groups are placed. This ID is higher than every shard ID.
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
