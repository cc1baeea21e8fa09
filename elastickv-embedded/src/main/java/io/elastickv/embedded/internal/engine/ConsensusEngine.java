package io.elastickv.embedded.internal.engine;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node that connects to other nodes and agrees with them on one log. The node calls {@link #connect},
 * {@link #entered} and {@link #disconnect} in this order, but may skip the first two. Only {@code connect} and
 * {@code disconnect} may block. All methods are thread-safe.
 */
public interface ConsensusEngine {

    /** Returns the engine's name, for messages. */
    String name();

    /** Returns the protocol and its files, or null if the node is storage-less. */
    @Nullable
    LocalLog localLog();

    /** Returns the known nodes. */
    EngineRoster roster();

    /** Returns the status of the Raft group. A storage-less node learns the status from other nodes. */
    RaftStatus status();

    /** Returns the cluster version, which the engine raises. */
    ClusterVersion version();

    /** Returns the explanations for a cluster that does not serve. */
    Problems problems();

    /**
     * Starts the network and the protocol. The cluster may form later.
     *
     * @param state the recovered state, or null if the node is storage-less
     * @throws IllegalStateException if the network cannot be used
     */
    void connect(@Nullable ReplicatedState state);

    /** Records that the node starts to serve the given cluster. */
    void entered(long clusterId);

    /** Stops the network and the protocol, which must not use the log or the state afterwards. Idempotent. */
    void disconnect();

    /**
     * The parts of an engine that exist only on a node that stores data.
     *
     * @param directory the locked data directory. The node closes the directory, which must also close the log.
     * @param checkpoints the directory in which the node keeps its checkpoints
     * @param files the files of the log, whose size determines when checkpoints are written
     */
    record LocalLog(ConsensusProtocol protocol, DataDirectory directory, Path checkpoints, NodeLog files) {}

    /** Explains to an operator why the cluster does not serve. */
    interface Problems {

        /** Describes why this node has not entered a cluster. */
        String startup();

        /** Returns an explanation of why this node knows no leader, or null if a leader is known. */
        @Nullable
        String missingLeader();

        /** Describes why the group cannot have a leader, or returns null if this node knows no such reason. */
        @Nullable
        String missingMajority();
    }
}
