package io.elastickv.embedded.internal.placement.catalog;

/**
 * Records that a new data directory has replaced a node's lost directory.
 *
 * @param node the node's name
 * @param since orders the directories of a node; the directory with the highest value is the current one. The value is
 *     approximately the time at which the replacement was recognized, in milliseconds since 1970, and is always higher
 *     than the value of the preceding directory. Using the time ensures that a new directory also supersedes a lost
 *     directory that only some members knew about.
 * @param nodeId the identity of the new directory
 */
public record DirectoryReplacement(String node, long since, String nodeId) {}
