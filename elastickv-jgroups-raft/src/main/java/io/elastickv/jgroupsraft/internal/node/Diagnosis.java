package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains why the cluster has not formed or has no leader, as far as this node can tell. Thread-safe.
 *
 * @param raft null if the node is storage-less
 */
record Diagnosis(
        String self,
        EngineSettings settings,
        Roster roster,
        RaftChannel channel,
        Supplier<RaftStatus> group,
        @Nullable SafeRaft raft)
        implements ConsensusEngine.Problems {

    @Override
    public String startup() {
        if (raft == null) {
            return withNetworkProblems("no node of a running cluster is in the JGroups view; check the seeds, and that"
                    + " the cluster uses the jgroups-raft engine with the cluster name \""
                    + settings.clusterName() + "\"; this node is connected to " + roster.view());
        }
        List<String> founders = settings.members();
        List<String> formed = roster.view().stream().filter(this::hasCluster).toList();
        if (!formed.isEmpty()) {
            return withNetworkProblems("this node has no data yet, and the cluster of the nodes " + formed
                    + " has no leader that could send it; start more members of that cluster");
        }
        List<String> problems = new ArrayList<>();
        for (String node : roster.view()) {
            PeerStatus status = roster.status(node);
            if (status != null && !status.storageless() && !status.founders().equals(founders)) {
                problems.add("the nodes disagree about the founding members: node " + self + " has " + founders
                        + " and node " + node + " has " + status.founders()
                        + "; pass the same names to JGroupsRaft.members on all nodes");
            }
        }
        List<String> absent = absent(founders);
        if (!absent.isEmpty()) {
            problems.add("a new cluster forms only when all its founding members " + founders + " are running, but "
                    + absent + " are not in the JGroups view; start them, and check that they use the cluster name \""
                    + settings.clusterName() + "\" and can discover this node");
            List<String> others = roster.up().stream()
                    .filter(node -> !founders.contains(node) && !roster.isStorageless(node))
                    .toList();
            if (!others.isEmpty()) {
                problems.add("the running nodes " + others + " are not founding members; check their names");
            }
        }
        return withNetworkProblems(
                problems.isEmpty()
                        ? Objects.requireNonNullElse(raft.electionProblem(), "this node is receiving the log")
                        : String.join("; ", problems));
    }

    private boolean hasCluster(String node) {
        PeerStatus status = roster.status(node);
        return status != null && status.hasClusterData();
    }

    private List<String> absent(List<String> nodes) {
        return nodes.stream()
                .filter(node -> !node.equals(self) && !roster.view().contains(node))
                .toList();
    }

    @Override
    public @Nullable String missingLeader() {
        String majority = missingMajority();
        return majority != null || raft == null ? majority : raft.electionProblem();
    }

    @Override
    public @Nullable String missingMajority() {
        RaftStatus status = group.get();
        Members members = status.members();
        if (status.leader() != null || members.clusterId() == 0) {
            return null;
        }
        List<String> absent = absent(members.names());
        List<String> problems = new ArrayList<>();
        if (!absent.isEmpty()) {
            problems.add(absent + " are not in the JGroups view");
        }
        int available = 0;
        for (String member : members.names()) {
            PeerStatus peer = roster.status(member);
            if (member.equals(self) ? !status.voter() : peer != null && !peer.hasClusterData()) {
                problems.add("node " + member + " has an empty or new data directory and cannot vote yet");
            } else if (!absent.contains(member)) {
                available++;
            }
        }
        return available >= members.majority()
                ? null
                : withNetworkProblems("a majority needs " + members.majority() + " of the members " + members.names()
                        + ", but " + String.join(", and ", problems));
    }

    private String withNetworkProblems(String text) {
        return Stream.concat(Stream.of(text), channel.problems().stream()).collect(Collectors.joining("; "));
    }
}
