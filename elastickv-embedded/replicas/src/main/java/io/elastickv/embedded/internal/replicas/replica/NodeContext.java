package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The components that most parts of a node depend on. This object is used only for wiring: the constructor of each part
 * copies the references that the part needs.
 *
 * @param directory the data directory, or null if the node is storage-less
 * @param hosts the open replicas by group; only {@link RunningReplicas} modifies this map
 * @param version the active cluster version, which all members support
 */
public record NodeContext(
        NodeConfig config,
        @Nullable NodeDirectory directory,
        NodeChannel channel,
        Router router,
        Peers peers,
        Map<Integer, ShardHost> hosts,
        NodeThreads threads,
        EventDispatcher events,
        ClusterVersion version) {}
