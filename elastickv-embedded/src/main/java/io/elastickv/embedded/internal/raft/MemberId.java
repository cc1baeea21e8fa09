package io.elastickv.embedded.internal.raft;

/**
 * Builds and parses the IDs that identify replicas within a Raft group. An ID has the form {@code node@key}. The key is
 * a string that is unique among all current and former replicas of the group. A group whose members never change may
 * omit the key.
 *
 * <p>A replica gets a new key when its data is wiped, and when it is removed and re-created on the same node. With the
 * new key, the replica is a different member of the group. The new member does not inherit the earlier replica's votes
 * and acknowledgements.
 */
public final class MemberId {

    private static final char SEPARATOR = '@';

    private MemberId() {}

    /** Returns the ID of the member with {@code key} on {@code node}. A node name never contains {@code @}. */
    public static String of(String node, String key) {
        return node + SEPARATOR + key;
    }

    /** Returns the node name in a member ID. */
    public static String node(String member) {
        int at = member.indexOf(SEPARATOR);
        return at < 0 ? member : member.substring(0, at);
    }

    /** Returns the key in a member ID, or an empty string if the ID has no key. */
    public static String key(String member) {
        int at = member.indexOf(SEPARATOR);
        return at < 0 ? "" : member.substring(at + 1);
    }
}
