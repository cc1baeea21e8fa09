package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;

/** A request to the catalog's leader. */
public sealed interface PlacementRequest {

    /**
     * Adds a node to the cluster. If the node is already a member, the request updates its address and zone.
     *
     * @param name the node's name
     * @param host the host at which other nodes connect to the node
     * @param port the port at which other nodes connect to the node
     * @param nodeId the identity of the node's data directory
     * @param zone the node's failure domain, or an empty string if none is configured
     * @param version the highest {@link ClusterVersion} that the node supports
     * @param discovers whether the node finds its peers through discovery. If so, the node's address may previously
     *     have belonged to another member.
     */
    record Join(String name, String host, int port, String nodeId, String zone, int version, boolean discovers)
            implements PlacementRequest {}

    /** Holds back upgrades of the cluster version, or allows them again. */
    record HoldUpgrade(boolean held) implements PlacementRequest {}

    /** Moves all replicas off a node and then removes the node from the cluster. */
    record Drain(String node) implements PlacementRequest {}

    /** Cancels the drain of a node. */
    record Stay(String node) implements PlacementRequest {}

    /** Sets the number of replicas that each shard should have. */
    record SetReplicationFactor(int replicas) implements PlacementRequest {}

    /** Sets which kinds of operation the planner may start without an operator. */
    record SetAutomation(AutomationSwitches automation) implements PlacementRequest {}

    /** Moves a shard's slots from {@code firstSlot} onwards into a new shard. */
    record Split(int shard, int firstSlot) implements PlacementRequest {}

    /**
     * Merges two adjacent shards. The shard {@code left} takes over the slots of the shard that directly follows it.
     *
     * @param right the id of the shard that directly follows {@code left}, as far as the requester knows. Naming this
     *     shard prevents a retried request from merging yet another shard. The value {@link CatalogOperation#NO_SHARD}
     *     merges whichever shard follows {@code left}.
     */
    record Merge(int left, int right) implements PlacementRequest {

        /** Creates a request to merge whichever shard follows {@code left}. */
        public Merge(int left) {
            this(left, CatalogOperation.NO_SHARD);
        }
    }

    /** Adds a replica of a shard on a node. */
    record Add(int shard, String node) implements PlacementRequest {}

    /** Removes a shard's replica from a node. */
    record Remove(int shard, String node) implements PlacementRequest {}

    /** Moves a shard's replica from one node to another node. */
    record Move(int shard, String from, String to) implements PlacementRequest {}

    /** Transfers a shard's leadership to a node and makes that node the preferred leader. */
    record Transfer(int shard, String to) implements PlacementRequest {}

    /** Aborts a running operation and rolls it back. */
    record Abandon(long operation) implements PlacementRequest {}
}
