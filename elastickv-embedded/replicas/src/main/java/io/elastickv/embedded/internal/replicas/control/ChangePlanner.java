package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next membership change that a shard's leader makes. The decision is a pure function of the leader's
 * observations, so a new leader continues where the previous leader stopped.
 *
 * <p>A leader replaces a member whose data directory was lost in these steps:
 *
 * <ul>
 *   <li>The leader creates a new replica on the lost member's node, and adds the replica as a learner.
 *   <li>When the learner has caught up, the leader removes the lost member.
 *   <li>The leader promotes the learner to a voter.
 * </ul>
 *
 * <p>The leader removes a lost member before promoting its replacement, so that the majority never gets larger. For
 * example, a group of three voters needs two votes. Promoting first would give the group four voters, which need three
 * votes. Removing first also takes the vote away from the lost member as early as possible.
 *
 * <p>A learner is promoted to a voter once it has caught up. A learner on a disposable node stands by instead, until
 * the placement driver asks for a voter on that node.
 *
 * <p>A learner can lose its data directory too. The leader then adds a second learner on the same node, and afterwards
 * removes the first learner.
 */
final class ChangePlanner {

    /** The planner's decision. */
    sealed interface Step {}

    /** No action is needed or possible at the moment. */
    record Rest() implements Step {}

    /**
     * Creates a replica and adds it as a learner.
     *
     * @param node the node on which to create the replica
     * @param key the key of the new replica
     */
    record Make(String node, ReplicaKey key) implements Step {}

    /** Proposes a membership change. */
    record Change(MemberChange change) implements Step {}

    /**
     * The outcome of a requested membership change for which the leader has nothing to do right now. The change is
     * complete, impossible or still pending.
     *
     * @param state {@code DONE}, {@code REFUSED} if the change can never succeed, or {@code LATER}
     * @param why a human-readable explanation
     */
    record Answer(State state, String why) implements Step {}

    /**
     * The leader's observations.
     *
     * @param configuration the configuration in effect
     * @param committed whether that configuration is committed
     * @param directories the ID of the current data directory of each cluster member, by node name
     * @param reachable the nodes that are reachable and use their current data directory, including this node
     * @param progress the replication progress of the other members, by member ID
     * @param heard the members that have responded recently, including the leader
     * @param standby the nodes whose learners must not be promoted
     */
    record LeaderView(
            Configuration configuration,
            boolean committed,
            Map<String, String> directories,
            Set<String> reachable,
            Map<String, PeerProgress> progress,
            Set<String> heard,
            Set<String> standby) {

        boolean isLost(String member) {
            String directory = directories.get(MemberId.node(member));
            return directory == null || !ShardMembers.isIn(member, directory);
        }

        @Nullable
        String memberOn(String node, List<String> among, boolean lost) {
            for (String member : among) {
                if (MemberId.node(member).equals(node) && isLost(member) == lost) {
                    return member;
                }
            }
            return null;
        }

        /**
         * Returns whether the member can help form a majority. The member must be responding, and must still have every
         * log entry that it has acknowledged.
         *
         * <p>A new leader treats its election as the last contact with every follower, even with a dead follower. The
         * member must therefore also have acknowledged an entry to this leader.
         */
        boolean canVote(String member) {
            PeerProgress peer = progress.get(member);
            return heard.contains(member) && (peer == null || (peer.remembers() && peer.matchIndex() > 0));
        }

        /** Returns whether the member is the only member of the group on its node. */
        boolean isAlone(String member) {
            String node = MemberId.node(member);
            return configuration.members().stream()
                            .filter(other -> MemberId.node(other).equals(node))
                            .count()
                    == 1;
        }

        boolean hasCaughtUp(String member) {
            PeerProgress peer = progress.get(member);
            return peer != null && peer.caughtUp() && heard.contains(member);
        }

        Make make(String node) {
            return new Make(node, ReplicaKey.added(directories.getOrDefault(node, ""), configuration.version() + 1));
        }
    }

    private ChangePlanner() {}

    /** Returns whether {@link #repair} may find work to do for this configuration. */
    static boolean needsRepair(Configuration configuration, Map<String, String> directories, Set<String> standby) {
        if (configuration.learners().stream().anyMatch(learner -> !standby.contains(MemberId.node(learner)))) {
            return true;
        }
        for (String member : configuration.members()) {
            String directory = directories.get(MemberId.node(member));
            if (directory != null && !ShardMembers.isIn(member, directory)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the next step towards replacing the members whose data directory was lost and promoting the learners. */
    static Step repair(LeaderView observations) {
        Configuration configuration = observations.configuration();
        if (!observations.committed()) {
            return new Rest();
        }
        for (String learner : configuration.learners()) {
            String node = MemberId.node(learner);
            if (!observations.isLost(learner)) {
                if (observations.hasCaughtUp(learner)) {
                    String lost = observations.memberOn(node, configuration.voters(), true);
                    if (lost != null) {
                        return new Change(new MemberChange.Remove(lost));
                    }
                    if (!observations.standby().contains(node)) {
                        return new Change(new MemberChange.Promote(learner));
                    }
                }
            } else if (observations.isAlone(learner)) {
                // This learner's data directory was lost, so create a new replica on the same node. Remove the old
                // learner from the Raft configuration only after the new one has been added. If it were removed first,
                // nothing would remind this leader or a later leader that the node needs a replica.
                if (observations.reachable().contains(node)) {
                    return observations.make(node);
                }
            } else {
                return new Change(new MemberChange.Remove(learner));
            }
        }
        for (String voter : configuration.voters()) {
            String node = MemberId.node(voter);
            if (!observations.isLost(voter) || observations.memberOn(node, configuration.learners(), false) != null) {
                continue;
            }
            if (observations.memberOn(node, configuration.voters(), false) != null) {
                return new Change(new MemberChange.Remove(voter));
            }
            if (observations.reachable().contains(node)) {
                return observations.make(node);
            }
        }
        return new Rest();
    }

    /**
     * Returns requests to create this shard's replicas on the nodes that may have missed the split that created the
     * shard.
     *
     * <p>A node normally creates its replica of the new shard when it applies the parent shard's split entry. A lagging
     * node may skip that entry by installing a later snapshot, and then creates no replica.
     *
     * <p>When a follower of a newly split shard does not respond, the leader cannot tell whether that replica is slow
     * or was never created. If the follower's node is reachable, the leader therefore asks that node to create the
     * replica. The request is harmless if the replica exists, because the node checks for that first.
     *
     * @param first the shard's configuration at the time of the split
     */
    static List<Make> missingSinceSplit(LeaderView observations, Configuration first) {
        List<Make> unmade = new ArrayList<>();
        for (String member : first.members()) {
            String node = MemberId.node(member);
            if (observations.configuration().contains(member)
                    && !observations.isLost(member)
                    && !observations.heard().contains(member)
                    && observations.reachable().contains(node)) {
                unmade.add(new Make(node, ReplicaKey.parse(MemberId.key(member))));
            }
        }
        return unmade;
    }

    /** Returns the next step towards adding a voter on {@code node}, or a learner if the node stands by. */
    static Step add(LeaderView observations, String node) {
        Configuration configuration = observations.configuration();
        if (!observations.directories().containsKey(node)) {
            return new Answer(State.REFUSED, "there is no node " + node + " that stores data");
        }
        if (observations.memberOn(node, configuration.voters(), false) != null) {
            return observations.committed()
                    ? new Answer(State.DONE, "there is a replica on node " + node)
                    : new Answer(State.LATER, "the promotion of the new replica to a voter is being committed");
        }
        String learner = observations.memberOn(node, configuration.learners(), false);
        if (learner != null
                && observations.standby().contains(node)
                && observations.committed()
                && observations.hasCaughtUp(learner)) {
            return new Answer(State.DONE, "there is a non-voting replica on node " + node);
        }
        if (learner != null) {
            PeerProgress peer = observations.progress().get(learner);
            return new Answer(
                    State.LATER,
                    "the replica on node " + node + " is catching up"
                            + (peer == null ? "" : " and has the log up to entry " + peer.matchIndex()));
        }
        if (!observations.committed()) {
            return new Answer(State.LATER, "another membership change is being committed");
        }
        if (!observations.reachable().contains(node)) {
            return new Answer(State.LATER, "node " + node + " cannot be reached");
        }
        return observations.make(node);
    }

    /**
     * Returns the next step towards removing the replica on {@code node}.
     *
     * @param leastVoters the number of nodes that must still have a voter after a voter has been removed
     */
    static Step remove(LeaderView observations, String node, int leastVoters) {
        Configuration configuration = observations.configuration();
        String voter = observations.memberOn(node, configuration.voters(), true);
        if (voter == null) {
            voter = observations.memberOn(node, configuration.voters(), false);
        }
        String member = voter;
        for (String learner : configuration.learners()) {
            if (member == null && MemberId.node(learner).equals(node)) {
                member = learner;
            }
        }
        if (member == null) {
            return observations.committed()
                    ? new Answer(State.DONE, "there is no replica on node " + node)
                    : new Answer(State.LATER, "the removal is being committed");
        }
        if (configuration.voters().equals(List.of(member))) {
            return new Answer(State.REFUSED, "the replica on node " + node + " is the last one");
        }
        if (!observations.committed()) {
            return new Answer(State.LATER, "another membership change is being committed");
        }
        Configuration without = configuration.without(member);
        int remaining = ShardMembers.nodes(without).size();
        if (configuration.isVoter(member) && remaining < leastVoters) {
            // Learners are promoted once they have caught up, so the removal may become possible.
            boolean impossible = remaining + without.learners().size() < leastVoters;
            return new Answer(
                    impossible ? State.REFUSED : State.LATER,
                    "the replica on node " + node + " is still needed, because only " + remaining + " of " + leastVoters
                            + " replicas would remain");
        }
        long able = without.voters().stream().filter(observations::canVote).count();
        if (configuration.isVoter(member) && able < without.voters().size() / 2 + 1) {
            return new Answer(
                    State.LATER,
                    "without node " + node + ", only " + able + " of "
                            + without.voters().size() + " replicas could vote now, which is not a majority");
        }
        return new Change(new MemberChange.Remove(member));
    }
}
