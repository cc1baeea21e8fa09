package io.elastickv.embedded.internal.raft;

/**
 * Builds and parses the IDs that identify replicas within a group. An ID has the form {@code node@key}. The key is a
 * text that no other current or former replica of the group has. If a replica is wiped, or is removed and re-created on
 * the same node, it gets a new key. It is then a different member and does not inherit the earlier replica's votes and
 * acknowledgements. The key may be omitted in a group whose members never change.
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
