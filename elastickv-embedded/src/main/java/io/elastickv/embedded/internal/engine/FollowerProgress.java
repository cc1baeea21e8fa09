package io.elastickv.embedded.internal.engine;

/**
 * The leader's record of another node's progress.
 *
 * @param name the node's raft ID
 * @param voter whether the node counts toward a majority
 * @param seated whether the node is a voter and has also stored the log entry that made it a voter
 * @param matchIndex the highest index up to which the node's log is known to equal the leader's log
 * @param active whether the node has responded within the election timeout
 * @param silentNanos the time since the node's last response
 * @param needsSnapshot whether the node needs entries that the leader has already removed from its log
 */
public record FollowerProgress(
        String name,
        boolean voter,
        boolean seated,
        long matchIndex,
        boolean active,
        long silentNanos,
        boolean needsSnapshot) {}
