package io.elastickv.samples;

import io.elastickv.cli.internal.Engine;
import io.elastickv.embedded.Elastickv;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The demo's options that select the replication engine. */
final class EngineOptions {

    @Option(
            names = "--engine",
            paramLabel = "built-in|jgroups-raft",
            defaultValue = "built-in",
            description = "The Raft implementation that replicates the data. jgroups-raft keeps all keys in one "
                    + "shard. Default: ${DEFAULT-VALUE}")
    private Engine engine = Engine.BUILT_IN;

    @Option(
            names = "--members",
            paramLabel = "NAME",
            split = ",",
            description = "The names of the initial members, for --engine jgroups-raft with --node. Default: the "
                    + "nodes of this process")
    private List<String> members = List.of();

    /**
     * Returns a message if these options conflict with the other options, and null otherwise.
     *
     * @param singleNode whether this process runs only one node
     * @param hasPeers whether that node looks for other nodes
     */
    @Nullable
    String conflict(boolean singleNode, boolean hasPeers) {
        if (!members.isEmpty() && (engine != Engine.JGROUPS_RAFT || !singleNode)) {
            return "--members needs --engine jgroups-raft and --node";
        }
        return engine == Engine.JGROUPS_RAFT && hasPeers && members.isEmpty()
                ? "--engine jgroups-raft with --seeds, --join or --dns needs --members: list the names of the initial"
                        + " members, for example --members n1,n2,n3"
                : null;
    }

    /**
     * Selects the engine.
     *
     * @param localNodes the names of the nodes in this process
     */
    Elastickv applyTo(Elastickv builder, List<String> localNodes) {
        if (engine == Engine.BUILT_IN) {
            return builder;
        }
        return builder.replication(JGroupsRaft.members(members.isEmpty() ? localNodes : members));
    }
}
