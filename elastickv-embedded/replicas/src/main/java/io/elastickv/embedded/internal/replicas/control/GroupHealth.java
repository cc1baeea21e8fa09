package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.api.ReplicaInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the health of one group while a readiness check polls the group's leader.
 *
 * <p>A readiness check polls the leader to find out which replicas are <i>complete</i>. A complete replica meets three
 * conditions:
 *
 * <ul>
 *   <li>The replica is a voter, or is meant to stay a learner.
 *   <li>The replica has responded to the leader since the polling began.
 *   <li>The replica has caught up to the leader's last log index, as reported in the leader's first response to the
 *       readiness check.
 * </ul>
 *
 * <p>The log index that the replicas must reach changes during a readiness check only if the number of voters changes,
 * because the followers need the new configuration to elect a leader. If that index advanced with every write on the
 * leader, a follower could never catch up while writes continue. This class is not thread-safe.
 */
final class GroupHealth {

    private final String name;
    private final int wanted;
    private final boolean everywhere;

    /** Tests whether a learner on the given node may stay a learner. */
    private final Predicate<String> staysLearner;

    private final int leastVoters;
    private long firstIndex = -1;
    private List<ReplicaInfo> replicas = List.of();
    private Duration asked = Duration.ZERO;
    private Set<String> complete = Set.of();

    /**
     * Creates a tracker that has not received a response yet.
     *
     * @param name the group's name, for messages
     * @param wanted the number of replicas that the group should have
     * @param everywhere whether every node should have a replica
     * @param staysLearner tests whether a learner on the given node is as good as a voter
     */
    GroupHealth(String name, int wanted, boolean everywhere, Predicate<String> staysLearner) {
        this.name = name;
        this.wanted = wanted;
        this.everywhere = everywhere;
        this.staysLearner = staysLearner;
        this.leastVoters = Math.min(2, wanted);
    }

    /** Returns a tracker for a group whose learners may never become voters. */
    static GroupHealth withPermanentLearners(String name, boolean everywhere) {
        return new GroupHealth(name, 1, everywhere, node -> true);
    }

    private boolean hasItsRole(ReplicaInfo replica) {
        return replica.voter() || (voters() >= leastVoters && staysLearner.test(replica.node()));
    }

    /**
     * Records a response of the leader.
     *
     * @param answer the progress of the replicas, or null if the leader did not respond
     * @param asking the time from the start of the check until the request was sent
     */
    void heard(@Nullable List<ReplicaInfo> answer, Duration asking) {
        if (answer == null || answer.isEmpty()) {
            return;
        }
        int votersBefore = voters();
        replicas = answer;
        asked = asking;
        if (firstIndex < 0 || voters() != votersBefore) {
            // Replicas must reach the leader's last log index. The commit index is not used as the target, because a
            // newly elected leader may have an outdated one.
            firstIndex = answer.stream()
                    .filter(ReplicaInfo::leader)
                    .mapToLong(ReplicaInfo::matchIndex)
                    .max()
                    .orElse(Long.MAX_VALUE);
        }
        Set<String> now = new HashSet<>();
        Set<String> incomplete = new HashSet<>();
        for (ReplicaInfo replica : answer) {
            boolean whole = isHeard(replica) && hasItsRole(replica) && replica.matchIndex() >= firstIndex;
            (whole ? now : incomplete).add(replica.node());
        }
        // While a node rebuilds a replica that it has lost, the group lists both the lost replica and the new one as
        // members. The node counts as caught up only after the lost replica has been removed from the group.
        now.removeAll(incomplete);
        complete = now;
    }

    private boolean isHeard(ReplicaInfo replica) {
        return replica.leader() || replica.sinceLastContact().compareTo(asked) <= 0;
    }

    private int voters() {
        return (int) replicas.stream().filter(ReplicaInfo::voter).count();
    }

    private static int majority(int voters) {
        return voters / 2 + 1;
    }

    /** Returns whether a leader has responded. */
    boolean isKnown() {
        return !replicas.isEmpty();
    }

    /** Returns whether the group has enough replicas, and all of them are responding voters that have caught up. */
    boolean isWhole() {
        return !replicas.isEmpty() && complete.size() == replicas.size() && complete.size() >= wanted;
    }

    /**
     * Checks that {@code node} has an up-to-date voting replica of the group. Returns a description of the problem if
     * the check fails. Returns null if the node has such a replica, or is not supposed to have a replica.
     */
    @Nullable
    String missing(String node) {
        if (replicas.isEmpty()) {
            return name + ": no leader answers";
        }
        boolean has = replicas.stream().anyMatch(replica -> replica.node().equals(node));
        boolean isComplete = has ? complete.contains(node) : !everywhere;
        return isComplete
                ? null
                : name + ": " + (has ? "" : "node " + node + " should have a replica but has none yet; ") + state();
    }

    /**
     * Returns the reason why the group could not continue without {@code node}. Returns null if the group could
     * continue or has no replica on that node.
     */
    @Nullable
    String needed(String node) {
        if (replicas.isEmpty()) {
            return name + ": no leader answers";
        }
        if (replicas.stream()
                .noneMatch(replica -> replica.node().equals(node) && (replica.voter() || !hasItsRole(replica)))) {
            return null;
        }
        long left = replicas.stream()
                .filter(ReplicaInfo::voter)
                .map(ReplicaInfo::node)
                .distinct()
                .filter(other -> complete.contains(other) && !other.equals(node))
                .count();
        int quorum = majority(voters());
        return left >= quorum
                ? null
                : name + ": without node " + node + ", " + left
                        + (left == 1 ? " complete replica" : " complete replicas")
                        + " would be left, but a majority requires " + quorum
                        + "; " + state();
    }

    private String state() {
        List<String> incomplete = new ArrayList<>();
        TreeMap<String, ReplicaInfo> byNode = new TreeMap<>();
        replicas.forEach(
                replica -> byNode.merge(replica.node(), replica, (one, other) -> one.matchIndex() == 0 ? other : one));
        byNode.forEach((node, replica) -> {
            if (!complete.contains(node)) {
                String how = !isHeard(replica)
                        ? "does not answer"
                        : hasItsRole(replica) && replica.matchIndex() > 0 ? "is catching up" : "is being created";
                incomplete.add("the replica on " + node + " " + how);
            }
        });
        return complete.size() + " of " + Math.max(wanted, byNode.size()) + " replicas are complete"
                + (incomplete.isEmpty() ? "" : "; " + String.join("; ", incomplete));
    }
}
