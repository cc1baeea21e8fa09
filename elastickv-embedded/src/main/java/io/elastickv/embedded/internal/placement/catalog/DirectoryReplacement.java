package io.elastickv.embedded.internal.placement.catalog;

/**
 * Records that a new data directory has replaced a node's lost directory.
 *
 * @param node the node's name
 * @param since a number that orders a node's data directories; the directory with the highest number is the current
 *     directory. The number is approximately the time at which the replacement was recognized, in milliseconds since
 *     1970. It is always higher than the number of the preceding directory. A counter would not work, because a member
 *     that missed an earlier replacement would reuse that replacement's number.
 * @param nodeId the identity of the new directory
 */
public record DirectoryReplacement(String node, long since, String nodeId) {}
