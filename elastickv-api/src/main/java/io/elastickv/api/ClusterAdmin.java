package io.elastickv.api;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * What an operator changes in a cluster, through any of its nodes. {@link ClusterView} shows the effect. Thread-safe.
 */
public interface ClusterAdmin {

    /**
     * Hands the leadership of a shard to the replica on {@code node}; blocks for at most {@code timeout}.
     *
     * @throws UnavailableException if it did not happen in time; the old leader goes on
     * @throws InvalidRequestException if there is no such shard, or no voter of it on {@code node}
     */
    void transferLeadership(int shardId, String node, Duration timeout);

    /**
     * Adds a replica of a shard on {@code node}: it is made there, gets the data while the shard goes on serving, and
     * then votes. Blocks for at most {@code timeout}. What has begun when the time is up goes on; calling again waits
     * for it.
     *
     * @throws InvalidRequestException if there is no such shard, no such node that stores data, or a replica there
     *     already
     * @throws UnavailableException if it is not complete in time; the message says what is missing
     */
    void addReplica(int shardId, String node, Duration timeout);

    /**
     * Takes the replica on {@code node}, be it the leader's, out of a shard; the node deletes its data soon after. The
     * shard keeps serving. Blocks for at most {@code timeout}; what has begun when the time is up may still happen.
     *
     * @throws InvalidRequestException if there is no such shard, no replica on {@code node}, or no other one
     * @throws UnavailableException if it is not done in time, such as because the remaining replicas would be no
     *     connected majority; the message says so
     */
    void removeReplica(int shardId, String node, Duration timeout);

    /**
     * Changes how much is done to the placement without being asked; what has begun is brought to its end all the same.
     * Blocks for at most {@code timeout}.
     *
     * @throws UnavailableException if it is not in effect in time; it may still come into effect
     */
    void setAutomation(Automation automation, Duration timeout);

    /**
     * Changes how many replicas each shard should have. Replicas are added or removed in the background, within the
     * budgets; {@link ClusterView#operations} shows it. Blocks for at most {@code timeout}.
     *
     * @throws InvalidRequestException if {@code replicas} is less than 1 or more than 7
     * @throws UnavailableException if it is not in effect in time; it may still come into effect
     */
    void setReplicationFactor(int replicas, Duration timeout);

    /**
     * Lets a node give away all its leaderships and then its replicas, so that it can leave without any request
     * failing, and waits until it has none; blocks for at most {@code timeout}. What has begun when the time is up goes
     * on; calling again waits for it.
     *
     * @throws InvalidRequestException if there is no such node that stores data, or too few others to take its
     *     replicas, or the automation is {@link Automation#OFF}
     * @throws UnavailableException if it is not empty in time; the message says what is left
     */
    void drainNode(String node, Duration timeout);

    /**
     * Lets a node that drains stay after all; nothing happens if it does not drain. What it has given away comes back
     * as the balance asks for it. Blocks for at most {@code timeout}.
     *
     * @throws InvalidRequestException if there is no such node that stores data: it may have left already
     * @throws UnavailableException if that is not in effect in time
     */
    void cancelDrain(String node, Duration timeout);

    /**
     * Splits a shard in place: a new one gets its slots from {@code firstSlot} on, on the same nodes. Blocks for at
     * most {@code timeout}; what has begun when the time is up goes on.
     *
     * @return the number of the new shard
     * @throws InvalidRequestException if there is no such shard, or {@code firstSlot} is not one of its slots but the
     *     first
     * @throws UnavailableException if it is not done in time
     */
    int splitShard(int shardId, int firstSlot, Duration timeout);

    /**
     * Merges a shard with the one whose slots follow its own, which ceases to be. Blocks for at most {@code timeout};
     * what has begun when the time is up goes on.
     *
     * @throws InvalidRequestException if there is no such shard, or none that follows it
     * @throws UnavailableException if it is not done in time
     */
    void mergeShards(int leftShardId, Duration timeout);

    /**
     * Moves a replica, leader or not, from one node to another while the shard goes on serving. Blocks for at most
     * {@code timeout}; what has begun when the time is up goes on.
     *
     * @throws InvalidRequestException if there is no such shard, no replica of it on {@code from}, one on {@code to}
     *     already, or no such node that stores data
     * @throws UnavailableException if it is not done in time; the message says what is missing
     */
    void moveReplica(int shardId, String from, String to, Duration timeout);

    /**
     * Lets the shards that {@link ClusterView#lostMajorities} names go on from the most complete replica that is left
     * of each. <b>What only the lost replicas had is lost for good, acknowledged or not.</b> Restoring a backup, or
     * bringing a lost directory back, are the other ways, and this one closes the second: a lost node that comes back
     * with its data is refused as soon as it meets one that knows of this, and has to be given an empty directory. Two
     * lost nodes that meet nobody else could still serve what they have, so see to it that they do not start. Blocks
     * for at most {@code timeout}; what has begun when the time is up goes on, and calling again waits for it.
     *
     * @param lostNodes as in {@link ClusterView#lostMajorities}
     * @return what was lost so
     * @throws InvalidRequestException as there
     * @throws UnavailableException as there, or if the shards have no leaders in time
     */
    List<LostMajority> goOnWithout(Set<String> lostNodes, Duration timeout);

    /**
     * The versions of the cluster and its nodes. Blocks for at most {@code timeout}.
     *
     * @throws UnavailableException if this node has not caught up with what the others know in time
     */
    UpgradeStatus upgradeStatus(Duration timeout);

    /**
     * Keeps the cluster on its present version although all nodes are updated, so that they can be taken back. Blocks
     * for at most {@code timeout}.
     *
     * @throws UnavailableException if it is not in effect in time; it may still come into effect
     */
    void holdUpgrade(Duration timeout);

    /**
     * Ends a hold: the next version is activated as soon as all nodes understand it, which cannot be undone. Blocks for
     * at most {@code timeout}.
     *
     * @throws UnavailableException if it is not in effect in time; it may still come into effect
     */
    void resumeUpgrade(Duration timeout);
}
