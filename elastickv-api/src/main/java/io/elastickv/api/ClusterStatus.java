package io.elastickv.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a node knew of its cluster at one time. Immutable.
 *
 * <p>These are interfaces so that later versions can add to them: a record cannot get another component without
 * breaking the programs that construct or deconstruct it.
 */
public interface ClusterStatus {

    /** See {@link ClusterView#clusterId}. */
    String clusterId();

    /** All members and the storage-less nodes that are connected, ordered by name. */
    List<Node> nodes();

    /** All shards, ordered by their first slot. */
    List<Shard> shards();

    /** See {@link ClusterView#replicationFactor}. */
    int replicationFactor();

    /** See {@link ClusterView#automation}. */
    Automation automation();

    /** A node. */
    interface Node {
        /** Its name. */
        String name();

        /** {@code host:port} of its cluster port. */
        String address();

        /** Whether it stores data. */
        boolean member();

        /** Whether it is connected. */
        NodeInfo.State state();

        /** What is meant to become of it. */
        NodeInfo.Lifecycle lifecycle();

        /** What fails together with it; may be empty. */
        String zone();

        /** What it published with {@link ClusterView#setAttribute}. */
        Map<String, String> attributes();
    }

    /** A shard. */
    interface Shard {
        /** Its number. */
        int id();

        /** The slots that it owns, ordered. */
        List<SlotRange> slots();

        /** Grows with each change of its slots or its replicas. */
        long epoch();

        /** The nodes that have a replica with a vote. */
        List<String> replicas();

        /** The node that leads it, as far as known. */
        Optional<String> leader();

        /** The Raft term in which the leader was last seen. */
        long term();

        /** Whether it serves. */
        ShardInfo.State state();
    }
}
