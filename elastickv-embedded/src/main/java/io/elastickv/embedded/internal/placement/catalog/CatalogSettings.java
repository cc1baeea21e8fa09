package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.plan.Automation;

/**
 * What was decided for the whole cluster and can be changed while it runs.
 *
 * @param replicationFactor how many replicas each shard should have, if there are as many nodes
 * @param automation how much is done without an operator
 * @param minShards merges leave at least so many shards: those that the cluster was formed with
 * @param version what all members understand, as {@link ClusterVersion} counts it
 * @param upgradeHeld whether the version stays as it is, although all may understand a later one
 */
public record CatalogSettings(
        int replicationFactor, Automation automation, int minShards, int version, boolean upgradeHeld) {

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

    /** Those of a cluster that has members of the first released version, or may have. */
    public CatalogSettings(int replicationFactor, Automation automation, int minShards) {
        this(replicationFactor, automation, minShards, ClusterVersion.FIRST, false);
    }

    public CatalogSettings withReplicationFactor(int replicas) {
        return new CatalogSettings(replicas, automation, minShards, version, upgradeHeld);
    }

    public CatalogSettings with(Automation other) {
        return new CatalogSettings(replicationFactor, other, minShards, version, upgradeHeld);
    }

    public CatalogSettings withVersion(int later) {
        return new CatalogSettings(replicationFactor, automation, minShards, later, upgradeHeld);
    }

    public CatalogSettings withUpgradeHeld(boolean held) {
        return new CatalogSettings(replicationFactor, automation, minShards, version, held);
    }
}
