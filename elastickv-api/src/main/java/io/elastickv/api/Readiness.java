package io.elastickv.api;

import java.util.List;

/**
 * Whether a deployment may go on after it started a node, and whether it may stop one: asked of the leaders of all
 * shards, see {@link ClusterView#readiness}. Every sentence names what it is about.
 *
 * @param node the node it was asked for
 * @param missing what the node does not have yet of what it is to have. Empty if nothing is missing
 * @param needed which shards could not go on if the node stopped now, or if it came back with an empty directory. Empty
 *     if none
 */
public record Readiness(String node, List<String> missing, List<String> needed) {

    /** Copies the lists. */
    public Readiness {
        missing = List.copyOf(missing);
        needed = List.copyOf(needed);
    }

    /**
     * Whether the node has all that was written to the shards of which it is to have a replica: it could be the last
     * one standing of those that were there before. That says nothing of the other nodes, so it is what a readiness
     * probe should ask. A node that asks for itself stays as ready as it was while a shard has no leader.
     */
    public boolean isReady() {
        return missing.isEmpty();
    }

    /**
     * Whether the node may stop now: all shards go on without it, and nothing is lost even if it comes back with an
     * empty directory. Never so for a node without which there is no majority, as in clusters of one or two.
     */
    public boolean mayStop() {
        return needed.isEmpty();
    }
}
