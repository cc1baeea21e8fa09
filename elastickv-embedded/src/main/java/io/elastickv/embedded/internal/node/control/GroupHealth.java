package io.elastickv.embedded.internal.node.control;

import io.elastickv.api.ReplicaInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Polls a group's leader until all replicas have caught up or the time is over. A replica is complete if it was heard
 * since the first question, and has all that the leader had at the first answer: while there are writes none is ever
 * quite up to date. Used by one thread.
 */
final class GroupHealth {

    private final String name;
    private final int wanted;
    private final boolean everywhere;
    private long firstIndex = -1;
    private List<ReplicaInfo> replicas = List.of();
    private Duration asked = Duration.ZERO;
    private Set<String> complete = Set.of();

    /**
     * Nothing is known yet.
     *
     * @param name of the group, in words
     * @param wanted how many replicas it should have
     * @param everywhere whether each node is to have one
     */
    GroupHealth(String name, int wanted, boolean everywhere) {
        this.name = name;
        this.wanted = wanted;
        this.everywhere = everywhere;
    }

    /**
     * Takes what the leader says.
     *
     * @param answer null if there is none
     * @param asking since when it has been asked
     */
    void heard(@Nullable List<ReplicaInfo> answer, Duration asking) {
        if (answer == null || answer.isEmpty()) {
            return;
        }
        replicas = answer;
        asked = asking;
        if (firstIndex < 0) {
            // Not its commit index, which may be old if it has only just begun to lead.
            firstIndex = answer.stream()
                    .filter(ReplicaInfo::leader)
                    .mapToLong(ReplicaInfo::matchIndex)
                    .max()
                    .orElse(Long.MAX_VALUE);
        }
        Set<String> now = new HashSet<>();
        Set<String> incomplete = new HashSet<>();
        for (ReplicaInfo replica : answer) {
            boolean whole = isHeard(replica) && replica.voter() && replica.matchIndex() >= firstIndex;
            (whole ? now : incomplete).add(replica.node());
        }
        now.removeAll(incomplete); // the one that is made anew does not count before the lost one has gone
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

    /** Whether a leader has answered. */
    boolean isKnown() {
        return !replicas.isEmpty();
    }

    /** Whether there is nothing to wait for. */
    boolean isWhole() {
        return !replicas.isEmpty() && complete.size() == replicas.size() && complete.size() >= wanted;
    }

    /** Why the node does not have all that it is to have of the group; null if it does. */
    @Nullable
    String missing(String node) {
        if (replicas.isEmpty()) {
            return name + ": no leader answers";
        }
        boolean has = replicas.stream().anyMatch(replica -> replica.node().equals(node));
        boolean isComplete = has ? complete.contains(node) : !everywhere;
        return isComplete ? null : name + ": " + (has ? "" : "there is to be a replica on " + node + ", ") + state();
    }

    /** Why the group could not go on without {@code node}; null if it could, or has no replica there. */
    @Nullable
    String needed(String node) {
        if (replicas.isEmpty()) {
            return name + ": no leader answers";
        }
        if (replicas.stream().noneMatch(replica -> replica.node().equals(node))) {
            return null;
        }
        long left = complete.stream().filter(other -> !other.equals(node)).count();
        int quorum = majority(voters());
        return left >= quorum
                ? null
                : name + ": without node " + node + " " + left
                        + (left == 1 ? " complete replica" : " complete replicas") + " would be left, and " + quorum
                        + " are needed: " + state();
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
                        : replica.voter() && replica.matchIndex() > 0 ? "catches up" : "is being made";
                incomplete.add("that on " + node + " " + how);
            }
        });
        return complete.size() + " of " + Math.max(wanted, byNode.size()) + " replicas are complete"
                + (incomplete.isEmpty() ? "" : ", " + String.join(", ", incomplete));
    }
}
