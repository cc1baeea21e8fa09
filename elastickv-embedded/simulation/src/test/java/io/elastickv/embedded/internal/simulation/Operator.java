package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.MembershipCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes should host each Raft group, and reaches that placement one change at a time. The operator
 * creates replicas, asks the leader to add, promote and remove members, and deletes the unneeded replicas.
 *
 * <p>The operator can inspect every node directly, but learns a group's members only from committed configurations.
 */
final class Operator {

    private final Simulation simulation;
    private final SplittableRandom random;

    /** The nodes that should host each group. */
    private final List<TreeSet<Integer>> wanted = new ArrayList<>();

    /**
     * For each group, a map of every member that was seen in a committed configuration. The value is the latest commit
     * index at which the member still belonged to the group.
     */
    private final List<Map<String, Long>> seen = new ArrayList<>();

    private int keys;
    int changes;

    /** The number of attempts to delete a replica that was never seen in a committed configuration. */
    int abandoned;

    Operator(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        for (int group = 0; group < simulation.scenario.groups; group++) {
            wanted.add(new TreeSet<>());
            seen.add(new TreeMap<>());
        }
    }

    /** Places the initial replicas of a group, and returns their member IDs. */
    List<String> place(int group) {
        TreeSet<Integer> where = wanted.get(group);
        while (where.size() < simulation.scenario.replicas) {
            where.add(random.nextInt(simulation.scenario.nodes));
        }
        List<String> members = new ArrayList<>();
        for (int node : where) {
            String member = MemberId.of(simulation.nodes.get(node).name, "k0");
            simulation.nodes.get(node).holds.put(group, member);
            members.add(member);
        }
        return members;
    }

    /**
     * Moves a replica to another node. If the target already hosts the group, removes the replica temporarily instead.
     */
    void move(int group, int from, int to, long lastsNanos) {
        TreeSet<Integer> where = wanted.get(group);
        if (where.size() < 3 || !where.remove(from)) {
            return;
        }
        if (where.contains(to) || from == to) {
            simulation.time.after(lastsNanos, () -> {
                where.add(from);
            });
        } else {
            where.add(to);
        }
    }

    void work() {
        simulation.time.after(simulation.scenario.electionNanos / 8 + random.nextLong(200 * MILLI), () -> {
            for (int group = 0; group < simulation.scenario.groups; group++) {
                Replica leader = leader(group);
                if (leader != null) {
                    step(group, leader);
                }
            }
            work();
        });
    }

    /** Returns the leader with the highest term, or null if there is none or its process is not running. */
    @Nullable
    Replica leader(int group) {
        Replica best = null;
        for (Node node : simulation.nodes) {
            Replica replica = node.replica(group);
            if (replica != null
                    && replica.group.status().role() == Role.LEADER
                    && (best == null
                            || best.group.status().term()
                                    < replica.group.status().term())) {
                best = replica;
            }
        }
        return best != null && best.process.isRunning() ? best : null;
    }

    private void step(int group, Replica leader) {
        ReplicaStatus status = leader.group.status();
        Configuration committed = status.committedConfiguration();
        deleteRemoved(group, committed, status.commitIndex());
        if (!leader.group.members().configuration().equals(committed)) {
            return; // A membership change is in progress.
        }
        MemberChange change = next(group, leader, committed);
        if (change != null) {
            changes++;
            leader.process.onLoop(() -> leader.group.members().change(change, new MembershipCallback() {
                @Override
                public void committed() {
                    simulation.note(1);
                }

                @Override
                public void refused(String reason) {
                    simulation.note(2);
                }

                @Override
                public void unknown() {
                    simulation.note(3);
                }
            }));
        }
    }

    private @Nullable MemberChange next(int group, Replica leader, Configuration committed) {
        for (String learner : committed.learners()) {
            if (!lives(group, learner) || !isWanted(group, learner)) {
                return new MemberChange.Remove(learner);
            }
            return isCaughtUp(leader, learner) ? new MemberChange.Promote(learner) : null;
        }
        int living = 0;
        TreeSet<Integer> missing = new TreeSet<>(wanted.get(group));
        String surplus = null;
        for (String voter : committed.voters()) {
            boolean lives = lives(group, voter);
            if (lives && isWanted(group, voter)) {
                living++;
                missing.remove(simulation.numberOf(MemberId.node(voter)));
            } else if (surplus == null || !lives) {
                surplus = voter;
            }
        }
        for (int number : missing) {
            Node node = simulation.nodes.get(number);
            String held = node.holds.get(group);
            if (held == null) {
                String fresh = MemberId.of(node.name, "k" + ++keys);
                return node.create(group, fresh) ? new MemberChange.AddLearner(fresh) : null;
            }
            if (!committed.contains(held) && !seen.get(group).containsKey(held)) {
                return new MemberChange.AddLearner(held); // The replica exists, but was never added.
            }
        }
        return surplus != null
                        && living >= Math.min(2, wanted.get(group).size())
                        && missing.isEmpty()
                        && canVoteWithout(group, surplus, committed)
                ? new MemberChange.Remove(surplus)
                : null;
    }

    /**
     * Returns whether a majority of the remaining voters is running with an intact log. A real node makes the same
     * check before it removes a member.
     */
    private boolean canVoteWithout(int group, String voter, Configuration committed) {
        Configuration without = committed.without(voter);
        long able = without.voters().stream()
                .filter(each -> {
                    Replica replica = simulation.node(MemberId.node(each)).replica(group);
                    return lives(group, each)
                            && replica != null
                            && !replica.group.status().memoryLost();
                })
                .count();
        return able > without.voters().size() / 2;
    }

    private boolean lives(int group, String member) {
        Node node = simulation.node(MemberId.node(member));
        return member.equals(node.holds.get(group));
    }

    private boolean isWanted(int group, String member) {
        return wanted.get(group).contains(simulation.numberOf(MemberId.node(member)));
    }

    private static boolean isCaughtUp(Replica leader, String member) {
        for (PeerProgress progress : leader.group.members().progress()) {
            if (progress.peer().equals(member)) {
                return progress.caughtUp();
            }
        }
        return false;
    }

    /**
     * Deletes the replicas whose removal is committed. A removed member never rejoins its group.
     *
     * <p>Also deletes an unwanted replica that the operator has never seen in a committed configuration. Such a replica
     * is at most a learner. If its addition commits later, {@link #next} removes the learner.
     */
    private void deleteRemoved(int group, Configuration committed, long commitIndex) {
        Map<String, Long> members = seen.get(group);
        for (String member : committed.members()) {
            members.merge(member, commitIndex, Math::max);
        }
        for (Node node : simulation.nodes) {
            String held = node.holds.get(group);
            if (held != null && !committed.contains(held)) {
                Long when = members.get(held);
                if (when == null ? !isWanted(group, held) : when < commitIndex) {
                    abandoned += when == null ? 1 : 0;
                    node.drop(group);
                }
            }
        }
    }

    /** Returns whether every group is healthy and has enough replicas to survive the loss of any one replica. */
    boolean canLoseOne() {
        return wanted.stream().allMatch(where -> where.size() >= 3) && allGroupsHealthy();
    }

    /** Returns whether every group has exactly its intended replicas, and every replica has all committed entries. */
    boolean allGroupsHealthy() {
        for (int group = 0; group < simulation.scenario.groups; group++) {
            if (!isHealthy(group)) {
                return false;
            }
        }
        return true;
    }

    private boolean isHealthy(int group) {
        Replica leader = leader(group);
        if (leader == null) {
            return false;
        }
        ReplicaStatus status = leader.group.status();
        Configuration committed = status.committedConfiguration();
        if (!leader.group.members().configuration().equals(committed)
                || !committed.learners().isEmpty()
                || committed.voters().size() != wanted.get(group).size()) {
            return false;
        }
        for (String voter : committed.voters()) {
            Replica replica = simulation.node(MemberId.node(voter)).replica(group);
            if (!lives(group, voter)
                    || !isWanted(group, voter)
                    || replica == null
                    || replica.group.status().memoryLost()) {
                return false;
            }
        }
        for (PeerProgress progress : leader.group.members().progress()) {
            if (progress.matchIndex() < status.commitIndex()) {
                return false;
            }
        }
        return true;
    }
}
