package io.elastickv.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The cluster as one node sees it. Methods that do not say otherwise answer from local knowledge, at once, and may be a
 * moment behind. Thread-safe.
 */
public interface ClusterView {

    /** The identity of the cluster, given at its formation: 32 hexadecimal digits; empty until then. */
    String clusterId();

    /** The name of the node that answers. */
    String localNode();

    /** What this node knows of the cluster now, in types that later versions can add to. */
    default ClusterStatus status() {
        record Known(
                String clusterId,
                List<ClusterStatus.Node> nodes,
                List<ClusterStatus.Shard> shards,
                int replicationFactor,
                Automation automation)
                implements ClusterStatus {}
        return new Known(clusterId(), List.copyOf(nodes()), List.copyOf(shards()), replicationFactor(), automation());
    }

    /** All members and the storage-less nodes connected now, ordered by name. */
    List<NodeInfo> nodes();

    /** All shards, ordered by their first slot; empty until the cluster has formed. */
    List<ShardInfo> shards();

    /**
     * The shard that owns {@code slot}.
     *
     * @throws UnavailableException if the cluster has not formed yet
     */
    ShardInfo shardOfSlot(int slot);

    /** Where {@code key} lives: slot, shard, leader, epoch. */
    default KeyLocation explain(Bytes key) {
        int slot = KeySlot.of(key);
        ShardInfo shard = shardOfSlot(slot);
        return new KeyLocation(slot, shard.id(), shard.leader(), shard.epoch());
    }

    /**
     * How far each replica of a shard is, asked of the shard's leader; blocks for at most {@code timeout}.
     *
     * @throws UnavailableException if the leader does not answer in time
     */
    default List<ReplicaInfo> replicas(int shardId, Duration timeout) {
        return replication(shardId, timeout);
    }

    /**
     * Whether {@code node} has all that it is to have, and whether it may stop now, each with what speaks against it.
     * Asked of the leaders of all shards; blocks for at most {@code timeout}, and seldom for longer than a heartbeat.
     * What cannot be found out in that time speaks against both.
     *
     * <p>To restart nodes one by one, stop a node when {@link Readiness#mayStop}, and go on to the next one when it is
     * back and {@link Readiness#isReady}: nothing is lost then, even if each comes back with an empty directory.
     *
     * @throws InvalidRequestException if {@code node} is not known
     */
    default Readiness readiness(String node, Duration timeout) {
        throw new UnsupportedOperationException("readiness");
    }

    /**
     * The shards that can elect no leader any more, because a majority of their replicas is lost, and what is left of
     * each. Changes nothing: it is the dry run of {@link ClusterAdmin#goOnWithout}. Blocks for at most {@code timeout}.
     *
     * @param lostNodes the nodes whose data will never come back. Those that have come back with empty directories need
     *     not be named
     * @throws InvalidRequestException if one of them is no member, or is connected with its data
     * @throws UnavailableException if a member that is not named does not answer in time: it may have what seems to be
     *     lost
     */
    default List<LostMajority> lostMajorities(Set<String> lostNodes, Duration timeout) {
        throw new UnsupportedOperationException("lostMajorities");
    }

    /**
     * What nodes and shards have to do, asked of the leader of the catalog, to which all nodes report each second;
     * blocks for at most {@code timeout}.
     *
     * @throws UnavailableException if it does not answer in time
     */
    ClusterLoads loads(Duration timeout);

    /**
     * The operations per second of each slot, reads and writes, as means over about three seconds; asked like
     * {@link #loads}.
     *
     * @return one figure per slot, {@link KeySlot#COUNT} in all; the array is the caller's
     * @throws UnavailableException if there is no answer in time
     */
    double[] slotLoads(Duration timeout);

    /**
     * The operations that are running and the newest ones that have ended, up to 200; in the order of their numbers.
     */
    List<OperationInfo> operations();

    /**
     * What would be done to the placement now, and why; changes nothing. Asked of the leader of the catalog; blocks for
     * at most {@code timeout}.
     *
     * @throws UnavailableException if it does not answer in time
     */
    PlanInfo plan(Duration timeout);

    /** How much is done to the placement without being asked. */
    Automation automation();

    /**
     * How many replicas each shard should have; it has fewer while there are fewer nodes. 0 until the cluster has
     * formed.
     */
    int replicationFactor();

    /**
     * Attaches a named text to this node that all nodes see in {@link NodeInfo#attributes()} within about a second,
     * such as the address of an adapter. It is gone with the process. Name and value have at most 256 characters.
     */
    void setAttribute(String name, String value);

    /** The attribute of a node, if the node is connected and has it. */
    default Optional<String> attribute(String node, String name) {
        for (NodeInfo info : nodes()) {
            if (info.name().equals(node)) {
                return Optional.ofNullable(info.attributes().get(name));
            }
        }
        return Optional.empty();
    }

    /**
     * Tells {@code listener} what happens from now on, until the result is closed. If the node has failed already, it
     * is told so.
     *
     * @throws UnsupportedOperationException by a view that was written before there was this method
     */
    default ClusterListener.Registration subscribe(ClusterListener listener) {
        throw new UnsupportedOperationException("subscribe");
    }

    /** @deprecated use {@link ClusterAdmin#transferLeadership} */
    @Deprecated
    void transferLeadership(int shardId, String node, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#addReplica} */
    @Deprecated
    void addReplica(int shardId, String node, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#removeReplica} */
    @Deprecated
    void removeReplica(int shardId, String node, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#setAutomation} */
    @Deprecated
    void setAutomation(Automation automation, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#setReplicationFactor} */
    @Deprecated
    void setReplicationFactor(int replicas, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#drainNode} */
    @Deprecated
    void drainNode(String node, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#cancelDrain} */
    @Deprecated
    void cancelDrain(String node, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#splitShard} */
    @Deprecated
    int splitShard(int shardId, int firstSlot, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#mergeShards} */
    @Deprecated
    void mergeShards(int leftShardId, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#moveReplica} */
    @Deprecated
    void moveReplica(int shardId, String from, String to, Duration timeout);

    /** @deprecated use {@link ClusterAdmin#goOnWithout} */
    @Deprecated
    default List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        throw new UnsupportedOperationException("goOnWithout");
    }

    /** @deprecated use {@link #replicas} */
    @Deprecated
    List<ReplicaInfo> replication(int shardId, Duration timeout);

    /** @deprecated use {@link #subscribe} */
    @Deprecated
    void addListener(ClusterEvents listener);

    /** @deprecated use {@link #subscribe} */
    @Deprecated
    void removeListener(ClusterEvents listener);
}
