package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;

/**
 * The cluster-wide settings that can be changed while the cluster is running.
 *
 * @param replicationFactor the number of replicas that each shard should have, provided that there are enough nodes
 * @param automation the kinds of operation that the planner may start without an operator
 * @param minShards the number of shards with which the cluster was formed; merges never reduce the count below this
 *     number
 * @param version the active {@link ClusterVersion}, which all members support
 * @param upgradeHeld true if the cluster must stay at its current cluster version, even if all members support a later
 *     version
 */
public record CatalogSettings(
        int replicationFactor, AutomationSwitches automation, int minShards, int version, boolean upgradeHeld) {

    public CatalogSettings {
        if (replicationFactor < 1) {
            throw new IllegalArgumentException("replicationFactor = " + replicationFactor + ": must be at least 1");
        }
        if (minShards < 1) {
            throw new IllegalArgumentException("minShards = " + minShards + ": must be at least 1");
        }
        if (version < ClusterVersion.FIRST) {
            throw new IllegalArgumentException("version = " + version + ": must be at least " + ClusterVersion.FIRST);
        }
    }

    /** Creates settings with cluster version 1, for a cluster in which some nodes may still run release 0.0.1. */
    public CatalogSettings(int replicationFactor, AutomationSwitches automation, int minShards) {
        this(replicationFactor, automation, minShards, ClusterVersion.FIRST, false);
    }

    public CatalogSettings withReplicationFactor(int replicas) {
        return new CatalogSettings(replicas, automation, minShards, version, upgradeHeld);
    }

    public CatalogSettings with(AutomationSwitches other) {
        return new CatalogSettings(replicationFactor, other, minShards, version, upgradeHeld);
    }

    public CatalogSettings withVersion(int later) {
        return new CatalogSettings(replicationFactor, automation, minShards, later, upgradeHeld);
    }

    public CatalogSettings withUpgradeHeld(boolean held) {
        return new CatalogSettings(replicationFactor, automation, minShards, version, held);
    }
}
