package io.elastickv.embedded.internal.placement.catalog;

/**
 * Records that a new data directory has replaced a node's lost directory.
 *
 * @param node the node's name
 * @param since the approximate time at which a cluster member accepted the new directory, in milliseconds since 1970.
 *     Each new directory of a node gets a higher value, so the highest value marks the current directory. A counter
 *     would not work here: a member that had missed an earlier replacement could assign the same number again.
 * @param nodeId the identity of the new directory
 */
public record DirectoryReplacement(String node, long since, String nodeId) {}
