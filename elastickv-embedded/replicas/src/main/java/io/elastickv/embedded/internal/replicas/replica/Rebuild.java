package io.elastickv.embedded.internal.replicas.replica;

/**
 * The decision that a group without a majority starts again with one member (ADR 0096). That member's log continues
 * with a configuration that waits for the meeting place.
 *
 * @param version the version of the new configuration, and of the new member's key
 * @param term the lowest term that the new configuration's entry may have
 * @param host the ID of the data directory that gets the member, or empty while no node has that task
 * @param fromLog whether the state comes from the shipped log instead of the host's replica
 * @param lossy whether acknowledged writes may be missing, which has been accepted
 */
public record Rebuild(int group, long version, long term, String host, boolean fromLog, boolean lossy) {}
