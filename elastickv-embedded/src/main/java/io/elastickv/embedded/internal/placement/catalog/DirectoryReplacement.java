package io.elastickv.embedded.internal.placement.catalog;

/**
 * Records that a new data directory has replaced a node's lost directory.
 *
 * @param node the node's name
 * @param since the approximate time at which the replacement was recognized, in milliseconds since 1970. Each new
 *     directory of a node gets a higher value than the previous directory, so the highest value marks the current
 *     directory. The value is a time because a counter could be assigned twice, by a member that has missed an earlier
 *     replacement.
 * @param nodeId the identity of the new directory
 */
public record DirectoryReplacement(String node, long since, String nodeId) {}
