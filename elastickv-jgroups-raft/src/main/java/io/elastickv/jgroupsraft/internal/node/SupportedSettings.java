package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.jgroupsraft.internal.log.EngineDirectory;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the builder's settings against this engine's features. The channel checks the network settings. */
final class SupportedSettings {

    private static final Logger LOG = LoggerFactory.getLogger(SupportedSettings.class);
    private static final String REMEDY = "; remove the setting, or use the built-in default engine";

    private SupportedSettings() {}

    /**
     * Refuses the settings that cannot be honored, and logs those that can safely be ignored.
     *
     * @throws IllegalArgumentException if a setting cannot be honored
     */
    static void check(NodeConfig config, EngineSettings settings) {
        if (config.storageless() && settings.members().contains(config.name())) {
            throw new IllegalArgumentException(
                    "storageless = true and members = " + settings.members() + ": node " + config.name()
                            + " is a founding member, and members store data; give the storage-less node another name");
        }
        if (config.placement().scaling() != null) {
            throw new IllegalArgumentException(
                    "scaling is set: the jgroups-raft engine does not add or remove nodes automatically" + REMEDY);
        }
        if (config.network().contacts().founder() != null) {
            throw new IllegalArgumentException(
                    "founder = " + config.network().contacts().founder()
                            + ": the jgroups-raft engine does not support this setting, because the cluster is"
                            + " created by the members " + settings.members()
                            + REMEDY);
        }
        if (config.consensus().maxVersion() < EngineDirectory.FIRST_VERSION) {
            throw new IllegalArgumentException("maxClusterVersion = "
                    + config.consensus().maxVersion() + ": the jgroups-raft engine needs at least cluster version "
                    + EngineDirectory.FIRST_VERSION + REMEDY);
        }
        int factor = config.placement().replicationFactor();
        if (factor != NodeConfig.DEFAULT_REPLICATION_FACTOR
                && factor > settings.members().size()) {
            throw new IllegalArgumentException("replicationFactor = " + factor + " and members = " + settings.members()
                    + ": the jgroups-raft engine keeps exactly one replica on each member" + REMEDY);
        }
        for (String ignored : ignored(config, settings)) {
            LOG.warn("node {}: {}", config.name(), ignored);
        }
    }

    /**
     * Returns a description of each builder setting that this engine ignores. The list covers only settings that can be
     * ignored without weakening any guarantee.
     */
    static List<String> ignored(NodeConfig config, EngineSettings settings) {
        List<String> ignored = new ArrayList<>();
        int shards = config.placement().shards();
        if (shards != 1 && shards != NodeConfig.DEFAULT_SHARDS) {
            ignored.add("shards = " + shards + " has no effect: the jgroups-raft engine has one shard");
        }
        int factor = config.placement().replicationFactor();
        if (factor != NodeConfig.DEFAULT_REPLICATION_FACTOR
                && factor < settings.members().size()) {
            ignored.add("replicationFactor = " + factor
                    + " has no effect: the jgroups-raft engine keeps a replica on each member");
        }
        if (config.storage().durability() == SyncMode.MEMORY) {
            ignored.add("durability = MEMORY has no effect: the jgroups-raft engine syncs every write to disk");
        }
        if (config.consensus().leaseReads()) {
            ignored.add("leaseReads has no effect: the jgroups-raft engine confirms every read with a majority");
        }
        if (config.placement().graceMillis() != PlanSettings.DEFAULT.graceMillis()) {
            ignored.add("replaceDeadNodesAfter has no effect: the jgroups-raft engine never replaces a member; use"
                    + " ClusterAdmin.addReplica and removeReplica");
        }
        return ignored;
    }
}
