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
     * @throws InvalidRequestException in any of these cases: (1) the shard does not exist; (2) the node is not a
     *     cluster member that stores data; (3) the node already has a replica of the shard; (4) the node currently has
     *     too little free memory for the replica.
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
     * Sets how far the cluster may rearrange its shards, replicas and leaders automatically. Changes that are already
     * in progress run to completion.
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
     * Empties a node, so that the node can leave the cluster without causing any request to fail. This method moves all
     * shard leaderships and then all replicas to other nodes, and waits until the moves are complete.
     *
     * <p>If the timeout expires after the drain has started, the drain continues in the background. Call this method
     * again to keep waiting.
     *
     * @param node the name of the node to drain
     * @param timeout the maximum time to wait
     * @throws InvalidRequestException in any of these cases: (1) the node is not a cluster member that stores data; (2)
     *     too few other nodes exist to take over the node's replicas; (3) the automation level is
     *     {@link Automation#OFF}.
     * @throws UnavailableException if the node was not drained in time; the message states what remains on the node
     */
    void drainNode(String node, Duration timeout);

    /**
     * Stops emptying a node that is being drained, so that the node stays in the cluster. Replicas and leaderships that
     * have already left the node move back only if the cluster needs that to balance its load. If the node is not being
     * drained, this method has no effect.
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
     * Merges two shards that own adjacent slots. The shard {@code leftShardId} takes over the slots of the shard that
     * directly follows it in slot order. That following shard is then removed. If the timeout expires after the merge
     * has started, the merge continues in the background.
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
     * @throws InvalidRequestException in any of these cases: (1) the shard does not exist; (2) the node {@code from}
     *     has no replica of the shard; (3) the node {@code to} already has a replica of the shard; (4) the node
     *     {@code to} is not a cluster member that stores data.
     * @throws UnavailableException if the move did not complete in time; the message states what is missing
     */
    void moveReplica(int shardId, String from, String to, Duration timeout);

    /**
     * Forces shards back into service after a majority of their replicas has been lost permanently.
     * {@link ClusterView#lostMajorities} lists the affected shards. Each affected shard continues from its most
     * up-to-date surviving replica. <b>A write that reached only the lost replicas is lost permanently, even if the
     * write was acknowledged.</b>
     *
     * <p>There are two alternatives to this forced recovery: restoring a backup, and getting a lost node's data
     * directory back. Try to get the directory back first, because the directory cannot be used after a forced
     * recovery.
     *
     * <p>After a forced recovery, never start a lost node with its old data directory. The cluster rejects such a node
     * as soon as the node contacts any node that knows about the recovery. The rejected node must then be restarted
     * with an empty directory.
     *
     * <p>After a forced recovery, the cluster cannot always reject a node that was declared lost. Suppose that two such
     * nodes start with their old data directories and can reach only each other. Neither node learns of the recovery,
     * so the two could serve outdated data.
     *
     * <p>If the timeout expires after the recovery has started, the recovery continues. Call this method again to keep
     * waiting.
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
     */
    List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout);

    /**
     * Lets a cluster of disposable nodes continue after the loss of a majority or of all its instances. The cluster
     * continues from the surviving replicas, or from the newest readable state in the meeting place if some shard has
     * no replica left. Acknowledged writes may be lost. Call this method only if the lost instances are really gone.
     *
     * <p>The method returns when the meeting place has recorded the decision, and the recovery follows within about
     * half a minute. The method also works on a node that is still waiting for its cluster. A storage-less node passes
     * the request to its seeds.
     *
     * @param timeout the maximum time to wait
     * @return a description of the loss
     * @throws InvalidRequestException if the cluster has no meeting place, or has not lost a majority
     * @throws UnavailableException if the decision was not recorded in time
     */
    default String acceptLoss(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support acceptLoss");
    }

    /**
     * Returns the progress of a rolling upgrade: the cluster version that is in use, and the versions that the nodes
     * support. The cluster version determines which commands and data formats the nodes may use.
     *
     * @param timeout the maximum time to wait
     * @return the status of the rolling upgrade
     * @throws UnavailableException if this node could not catch up with the cluster's metadata in time
     */
    UpgradeStatus upgradeStatus(Duration timeout);

    /**
     * Stops the cluster from switching to new commands and data formats, even after all nodes have been upgraded. In
     * other words, the cluster keeps its current cluster version. Until you call {@link #resumeUpgrade}, you can roll
     * the nodes back to the previous release. Call this method before you upgrade the first node.
     *
     * @param timeout the maximum time to wait
     * @throws UnavailableException if the upgrade was not put on hold within the timeout; the request may still take
     *     effect later
     */
    void holdUpgrade(Duration timeout);

    /**
     * Lets the cluster complete an upgrade that {@link #holdUpgrade} has paused, and skips the hour for which the
     * cluster otherwise waits after the last old node has gone. As soon as all nodes support the next cluster version,
     * the cluster switches to the commands and data formats of that version. The switch cannot be undone.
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
     * Takes a lock, semaphore or leadership away from all current holders, and grants it to the callers that are next
     * in the queue.
     *
     * <p>After a forced release, writes that require the fencing token of a former holder are rejected. Each former
     * holder is notified through {@link Grant#ended}. However, a former holder may still be working when the next
     * holder starts.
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
     * Lists the queues, sets, sorted sets and topics with their sizes. A queue is listed from its first message until
     * the queue is cleared or has been empty and without consumers for some minutes, a set while the set has elements,
     * and a topic while the topic has subscribers. The list is not a consistent snapshot. The cost depends on the
     * number of collections, but not on their sizes.
     *
     * <p>The subscribers of a topic are counted on the nodes that answer in time. Each node reports its first 2,000
     * topics, and omits names of more than 1,024 characters.
     *
     * @param limitPerKind the maximum number of collections of each kind; the first names in order are listed
     * @param timeout the maximum time to wait
     * @return the collections, ordered by kind and then by name
     * @throws InvalidRequestException if the limit is not positive
     * @throws UnavailableException if a shard did not answer in time, or if some nodes run a release without this
     *     method
     */
    default List<CollectionInfo> collections(int limitPerKind, Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support collections");
    }

    /**
     * Lists the watched keys, prefixes and maps. A watch stays in the list for 15 minutes after its last subscriber has
     * left. During that time, the cluster keeps recording the changes for the watch, so that a subscriber can resume.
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
     * Asks each node that stores data how much memory the node uses. This method works even if the cluster has lost its
     * majority. The result omits nodes that do not answer in time, and nodes whose older release does not support this
     * method.
     *
     * @param timeout the maximum time to wait
     * @return one element for each node that has answered, ordered by node name
     */
    default List<MemoryInfo> memory(Duration timeout) {
        throw new UnsupportedOperationException("this implementation does not support memory");
    }
}
