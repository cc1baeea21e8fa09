package io.elastickv.api;

/**
 * Specifies which changes to the placement the cluster makes automatically. The <em>placement</em> is the assignment of
 * slots to shards, and of replicas and leaders to nodes. Set the level with {@link ClusterAdmin#setAutomation}.
 *
 * <p>At every automation level, {@link ClusterView#plan} shows the changes that the cluster would make. The cluster
 * also executes an operator's explicit requests at every level, with two exceptions at level {@link #OFF}:
 * {@link ClusterAdmin#drainNode} is rejected, and {@link ClusterAdmin#setReplicationFactor} changes no replicas until
 * the level is raised.
 */
public enum Automation {
    /** Starts no automatic changes. Operations that are already in progress run to completion. */
    OFF,
    /**
     * Makes only the changes that keep the data safe or that an operator has requested. The cluster replaces the
     * replicas of failed nodes, maintains the replication factor, spreads replicas across zones, and drains nodes. The
     * cluster also asks the {@link NodeProvisioner} for nodes if there are too few.
     */
    REPAIRS,
    /**
     * Makes all changes. In addition to the {@link #REPAIRS}, the cluster splits and merges shards, relieves hot keys,
     * and balances load.
     */
    ALL
}
