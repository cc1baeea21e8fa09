package io.elastickv.embedded.internal.placement.catalog;

/**
 * Records that a new data directory has replaced a node's lost directory.
 *
 * @param node the node's name
 * @param since orders the directories of a node; the directory with the highest value is the current one. The value is
 *     approximately the time at which the replacement was recognized, in milliseconds since 1970, and is always higher
 *     than the value of the preceding directory. The value is a time and not a counter, because a member may have
 *     missed an earlier replacement. A time is still higher than the value of the missed replacement.
 * @param nodeId the identity of the new directory
 */
public record DirectoryReplacement(String node, long since, String nodeId) {}
