package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.node.base.NodeConfig;

/** A node that replicates through jgroups-raft. */
public final class JGroupsRaftNode {
    private JGroupsRaftNode() {}

    /** Starts a node. */
    @SuppressWarnings("DoNotCallSuggester")
    public static ElastickvNode start(NodeConfig config, EngineSettings settings) {
        throw new UnsupportedOperationException("node " + config.name() + " of " + settings.members());
    }
}
