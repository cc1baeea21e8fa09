package io.elastickv.api;

/**
 * Specifies which changes to the placement the cluster makes automatically. The <em>placement</em> is the assignment of
 * slots to shards, and of replicas and leaders to nodes. Set the level with {@link ClusterAdmin#setAutomation}.
 *
 * <p>The automation level does not affect {@link ClusterView#plan}, which always shows the changes that the cluster
 * would make.
 *
 * <p>The cluster executes an operator's explicit requests at every automation level, except for two requests at level
 * {@link #OFF}:
 *
 * <ul>
 *   <li>{@link ClusterAdmin#drainNode} is rejected.
 *   <li>{@link ClusterAdmin#setReplicationFactor} adds or removes no replicas until the level is raised.
 * </ul>
 */
public enum Automation {
    /** Starts no automatic changes. Operations that are already in progress run to completion. */
    OFF,
    /**
     * Makes only the changes that keep the data safe, and the changes that an operator has requested. At this level,
     * the cluster does the following:
     *
     * <ul>
     *   <li>Replaces the replicas of failed nodes.
     *   <li>Maintains the replication factor.
     *   <li>Spreads replicas across zones.
     *   <li>Drains nodes, which means moving all replicas off them.
     *   <li>Asks the {@link NodeProvisioner} for more nodes if there are too few.
     * </ul>
     */
    REPAIRS,
    /**
     * Makes all changes. In addition to the {@link #REPAIRS}, the cluster splits and merges shards and balances load.
     * The cluster also relieves hot keys: it spreads the reads of a very busy key across the replicas and limits the
     * rate of the key's writes.
     */
    ALL
}
