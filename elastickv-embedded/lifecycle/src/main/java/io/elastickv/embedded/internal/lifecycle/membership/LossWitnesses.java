package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.replicas.control.Reach;
import io.elastickv.embedded.internal.replicas.control.Survivors;
import io.elastickv.embedded.internal.replicas.control.Survivors.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the surviving members confirm an operator's claim that certain nodes are lost. The node that received
 * the operator's request cannot decide alone, because that node may itself be cut off from the network.
 *
 * <p>To confirm that nodes are lost, this class asks each surviving node which members it is connected to. A survivor
 * that runs an older release (cluster version 2) cannot answer that question. This class then reads the survivor's
 * status message instead, to see whether the Raft groups affected by the loss still have a leader.
 *
 * <p>A known leader can disprove the claim that certain nodes are lost. Suppose that a Raft group has no majority
 * without those nodes. If the nodes were really lost, the group could have no leader. So if a surviving node knows a
 * leader of the group, at least one of the nodes is not lost.
 */
final class LossWitnesses {

    /**
     * A reason not to accept the claim.
     *
     * @param refutes true if a surviving node has evidence that a supposedly lost node is alive. False if the loss is
     *     merely not confirmed yet
     */
    record Objection(boolean refutes, String text) {}

    private final Map<String, Report> survivors;
    private final Function<String, @Nullable NodeStatus> statuses;

    /**
     * Creates a check for one set of responses.
     *
     * @param survivors the responses of all members that are not named as lost
     * @param statuses returns the latest status of a survivor, or null if there is none
     */
    LossWitnesses(Map<String, Report> survivors, Function<String, @Nullable NodeStatus> statuses) {
        this.survivors = survivors;
        this.statuses = statuses;
    }

    /**
     * Checks the caller's statement that {@code lostNodes} are lost against the reports of the other nodes. Returns a
     * reason to refuse the recovery, or null if there is none.
     *
     * @param lostNodes the nodes whose data the caller takes for lost
     * @param groups the groups that have no majority without those nodes
     */
    @Nullable
    Objection objection(Set<String> lostNodes, Set<Integer> groups) {
        for (String lost : new TreeSet<>(lostNodes)) {
            List<String> witnesses = survivorsWhose(reach -> reach.withData().contains(lost));
            if (!witnesses.isEmpty()) {
                return new Objection(
                        true,
                        "lost node " + lost + ": it is connected to " + witnesses + ", so it is not lost. Check the"
                                + " network and the TLS settings between this node and " + lost);
            }
        }
        if (groups.isEmpty()) {
            return null;
        }
        if (survivors.isEmpty()) {
            return new Objection(
                    true,
                    "all members are named as lost, so none can confirm the loss and no replica is left to continue"
                            + " from. Start a member that has its data, or restore a backup into a new cluster");
        }
        Objection byStatus = objectionOfEarlierRelease(lostNodes, groups);
        return byStatus != null ? byStatus : doubt(lostNodes);
    }

    private @Nullable Objection objectionOfEarlierRelease(Set<String> lostNodes, Set<Integer> groups) {
        boolean confirmed = false;
        for (Map.Entry<String, Report> survivor : survivors.entrySet()) {
            if (survivor.getValue().reach() != null) {
                confirmed = true;
                continue;
            }
            NodeStatus status = statuses.apply(survivor.getKey());
            if (status == null) {
                return new Objection(false, "node " + survivor.getKey() + " has not sent its status yet. Try again");
            }
            for (Survivors.Replica replica : survivor.getValue().replicas()) {
                // Find out whether the surviving node knows a leader of this replica's group. A node's status message
                // omits every group in which the node follows a leader. So the node knows a leader if the group is
                // missing from the message, or if the message says that the node itself leads the group.
                NodeStatus.Shard listed = status.shards().get(replica.group());
                if (groups.contains(replica.group()) && (listed == null || listed.leads())) {
                    return new Objection(
                            true,
                            "nodes " + new TreeSet<>(lostNodes) + " were declared lost, but node " + survivor.getKey()
                                    + " still knows a leader of " + GroupName.of(replica.group())
                                    + ", so at least one of those nodes is not lost. Check the network and the TLS"
                                    + " settings between this node and the nodes that were declared lost");
                }
                confirmed |= groups.contains(replica.group());
            }
        }
        return confirmed
                ? null
                : new Objection(
                        false,
                        "nodes " + survivors.keySet() + " run an earlier release and cannot confirm the loss. Update"
                                + " one of them and try again");
    }

    private @Nullable Objection doubt(Set<String> lostNodes) {
        List<String> starting = survivorsWhose(reach -> !reach.settled());
        if (!starting.isEmpty()) {
            return new Objection(
                    false,
                    "nodes " + starting + " are still starting and cannot tell yet which members are up. Try again");
        }
        for (String lost : new TreeSet<>(lostNodes)) {
            List<String> witnesses =
                    survivorsWhose(reach -> reach.unidentified().contains(lost));
            if (!witnesses.isEmpty()) {
                return new Objection(
                        false,
                        "lost node " + lost + ": it is connected to " + witnesses + " and may be starting with its"
                                + " data. Wait until it has started, or stop it");
            }
        }
        return null;
    }

    private List<String> survivorsWhose(Predicate<Reach> condition) {
        List<String> names = new ArrayList<>();
        survivors.forEach((name, report) -> {
            Reach reach = report.reach();
            if (reach != null && condition.test(reach)) {
                names.add(name);
            }
        });
        return names;
    }
}
