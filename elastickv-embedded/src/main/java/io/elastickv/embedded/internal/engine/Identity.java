package io.elastickv.embedded.internal.engine;

/**
 * Identifies a node across restarts, unlike its network address.
 *
 * @param name the raft ID
 * @param storageId the random ID of the node's data directory, which is never {@link Members#VACANT}
 */
public record Identity(String name, long storageId) {}
