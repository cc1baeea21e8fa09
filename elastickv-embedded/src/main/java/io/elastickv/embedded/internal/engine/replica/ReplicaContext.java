package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.function.Predicate;

/**
 * The components of a node that the node's replica uses. The node owns these components and closes them.
 *
 * @param listener receives the replica's events on {@code loop}
 */
public record ReplicaContext(
        NodeConfig config,
        NodeStores stores,
        String engineName,
        ConsensusEngine.LocalLog local,
        EventLoop loop,
        Rpc rpc,
        NodeThreads threads,
        GroupListener listener,
        Predicate<ClusterFeature> isActive) {}
