package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.directory.NodeDirectory;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What most parts of a node work with. For wiring: a part takes what it needs in its constructor.
 *
 * @param directory null if the node is storage-less
 * @param hosts the open replicas by group; only {@link RunningReplicas} changes it
 * @param version what all members understand
 */
public record NodeContext(
        NodeConfig config,
        @Nullable NodeDirectory directory,
        ClusterChannel channel,
        Router router,
        Peers peers,
        Map<Integer, ShardHost> hosts,
        NodeThreads threads,
        EventDispatcher events,
        ClusterVersion version) {}
