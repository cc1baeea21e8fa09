package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Settings that count when a cluster is formed: on a later start somebody may have changed one, and wait for the
 * effect.
 */
final class IgnoredSettings {

    private IgnoredSettings() {}

    /**
     * What is set and has no effect, and what to do instead.
     *
     * @param shards how many the cluster was formed with
     * @param replicationFactor how many replicas its shards have by the catalog
     */
    static List<String> of(NodeConfig config, int shards, int replicationFactor) {
        List<String> ignored = new ArrayList<>();
        if (config.placement().shards() != shards && config.placement().shards() != NodeConfig.DEFAULT_SHARDS) {
            ignored.add("shards = " + config.placement().shards() + " has no effect: the cluster was formed with "
                    + shards + ", and splits and merges them as its load asks for");
        }
        if (config.placement().replicationFactor() != replicationFactor
                && config.placement().replicationFactor() != NodeConfig.DEFAULT_REPLICATION_FACTOR) {
            ignored.add("replicationFactor = " + config.placement().replicationFactor()
                    + " has no effect: the cluster keeps "
                    + replicationFactor + " replicas of each shard; change that with"
                    + " ClusterAdmin.setReplicationFactor");
        }
        return ignored;
    }
}
