package io.elastickv.api;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Makes administrative changes to the cluster. Obtain an instance from {@link ElastickvNode#admin()} of any node, and
 * use {@link ClusterView} to observe the effects. Implementations are thread-safe.
 *
 * <pre>{@code
 * // Move all replicas off node n4, so that n4 can be shut down.
 * node.admin().drainNode("n4", Duration.ofMinutes(5));
 * }</pre>
 *
 * <p>Every method blocks for at most the given timeout. A timeout does not necessarily cancel the change; see the
 * individual methods.
 */
public interface ClusterAdmin {

    /**
     * Transfers the leadership of a shard to the replica on the given node.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node that should lead the shard
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the transfer did not complete in time; the previous leader continues to lead
     * @throws InvalidRequestException if the shard does not exist or has no voting replica on the node
     */
    void transferLeadership(int shardId, String node, Duration timeout);

    /**
     * Adds a replica of a shard on the given node. The new replica copies the shard's data while the shard continues to
     * serve requests, and then becomes a voter. If the timeout expires after the change has started, the change
     * continues. Call this method again to keep waiting.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node that should store the new replica
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, the node is not a member that stores data, or the
     *     node already has a replica of the shard
     * @throws UnavailableException if the change did not complete in time; the message states what is missing
     */
    void addReplica(int shardId, String node, Duration timeout);

    /**
     * Removes a shard's replica from the given node. The replica may be the leader. The shard continues to serve
     * requests, and the node deletes the replica's data shortly afterwards. If the timeout expires, the removal may
     * still take effect.
     *
     * @param shardId the ID of the shard
     * @param node the name of the node whose replica should be removed
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, the node has no replica of the shard, or that
     *     replica is the shard's only replica
     * @throws UnavailableException if the change did not complete in time, for example because a majority of the
     *     remaining replicas would not be reachable; the message states the reason
     */
    void removeReplica(int shardId, String node, Duration timeout);

    /**
     * Sets which changes to the placement the cluster makes automatically. Operations that are already in progress run
     * to completion.
     *
     * @param automation the new automation level
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the setting did not take effect in time; the setting may still take effect
     */
    void setAutomation(Automation automation, Duration timeout);

    /**
     * Sets the number of replicas that each shard should have. This method returns when the setting is in effect. The
     * cluster then adds or removes replicas in the background, a limited number at a time.
     * {@link ClusterView#operations} shows the progress.
     *
     * @param replicas the number of replicas per shard, from 1 to 7
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if {@code replicas} is out of range
     * @throws UnavailableException if the setting did not take effect in time; the setting may still take effect
     */
    void setReplicationFactor(int replicas, Duration timeout);

    /**
     * Moves all leaderships and then all replicas off a node, and waits until the node has none left. The node can then
     * leave the cluster without causing any request to fail. If the timeout expires after the drain has started, the
     * drain continues. Call this method again to keep waiting.
     *
     * @param node the name of the node to drain
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the node is not a member that stores data, there are too few other nodes to
     *     take its replicas, or the automation level is {@link Automation#OFF}
     * @throws UnavailableException if the node was not drained in time; the message states what remains on the node
     */
    void drainNode(String node, Duration timeout);

    /**
     * Cancels the drain of a node, so that the node stays in the cluster. Replicas and leaderships move back to the
     * node only as far as balancing requires. This method has no effect if the node is not draining.
     *
     * @param node the name of the node
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the node is not a member that stores data, for example because the drain has
     *     already completed
     * @throws UnavailableException if the cancellation did not take effect in time
     */
    void cancelDrain(String node, Duration timeout);

    /**
     * Splits a shard in two. The new shard takes over the slots from {@code firstSlot} upwards and has its replicas on
     * the same nodes. If the timeout expires after the split has started, the split continues.
     *
     * @param shardId the ID of the shard to split
     * @param firstSlot the first slot of the new shard
     * @param timeout the maximum time to wait
     * @return the ID of the new shard
     * @throws InvalidRequestException if the shard does not exist, does not own {@code firstSlot}, or has
     *     {@code firstSlot} as its lowest slot
     * @throws UnavailableException if the split did not complete in time
     */
    int splitShard(int shardId, int firstSlot, Duration timeout);

    /**
     * Merges a shard with the shard that owns the slots directly after its own. The first shard takes over those slots,
     * and the second shard is removed. If the timeout expires after the merge has started, the merge continues.
     *
     * @param leftShardId the ID of the shard with the lower slots
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, or no shard follows it
     * @throws UnavailableException if the merge did not complete in time
     */
    void mergeShards(int leftShardId, Duration timeout);

    /**
     * Moves a shard's replica from one node to another. The replica may be the leader, and the shard continues to serve
     * requests. If the timeout expires after the move has started, the move continues.
     *
     * @param shardId the ID of the shard
     * @param from the name of the node that has the replica
     * @param to the name of the node that should receive the replica
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException if the shard does not exist, {@code from} has no replica of the shard, {@code to}
     *     already has a replica of the shard, or {@code to} is not a member that stores data
     * @throws UnavailableException if the move did not complete in time; the message states what is missing
     */
    void moveReplica(int shardId, String from, String to, Duration timeout);

    /**
     * Forces shards that have permanently lost a majority of their replicas to resume service. Each shard that
     * {@link ClusterView#lostMajorities} reports continues from its most up-to-date surviving replica. <b>Writes that
     * only the lost replicas had are lost permanently, even if they were acknowledged.</b>
     *
     * <p>Instead of calling this method, you can restore a backup or recover a lost node's data directory. After this
     * method has been called, a recovered data directory cannot be used.
     *
     * <p>Make sure that the lost nodes do not start with their old data directories. A node that does is rejected as
     * soon as it contacts a node that knows about the forced recovery, and must then be restarted with an empty
     * directory. However, two lost nodes that reach only each other are not rejected and could serve their old data.
     *
     * <p>If the timeout expires after the recovery has started, the recovery continues. Call this method again to keep
     * waiting.
     *
     * @param lostNodes the names of the nodes whose data is permanently lost; nodes that have already restarted with an
     *     empty directory may be omitted
     * @param timeout the maximum time to wait
     * @return the affected shards and the data that each may have lost
     * @throws InvalidRequestException if a named node is not a member, or still has its data and is connected to this
     *     node or to any member that is not named; or if all members are named
     * @throws UnavailableException if a member that is not named did not answer or finish starting in time, or the
     *     shards did not elect leaders in time
     */
    List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout);

    /**
     * Returns the active cluster version and the versions that the nodes support.
     *
     * @param timeout the maximum time to wait
     * @return the status of the rolling upgrade
     * @throws UnavailableException if this node could not catch up with the cluster's metadata in time
     */
    UpgradeStatus upgradeStatus(Duration timeout);

    /**
     * Keeps the cluster at its current cluster version, even after all nodes have been upgraded. While the hold is in
     * effect, the nodes can be rolled back to the previous release. Call this method before you upgrade the first node.
     *
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the hold did not take effect in time; the hold may still take effect
     */
    void holdUpgrade(Duration timeout);

    /**
     * Ends a hold that {@link #holdUpgrade} started. The cluster activates the next cluster version as soon as all
     * nodes support that version. The activation cannot be undone.
     *
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the change did not take effect in time; the change may still take effect
     */
    void resumeUpgrade(Duration timeout);

    /**
     * Lists the locks, semaphores and elections that have holders or waiters. The shards are read one after another, so
     * the list is not a consistent snapshot.
     *
     * @param timeout the maximum time to wait
     * @return the locks, ordered by name
     * @throws UnavailableException if a shard did not answer in time, or if some nodes run a release without this
     *     method
     */
    default List<LockInfo> locks(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support locks");
    }

    /**
     * Takes a lock, semaphore or leadership away from all its current holders, and grants it to the next waiters. The
     * fences of the former holders fail from then on. The former holders are notified through {@link Grant#ended}, but
     * may still be working when the next holder starts.
     *
     * @param name the name of the lock, semaphore or election
     * @param timeout the maximum time to wait
     * @return the number of grants that were ended
     * @throws InvalidRequestException if the name is empty or too long
     * @throws UnavailableException if the lock's shard could not be reached in time, or if some nodes run a release
     *     without this method
     * @throws OutcomeUnknownException if the grants may or may not have been ended
     */
    default int forceRelease(String name, Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support forceRelease");
    }

    /**
     * Lists the maps that have entries, including the maps in which caches and sessions are stored. The shards are read
     * one after another, so the list is not a consistent snapshot. The cost depends on the number of maps and shards,
     * but not on the number of entries.
     *
     * @param timeout the maximum time to wait
     * @return the maps, ordered by name
     * @throws UnavailableException if a shard did not answer in time, or if some nodes run a release without this
     *     method
     */
    default List<MapInfo> maps(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support maps");
    }

    /**
     * Lists the watched keys, prefixes and maps. A watch stays in the list for 15 minutes after its last subscriber has
     * left, because the cluster keeps recording its changes so that a subscriber can resume.
     *
     * @param timeout the maximum time to wait
     * @return the watches, ordered by their keys in the store
     * @throws UnavailableException if a shard did not answer in time, or if some nodes run a release without this
     *     method
     */
    default List<WatchInfo> watches(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support watches");
    }

    /**
     * Asks the nodes that store data how much memory they use. This method works without a majority. A node that does
     * not answer in time, or that runs a release without this method, is left out.
     *
     * @param timeout the maximum time to wait
     * @return one element for each node that has answered, ordered by node name
     */
    default List<MemoryInfo> memory(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support memory");
    }
}
