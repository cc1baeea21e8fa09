package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.node.base.NodeConfig;

/**
 * A replication engine that replaces the built-in Raft implementation. Pass an engine to {@link Elastickv#replication}.
 * The module {@code elastickv-jgroups-raft} provides the only such engine, {@code JGroupsRaft}.
 *
 * <p>Applications must not extend this class. Its abstract method uses internal types, which change without notice.
 */
public abstract class ReplicationEngine {

    /** Creates an engine. */
    protected ReplicationEngine() {}

    /**
     * Starts a node that replicates through this engine.
     *
     * @param config the validated settings of the builder
     * @return the running node
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden.
    protected abstract ElastickvNode start(NodeConfig config);
}
