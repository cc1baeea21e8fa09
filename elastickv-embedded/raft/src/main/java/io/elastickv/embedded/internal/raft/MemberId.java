package io.elastickv.embedded.internal.raft;

/**
 * Builds and parses the IDs that identify replicas within a Raft group. An ID has the form {@code node@key}. The key is
 * a string that is unique among all current and former replicas of the group. A group whose members never change may
 * omit the key.
 *
 * <p>A replica gets a new member ID ({@code node@key} with a new {@code key}) when its data is wiped. The same happens
 * when the replica is removed and re-created on the same node. The group treats the replica as a different member,
 * which does not inherit the earlier votes and acknowledgements.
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
