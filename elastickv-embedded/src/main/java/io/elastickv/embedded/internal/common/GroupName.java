package io.elastickv.embedded.internal.common;

/** What people call a group: they know shards, which have their group's number, and the catalog. */
public final class GroupName {

    /** The number of the group that agrees on the placement of all others, above those of all shards. */
    public static final int CATALOG = 1 << 30;

    private GroupName() {}

    /** For messages: never the catalog's number, which nobody knows who looks for a shard. */
    public static String of(int group) {
        return group == CATALOG ? "the catalog" : "shard " + group;
    }
}
