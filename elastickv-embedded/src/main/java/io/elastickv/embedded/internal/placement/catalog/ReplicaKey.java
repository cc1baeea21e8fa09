package io.elastickv.embedded.internal.placement.catalog;

import java.util.regex.Pattern;

/**
 * Distinguishes a replica from every other replica of the same shard that its node has or once had.
 *
 * <p>The {@link #text() text form} of a replica key is part of the replica's
 * {@link io.elastickv.embedded.internal.raft.MemberId}. For a replica that was created when the cluster was formed, the
 * text is the value of {@code directory}. For a replica that was added later, the text is the value of
 * {@code directory}, a dot and the value of {@code version}.
 *
 * <p>The {@code version} of a replica key shows when the replica can never be a member again. Raft configurations are
 * numbered in increasing order, and a leader adds a replica only while the current configuration's number is lower than
 * the replica's {@code version}. Suppose that a committed configuration has a number of at least {@code version} and
 * does not contain the replica. No leader can add the replica after that, so the replica is permanently removed.
 *
 * @param directory the first eight digits of the identity of the data directory that holds the replica
 * @param version the version of the configuration for which the replica was created, or 0 for an initial replica
 */
public record ReplicaKey(String directory, long version) {

    private static final int DIGITS = 8;
    private static final Pattern TEXT = Pattern.compile("[0-9A-Za-z]{1,8}(\\.[0-9]{1,18})?");

    /** Returns the key of an initial replica in the data directory {@code nodeId}. */
    public static ReplicaKey initial(String nodeId) {
        return new ReplicaKey(directoryOf(nodeId), 0);
    }

    /**
     * Returns the key of a replica in the data directory {@code nodeId} that is added by the configuration with the
     * given version.
     */
    public static ReplicaKey added(String nodeId, long version) {
        if (version < 1) {
            throw new IllegalArgumentException(
                    "the configuration version of an added replica must be at least 1, but is " + version);
        }
        return new ReplicaKey(directoryOf(nodeId), version);
    }

    /**
     * Returns the first eight digits of {@code nodeId}, which is the identity of a data directory. A replica key
     * contains only these digits.
     */
    public static String directoryOf(String nodeId) {
        return nodeId.length() <= DIGITS ? nodeId : nodeId.substring(0, DIGITS);
    }

    /**
     * Parses the output of {@link #text()}.
     *
     * @throws IllegalArgumentException if the text is not a valid replica key
     */
    public static ReplicaKey parse(String text) {
        if (!TEXT.matcher(text).matches()) {
            throw new IllegalArgumentException("'" + text + "' is not the key of a replica");
        }
        int dot = text.indexOf('.');
        return dot < 0
                ? new ReplicaKey(text, 0)
                : new ReplicaKey(text.substring(0, dot), Long.parseLong(text.substring(dot + 1)));
    }

    /** Returns whether the replica was created when the cluster was formed. */
    public boolean isInitial() {
        return version == 0;
    }

    /** Returns whether the replica is in the data directory {@code nodeId}. */
    public boolean isIn(String nodeId) {
        return directory.equals(directoryOf(nodeId));
    }

    /** Returns the text form of this key. */
    public String text() {
        return version == 0 ? directory : directory + "." + version;
    }
}
