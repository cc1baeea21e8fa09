package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.directory.NodeStores;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.file.Path;

/**
 * The components of a node that the node's replica uses. The node owns these components and closes them.
 *
 * @param checkpoints the directory of the replica's checkpoints
 * @param log the files under the protocol's log, whose size determines when checkpoints are written
 * @param listener receives the replica's events on {@code loop}
 */
public record ReplicaContext(
        NodeConfig config,
        NodeStores stores,
        String engineName,
        NodeFiles files,
        Path checkpoints,
        NodeLog log,
        EventLoop loop,
        Rpc rpc,
        NodeThreads threads,
        GroupListener listener) {}
