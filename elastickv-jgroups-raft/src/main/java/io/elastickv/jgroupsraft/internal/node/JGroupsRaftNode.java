package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.engine.host.SingleShardNode;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.log.EngineDirectory;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import java.util.function.Consumer;

/** A node that replicates through jgroups-raft. Thread-safe. */
public final class JGroupsRaftNode extends SingleShardNode<JGroupsConsensus> {

    private JGroupsRaftNode(
            NodeConfig config, EngineSettings settings, RaftChannel channel, Consumer<AutoCloseable> undo) {
        super(config, channel.rpc(), host -> new JGroupsConsensus(config, settings, channel, host), undo);
    }

    /**
     * Starts a node. Returns as soon as its channel is connected; the cluster may form later.
     *
     * @throws IllegalArgumentException if this engine cannot honor a setting
     * @throws IllegalStateException if the directory or the port cannot be used, or the data cannot be read
     */
    public static JGroupsRaftNode start(NodeConfig config, EngineSettings settings) {
        SupportedSettings.check(config, settings);
        return launch(config, undo -> {
            RaftChannel channel = new RaftChannel(config, settings.source(), settings.clusterName());
            undo.accept(channel);
            return new JGroupsRaftNode(config, settings, channel, undo);
        });
    }

    /** Returns the running {@code RAFT} protocol of a node that stores data. */
    public SafeRaft raft() {
        return engine().raft();
    }

    /** Returns the data directory of a node that stores data. */
    public EngineDirectory directory() {
        return engine().directory();
    }
}
