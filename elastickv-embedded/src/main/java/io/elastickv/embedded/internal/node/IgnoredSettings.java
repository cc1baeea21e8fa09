package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Detects changes to settings that take effect only when a cluster is formed. A user who changes such a setting before
 * a restart would otherwise wait for an effect that never comes.
 */
final class IgnoredSettings {

    private IgnoredSettings() {}

    /**
     * Returns a warning for each configured setting that has no effect.
     *
     * @param shards the number of shards that the cluster was formed with
     * @param replicationFactor the replication factor in the catalog
     */
    static List<String> of(NodeConfig config, int shards, int replicationFactor) {
        List<String> ignored = new ArrayList<>();
        if (config.placement().shards() != shards && config.placement().shards() != NodeConfig.DEFAULT_SHARDS) {
            ignored.add("shards = " + config.placement().shards() + " has no effect: the cluster was formed with "
                    + shards + " shards, and it splits and merges shards according to the load");
        }
        if (config.placement().replicationFactor() != replicationFactor
                && config.placement().replicationFactor() != NodeConfig.DEFAULT_REPLICATION_FACTOR) {
            ignored.add("replicationFactor = " + config.placement().replicationFactor()
                    + " has no effect: the cluster keeps "
                    + replicationFactor + " replicas of each shard; to change the factor, call"
                    + " ClusterAdmin.setReplicationFactor");
        }
        return ignored;
    }
}
