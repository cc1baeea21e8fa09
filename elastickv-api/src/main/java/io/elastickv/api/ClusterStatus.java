package io.elastickv.api;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An immutable description of the cluster as one node saw it, returned by {@link ClusterView#status}.
 *
 * <p>{@code ClusterStatus} and its nested types are interfaces rather than records, so that later releases can add
 * information. A record could not grow in this way, because a new component would break programs that construct or
 * deconstruct the record.
 */
public interface ClusterStatus {

    /**
     * Returns the ID of the cluster.
     *
     * @return the ID, as described in {@link ClusterView#clusterId}
     */
    String clusterId();

    /**
     * Returns all members and all connected storage-less nodes.
     *
     * @return the nodes, ordered by name
     */
    List<Node> nodes();

    /**
     * Returns all shards.
     *
     * @return the shards, ordered by first slot
     */
    List<Shard> shards();

    /**
     * Returns the number of replicas that each shard should have.
     *
     * @return the replication factor, as described in {@link ClusterView#replicationFactor}
     */
    int replicationFactor();

    /**
     * Returns which changes to the placement the cluster makes automatically.
     *
     * @return the automation level
     */
    Automation automation();

    /**
     * Returns the machine that runs each node. Nodes of release 0.4.0 or earlier are missing, and unreachable nodes may
     * be missing.
     *
     * @return the names of the machines, by the name of the node
     */
    default Map<String, String> machines() {
        return Map.of();
    }

    /**
     * Returns why the loss of one machine would not be safe now. A loss is safe if the cluster keeps every acknowledged
     * write and continues without an operator. The recovery may have to wait for the meeting place, which must survive,
     * and for new instances. Nodes that the local node does not reach count as already lost.
     *
     * @return the reason and the remedy in words that may change, or an empty optional if any one machine may be lost
     */
    default Optional<String> machineLossRisk() {
        return Optional.of("This implementation does not assess the loss of a machine.");
    }

    /**
     * Returns why the loss of one zone would not be {@linkplain #machineLossRisk safe} now. A cluster without
     * configured zones always has this risk.
     *
     * @return the reason and the remedy in words that may change, or an empty optional if any one zone may be lost
     */
    default Optional<String> zoneLossRisk() {
        return Optional.of("This implementation does not assess the loss of a zone.");
    }

    /**
     * Returns whether writes are currently acknowledged only after the meeting place has stored them.
     *
     * @return {@code true} if the writes to at least one shard, or to the cluster's metadata, wait
     */
    default boolean writesWait() {
        return false;
    }

    /**
     * Returns the local node's verdict on the cluster. The status page, the command-line tool and the meters show this
     * verdict.
     *
     * @return the verdict, which follows from the states of the {@link #shards} and from the {@link #problems}
     */
    default Health health() {
        if (shards().stream().noneMatch(shard -> shard.state() == ShardInfo.State.SERVING)) {
            return Health.UNAVAILABLE;
        }
        boolean allServe = shards().stream().allMatch(shard -> shard.state() == ShardInfo.State.SERVING);
        return allServe && problems().isEmpty() ? Health.HEALTHY : Health.DEGRADED;
    }

    /**
     * Returns the reasons why the cluster is not {@linkplain #health healthy}.
     *
     * @return the reasons and remedies in words that may change, without keys or values
     */
    default List<String> problems() {
        return List.of();
    }

    /**
     * Returns the outage that makes the local node fail its {@linkplain Readiness#isReady readiness check} although the
     * node knows a leader for every shard. A node reports such an outage while its own disk hangs. A disposable node
     * also reports one while no shard serves.
     *
     * @return the reason in words that may change, or an empty optional if there is no such outage
     */
    default Optional<String> outage() {
        return Optional.empty();
    }

    /**
     * Describes the cluster's meeting place, without credentials.
     *
     * @return a description in words that may change, or an empty optional if no meeting place is known
     */
    default Optional<String> meetingPlace() {
        return Optional.empty();
    }

    /** A node's verdict on its cluster. */
    enum Health {
        /** All shards serve, and no problem is known. */
        HEALTHY,
        /** At least one shard serves, but some calls fail, or a node or the meeting place needs attention. */
        DEGRADED,
        /** No shard is {@linkplain ShardInfo.State#SERVING serving}. */
        UNAVAILABLE
    }

    /** Describes a node of the cluster. */
    interface Node {
        /**
         * Returns the name of the node.
         *
         * @return the name, which is unique in the cluster
         */
        String name();

        /**
         * Returns the address at which other nodes reach the node.
         *
         * @return the address as {@code host:port}
         */
        String address();

        /**
         * Returns whether the node is a member of the cluster. Only nodes that store data count as members.
         *
         * @return {@code true} for a member, or {@code false} for a storage-less node
         */
        boolean member();

        /**
         * Returns whether the node is connected to the local node.
         *
         * @return the connection state
         */
        NodeInfo.State state();

        /**
         * Returns whether the node is joining, active, draining or storage-less.
         *
         * @return the lifecycle stage
         */
        NodeInfo.Lifecycle lifecycle();

        /**
         * Returns the node's zone, which is a group of nodes that can fail together, such as a rack.
         *
         * @return the name of the zone, or an empty string if the node has no zone
         */
        String zone();

        /**
         * Returns the attributes that the node has published with {@link ClusterView#setAttribute}.
         *
         * @return the attribute values by name
         */
        Map<String, String> attributes();
    }

    /** Describes a shard, which is a Raft group that stores the keys of some slots. */
    interface Shard {
        /**
         * Returns the ID of the shard.
         *
         * @return the ID
         */
        int id();

        /**
         * Returns the slots that the shard owns.
         *
         * @return the slot ranges in ascending order
         */
        List<SlotRange> slots();

        /**
         * Returns the shard's epoch, a number that increases whenever the shard's slots or replicas change.
         *
         * @return the epoch
         */
        long epoch();

        /**
         * Returns the nodes that have a voting replica of the shard.
         *
         * @return the names of the nodes
         */
        List<String> replicas();

        /**
         * Returns the node that leads the shard, as far as the local node knows.
         *
         * @return the name of the node, or an empty optional if no leader is known
         */
        Optional<String> leader();

        /**
         * Returns the Raft term in which the leader was last seen.
         *
         * @return the term
         */
        long term();

        /**
         * Returns whether the shard is serving requests.
         *
         * @return the state of the shard
         */
        ShardInfo.State state();
    }
}
