package io.elastickv.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A shard that can elect no leader any more, because a majority of its replicas is lost, and what is left of it; see
 * {@link ClusterView#lostMajorities}.
 *
 * @param shard what it is called: {@code shard 3}, or {@code the catalog}, which knows where everything is
 * @param lostNodes the nodes that have lost their replicas of it, or the end of them with the memory of their machines
 * @param survivor the node with the most complete replica that is left, from which it could go on; empty if none is
 *     left
 * @param lastEntry the last entry in that replica's log
 * @param completeUntil what was acknowledged before is there, by the clock of who led the shard then; what came later
 *     may be lost
 */
public record LostMajority(
        String shard, List<String> lostNodes, Optional<String> survivor, long lastEntry, Instant completeUntil) {

    /** Copies the list. */
    public LostMajority {
        lostNodes = List.copyOf(lostNodes);
    }

    /** What going on costs, in a sentence. */
    public String loss() {
        return survivor.isEmpty()
                ? shard + ": nothing is left of it, its replicas on " + lostNodes
                        + " were all there were. Restore a backup"
                : shard + ": goes on from entry " + lastEntry + " of node " + survivor.get()
                        + ". Everything acknowledged before " + completeUntil + " is there; what nodes " + lostNodes
                        + " acknowledged later may be lost, and nobody can tell what that was";
    }
}
