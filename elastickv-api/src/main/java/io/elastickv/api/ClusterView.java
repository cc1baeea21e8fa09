package io.elastickv.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Shows the cluster's nodes, shards and load from the perspective of one node. Obtain a view from
 * {@link ElastickvNode#cluster()}. Implementations are thread-safe.
 *
 * <pre>{@code
 * for (ClusterStatus.Shard shard : node.cluster().status().shards()) {
 *     System.out.println("shard " + shard.id() + " is led by " + shard.leader().orElse("no node"));
 * }
 * }</pre>
 *
 * <p>Methods with a timeout parameter query other nodes and block for at most that timeout. The other methods return
 * immediately with the local node's information, which may be slightly out of date.
 *
 * <p>Some methods refer to the <em>catalog</em>, which is the Raft group that stores the cluster's metadata. The
 * <em>placement</em> is the assignment of slots to shards, and of replicas and leaders to nodes.
 */
public interface ClusterView {

    /**
     * Returns the ID that the cluster received when it formed.
     *
     * @return 32 hexadecimal digits, or an empty string if the cluster has not formed yet
     */
    String clusterId();

    /**
     * Returns the name of the local node.
     *
     * @return the name of the node that this view belongs to
     */
    String localNode();

    /**
     * Returns the address at which other nodes reach the local node. If the node was started with port 0, the address
     * contains the port that the node has taken.
     *
     * @return the address as {@code host:port}
     */
    default String localAddress() {
        return nodes().stream()
                .filter(node -> node.name().equals(localNode()))
                .findFirst()
                .orElseThrow()
                .address();
    }

    /**
     * Returns the host on which the local node listens. This is the host of {@link #localAddress}, unless the node has
     * a separate bind address, for example behind NAT.
     *
     * @return a host name or an IP address without brackets, which may be a wildcard such as {@code 0.0.0.0}
     */
    default String localBindHost() {
        String address = localAddress();
        return address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
    }

    /**
     * Returns the local node's current information about the cluster's nodes, shards and settings. Later releases may
     * add information to the returned types.
     *
     * @return the status of the cluster
     */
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

    /**
     * Returns all members and all currently connected storage-less nodes.
     *
     * @return the nodes, ordered by name
     */
    List<NodeInfo> nodes();

    /**
     * Returns all shards.
     *
     * @return the shards ordered by first slot, or an empty list if the cluster has not formed yet
     */
    List<ShardInfo> shards();

    /**
     * Returns the shard that owns a slot.
     *
     * @param slot the slot, from 0 to 16383
     * @return the shard
     * @throws InvalidRequestException if the slot is out of range
     * @throws UnavailableException if the cluster has not formed yet
     */
    ShardInfo shardOfSlot(int slot);

    /**
     * Returns the slot, shard and leader that are responsible for a key.
     *
     * @param key the key, which does not have to exist
     * @return the location of the key
     * @throws UnavailableException if the cluster has not formed yet
     */
    default KeyLocation explain(Bytes key) {
        int slot = KeySlot.of(key);
        ShardInfo shard = shardOfSlot(slot);
        return new KeyLocation(slot, shard.id(), shard.leader(), shard.epoch());
    }

    /**
     * Queries the leader of a shard for the replication progress of each replica.
     *
     * @param shardId the ID of the shard
     * @param timeout the maximum time to wait
     * @return the progress of each replica
     * @throws InvalidRequestException if the shard does not exist
     * @throws UnavailableException if the leader does not answer in time
     */
    default List<ReplicaInfo> replicas(int shardId, Duration timeout) {
        return replication(shardId, timeout);
    }

    /**
     * Checks whether a node has caught up with its shards and whether the node can be stopped safely. This method
     * queries the leaders of all shards, which rarely takes longer than one heartbeat interval.
     *
     * <p>If the state of any shard cannot be determined within the timeout, {@link Readiness#isReady} and
     * {@link Readiness#mayStop} are normally both false.
     *
     * <p>When a node checks its own readiness and a shard's leader does not respond, the node uses that shard's result
     * from the previous check. If the node had caught up with the shard then, {@code isReady} can still be true.
     *
     * <p>For a rolling restart, stop a node when {@link Readiness#mayStop} is true. Move on to the next node when the
     * restarted node's {@link Readiness#isReady} is true. This procedure loses no data, even if every node restarts
     * with an empty data directory.
     *
     * @param node the name of the node to check
     * @param timeout the maximum time to wait
     * @return the results of both checks, with the reasons for a negative result
     * @throws InvalidRequestException if the node is unknown
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default Readiness readiness(String node, Duration timeout) {
        throw new UnsupportedOperationException("readiness");
    }

    /**
     * Finds the shards that cannot elect a leader because a majority of their replicas is permanently lost. This method
     * changes nothing and is the dry run of {@link ClusterAdmin#goOnWithout}.
     *
     * @param lostNodes the names of the nodes whose data is permanently lost. You may omit a node that has already
     *     restarted with an empty data directory.
     * @param timeout the maximum time to wait
     * @return the affected shards, each with its most up-to-date surviving replica
     * @throws InvalidRequestException if {@code lostNodes} names all cluster members, or names a node that is not a
     *     member. Also thrown if a named node is not really lost: the node still has its data, and the local node or a
     *     surviving member is connected to it.
     * @throws UnavailableException if a member that is not in {@code lostNodes} is silent or still starting when the
     *     timeout expires. That member may still have the data, so this method cannot tell which shards have lost their
     *     majority.
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default List<LostMajority> lostMajorities(Set<String> lostNodes, Duration timeout) {
        throw new UnsupportedOperationException("lostMajorities");
    }

    /**
     * Returns the load of all nodes and shards. Every node reports its load once per second to the leader of the
     * catalog, the Raft group that stores the cluster's metadata. This method queries that leader.
     *
     * @param timeout the maximum time to wait
     * @return the load figures
     * @throws UnavailableException if the leader of the catalog does not answer in time
     */
    ClusterLoads loads(Duration timeout);

    /**
     * Returns the number of reads and writes per second for each slot, averaged over about three seconds. This method
     * queries the leader of the catalog, the Raft group that stores the cluster's metadata.
     *
     * @param timeout the maximum time to wait
     * @return an array of length {@link KeySlot#COUNT} that is indexed by slot and that the caller may modify
     * @throws UnavailableException if the leader of the catalog does not answer in time
     */
    double[] slotLoads(Duration timeout);

    /**
     * Returns the running placement operations, such as shard splits and replica moves. The list also contains up to
     * 200 of the operations that ended most recently.
     *
     * @return the operations, ordered by ID
     */
    List<OperationInfo> operations();

    /**
     * Returns the placement operations, such as shard splits and replica moves, that the cluster would start now. Each
     * operation comes with its reason. This method changes nothing. It only queries the leader of the catalog, the Raft
     * group that stores the cluster's metadata.
     *
     * @param timeout the maximum time to wait
     * @return the plan
     * @throws UnavailableException if the leader of the catalog does not answer in time
     */
    PlanInfo plan(Duration timeout);

    /**
     * Returns which changes to the placement the cluster makes automatically.
     *
     * @return the automation level
     */
    Automation automation();

    /**
     * Returns the number of replicas that each shard should have. If the cluster has too few data nodes for that many
     * replicas, the shards have fewer replicas.
     *
     * @return the replication factor, or 0 if the cluster has not formed yet
     */
    int replicationFactor();

    /**
     * Publishes an attribute of the local node, such as the address of a protocol adapter. The attribute appears in
     * {@link NodeInfo#attributes()} on all nodes within about a second, with a {@link ClusterEvent.AttributesChanged}
     * event, and in the {@linkplain Members list of members}. Attributes disappear when the node's process ends.
     *
     * @param name the name of the attribute, at most 256 characters
     * @param value the value of the attribute, at most 256 characters
     * @throws InvalidRequestException if the name is too long, the value is too long, or the node would have more than
     *     64 attributes
     */
    void setAttribute(String name, String value);

    /**
     * Returns an attribute that a node has published with {@link #setAttribute}.
     *
     * @param node the name of the node
     * @param name the name of the attribute
     * @return the value, or an empty optional if the node is not connected or does not have the attribute
     */
    default Optional<String> attribute(String node, String name) {
        for (NodeInfo info : nodes()) {
            if (info.name().equals(node)) {
                return Optional.ofNullable(info.attributes().get(name));
            }
        }
        return Optional.empty();
    }

    /**
     * Subscribes a listener to future cluster events. If the local node has already failed, the listener also receives
     * a {@link ClusterEvent.NodeFailed} event.
     *
     * @param listener the listener
     * @return the registration, which the caller closes to unsubscribe
     * @throws UnsupportedOperationException if the implementation does not override this default method
     */
    default ClusterListener.Registration subscribe(ClusterListener listener) {
        throw new UnsupportedOperationException("subscribe");
    }

    /**
     * Transfers the leadership of a shard to the replica on the given node.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node that should lead the shard
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the transfer did not complete in time; the previous leader continues to lead
     * @throws InvalidRequestException if the shard does not exist or has no voting replica on the node
     * @deprecated Use {@link ClusterAdmin#transferLeadership} instead.
     */
    @Deprecated
    void transferLeadership(int shardId, String node, Duration timeout);

    /**
     * Adds a replica of a shard on the given node.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node that should store the new replica
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException in any of these cases: (1) the shard does not exist; (2) the node is not a
     *     cluster member that stores data; (3) the node already has a replica of the shard.
     * @throws UnavailableException if the change did not complete in time; the message states what is missing
     * @deprecated Use {@link ClusterAdmin#addReplica} instead.
     */
    @Deprecated
    void addReplica(int shardId, String node, Duration timeout);

    /**
     * Removes a shard's replica from the given node.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node whose replica should be removed
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, the node has no replica of the shard, or that
     *     replica is the shard's only replica
     * @throws UnavailableException if the change did not complete in time, for example because a majority of the
     *     remaining replicas would not be reachable; the message states the reason
     * @deprecated Use {@link ClusterAdmin#removeReplica} instead.
     */
    @Deprecated
    void removeReplica(int shardId, String node, Duration timeout);

    /**
     * Sets which changes to the placement the cluster makes automatically.
     *
     * @param automation the new automation level
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the setting did not take effect in time; the setting may still take effect
     * @deprecated Use {@link ClusterAdmin#setAutomation} instead.
     */
    @Deprecated
    void setAutomation(Automation automation, Duration timeout);

    /**
     * Sets the number of replicas that each shard should have.
     *
     * @param replicas the number of replicas per shard, from 1 to 7
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if {@code replicas} is out of range
     * @throws UnavailableException if the setting did not take effect in time; the setting may still take effect
     * @deprecated Use {@link ClusterAdmin#setReplicationFactor} instead.
     */
    @Deprecated
    void setReplicationFactor(int replicas, Duration timeout);

    /**
     * Moves all leaderships and then all replicas off a node, and waits until the node has none left.
     *
     * @param node the name of the node to drain
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException in any of these cases: (1) the node is not a cluster member that stores data; (2)
     *     too few other nodes exist to take over the node's replicas; (3) the automation level is
     *     {@link Automation#OFF}.
     * @throws UnavailableException if the node was not drained in time; the message states what remains on the node
     * @deprecated Use {@link ClusterAdmin#drainNode} instead.
     */
    @Deprecated
    void drainNode(String node, Duration timeout);

    /**
     * Cancels the drain of a node, so that the node stays in the cluster.
     *
     * @param node the name of the node
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the node is not a member that stores data, for example because the drain has
     *     already completed
     * @throws UnavailableException if the cancellation did not take effect in time
     * @deprecated Use {@link ClusterAdmin#cancelDrain} instead.
     */
    @Deprecated
    void cancelDrain(String node, Duration timeout);

    /**
     * Splits a shard in two.
     *
     * @param shardId the ID of the shard to split
     * @param firstSlot the first slot of the new shard
     * @param timeout the maximum time to wait
     * @return the ID of the new shard
     * @throws InvalidRequestException if the shard does not exist, does not own {@code firstSlot}, or has
     *     {@code firstSlot} as its lowest slot
     * @throws UnavailableException if the split did not complete in time
     * @deprecated Use {@link ClusterAdmin#splitShard} instead.
     */
    @Deprecated
    int splitShard(int shardId, int firstSlot, Duration timeout);

    /**
     * Merges two shards that own adjacent slots: the given shard and the shard that directly follows it in slot order.
     *
     * @param leftShardId the ID of the shard with the lower slots
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, or no shard follows it
     * @throws UnavailableException if the merge did not complete in time
     * @deprecated Use {@link ClusterAdmin#mergeShards} instead.
     */
    @Deprecated
    void mergeShards(int leftShardId, Duration timeout);

    /**
     * Moves a shard's replica from one node to another.
     *
     * @param shardId the ID of the shard
     * @param from the name of the node that has the replica
     * @param to the name of the node that should receive the replica
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException in any of these cases: (1) the shard does not exist; (2) the node {@code from}
     *     has no replica of the shard; (3) the node {@code to} already has a replica of the shard; (4) the node
     *     {@code to} is not a cluster member that stores data.
     * @throws UnavailableException if the move did not complete in time; the message states what is missing
     * @deprecated Use {@link ClusterAdmin#moveReplica} instead.
     */
    @Deprecated
    void moveReplica(int shardId, String from, String to, Duration timeout);

    /**
     * Forces shards that have permanently lost a majority of their replicas to resume service.
     *
     * @param lostNodes the names of the nodes whose data is permanently lost. You may omit a node that has already
     *     restarted with an empty data directory.
     * @param timeout the maximum time to wait
     * @return the affected shards and the data that each may have lost
     * @throws InvalidRequestException if {@code lostNodes} names all cluster members, or names a node that is not a
     *     member. Also thrown if a named node is not really lost: the node still has its data, and the local node or a
     *     surviving member is connected to it.
     * @throws UnavailableException if the timeout expired first. Every member that is not in {@code lostNodes} must
     *     finish starting and answer within the timeout. The shards must also elect their leaders within the timeout.
     * @deprecated Use {@link ClusterAdmin#goOnWithout} instead.
     */
    @Deprecated
    default List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout) {
        throw new UnsupportedOperationException("goOnWithout");
    }

    /**
     * Queries the leader of a shard for the replication progress of each replica.
     *
     * @param shardId the ID of the shard
     * @param timeout the maximum time to wait
     * @return the progress of each replica
     * @throws UnavailableException if the leader does not answer in time
     * @deprecated Use {@link #replicas} instead.
     */
    @Deprecated
    List<ReplicaInfo> replication(int shardId, Duration timeout);

    /**
     * Subscribes a listener to cluster events.
     *
     * @param listener the listener to add
     * @deprecated Use {@link #subscribe} instead.
     */
    @Deprecated
    void addListener(ClusterEvents listener);

    /**
     * Unsubscribes a listener that was added with {@link #addListener}.
     *
     * @param listener the listener to remove
     * @deprecated Use {@link #subscribe} and close the returned registration instead.
     */
    @Deprecated
    void removeListener(ClusterEvents listener);
}
