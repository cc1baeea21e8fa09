package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.LostMajority;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.membership.LossWitnesses.Objection;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.ControlProtocol;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.replicas.control.Survivors;
import io.elastickv.embedded.internal.replicas.control.Survivors.ContinueAlone;
import io.elastickv.embedded.internal.replicas.control.Survivors.Replica;
import io.elastickv.embedded.internal.replicas.control.Survivors.Report;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the recovery from a lost majority. For each affected group, this class finds the most complete surviving
 * replica and restarts the group from that replica. Only an operator starts a recovery. Thread-safe; the methods block.
 *
 * <p>A recovery starts only if every node of the cluster has either responded or been declared lost by the operator. It
 * is not enough to ask the nodes that are known to hold a group's replicas. The group may have moved to other nodes
 * without the old replicas knowing, and may still exist on a silent node.
 */
public final class LostMajorities {

    private static final Logger LOG = LoggerFactory.getLogger(LostMajorities.class);

    /** The time allowed for the other surviving nodes to notice a member's death after this node has noticed it. */
    private static final long DETECTION_LAG_NANOS = 3_000_000_000L;

    /**
     * A Raft group that has lost its majority. The record holds the group's newest configuration and the most complete
     * surviving replica.
     */
    private record Group(
            int id,
            Configuration members,
            Set<String> lost,
            @Nullable String survivor,
            @Nullable Replica left) {

        LostMajority describe() {
            return new LostMajority(
                    GroupName.of(id),
                    List.copyOf(lost),
                    Optional.ofNullable(survivor),
                    left == null ? 0 : left.lastIndex(),
                    left == null ? Instant.EPOCH : Instant.ofEpochMilli(left.millis()));
        }
    }

    private final String self;
    private final Environment environment;
    private final Membership membership;
    private final Peers peers;
    private final ControlProtocol control;
    private final Router router;
    private final Runnable notifyPeers;

    /**
     * Creates an instance.
     *
     * @param notifyPeers schedules sending this node's status to the other nodes
     */
    public LostMajorities(
            String self,
            Membership membership,
            Peers peers,
            ControlProtocol control,
            Router router,
            Runnable notifyPeers) {
        this.environment = control.environment();
        this.self = self;
        this.membership = membership;
        this.peers = peers;
        this.control = control;
        this.router = router;
        this.notifyPeers = notifyPeers;
    }

    /** Implements {@link io.elastickv.api.ClusterView#lostMajorities}. */
    public List<LostMajority> find(Set<String> lostNodes, long deadlineNanos) {
        return confirmed(lostNodes, deadlineNanos).stream().map(Group::describe).toList();
    }

    /** Implements {@link io.elastickv.api.ClusterAdmin#goOnWithout}. */
    public List<LostMajority> goOnWithout(Set<String> lostNodes, long deadlineNanos) {
        List<Group> affected = confirmed(lostNodes, deadlineNanos);
        List<Group> groups = affected;
        List<LostMajority> losses = groups.stream().map(Group::describe).toList();
        if (groups.isEmpty()) {
            return losses;
        }
        losses.forEach(
                loss -> LOG.warn("node {}: the cluster continues without a lost majority. {}", self, loss.loss()));
        // First declare the data directories of the lost nodes invalid. None of the lost nodes can then rejoin with its
        // old data during the recovery.
        membership.identities().abandon(lostNodes);
        notifyPeers.run();
        while (true) {
            String problem = "";
            for (Group group : groups) {
                if (group.survivor != null) {
                    problem = GroupName.of(group.id) + ": " + goOn(group.survivor, group, deadlineNanos);
                }
            }
            if (problem.isEmpty()) {
                return affected.stream()
                        .map(group -> outcome(group, deadlineNanos))
                        .toList();
            }
            if (!environment.awaitRetry(Backoff.STANDARD, deadlineNanos)) {
                throw new UnavailableException(
                        problem + ". The recovery continues in the background; repeat the request to wait for it");
            }
            groups = lost(lostNodes, ask(lostNodes, deadlineNanos));
        }
    }

    /**
     * Returns the groups that have no majority without {@code lostNodes}. Waits until the surviving nodes confirm that
     * those nodes are lost. Changes nothing.
     */
    private List<Group> confirmed(Set<String> lostNodes, long deadlineNanos) {
        long refuseAtNanos = environment.nanoTime() + DETECTION_LAG_NANOS;
        while (true) {
            check(lostNodes);
            Map<String, Report> reports = ask(lostNodes, deadlineNanos);
            List<Group> groups = lost(lostNodes, reports);
            Set<String> suspects = new TreeSet<>(lostNodes);
            Set<Integer> ids = new TreeSet<>();
            for (Group group : groups) {
                ids.add(group.id);
                // A voter whose node is missing from this node's member list counts as lost, even if the operator did
                // not name that node. Have the surviving nodes confirm the loss of these nodes too.
                group.lost.stream()
                        .filter(node -> membership.identities().nodeIdOf(node) == null)
                        .forEach(suspects::add);
            }
            Objection objection = new LossWitnesses(reports, peers::liveStatus).objection(suspects, ids);
            if (objection == null) {
                return groups;
            }
            long nextNanos = environment.nanoTime() + 2 * Backoff.STANDARD.firstNanos();
            if (nextNanos - deadlineNanos >= 0
                    || (objection.refutes() && nextNanos - refuseAtNanos >= 0)
                    || !environment.pause(Backoff.STANDARD.firstMillis())) {
                throw objection.refutes() ? invalid(objection.text()) : new UnavailableException(objection.text());
            }
        }
    }

    /**
     * Describes a restarted group. A replica that has missed a split or a merge does not count as a survivor. That
     * shows only after the restart, because the change may be among the entries that the replica has yet to apply.
     */
    private LostMajority outcome(Group group, long deadlineNanos) {
        ShardRoute route = router.route(group.id);
        if (route == null || group.survivor == null || group.id == Catalog.GROUP) {
            return group.describe();
        }
        long epoch = route.ownershipEpoch();
        Ownership own =
                control.ownership(Objects.requireNonNullElse(route.leader(), group.survivor), group.id, deadlineNanos);
        if (own == null || own.epoch() >= epoch || own.slots().equals(route.slots())) {
            return group.describe();
        }
        LOG.error(
                "node {}: the last replica of {} has missed a split or a merge, so the shard has the wrong slots."
                        + " Restore a backup into a new cluster",
                self,
                GroupName.of(group.id));
        return new Group(group.id, group.members, group.lost, null, null).describe();
    }

    private void check(Set<String> lostNodes) {
        for (String node : lostNodes) {
            String directory = membership.identities().nodeIdOf(node);
            if (directory == null) {
                throw invalid("lost node " + node + ": there is no such member");
            }
            if (node.equals(self) || directory.equals(peers.liveDirectory(node))) {
                throw invalid("lost node " + node + ": it is connected, so it is not lost. Do not name a node that has"
                        + " returned with an empty data directory");
            }
        }
    }

    private static InvalidRequestException invalid(String message) {
        return new InvalidRequestException(InvalidRequestException.Reason.INVALID_ARGUMENT, message);
    }

    private String goOn(String survivor, Group group, long deadlineNanos) {
        ContinueAlone request = new ContinueAlone(group.id, group.members.version());
        Answer answer;
        if (survivor.equals(self)) {
            answer = membership.survivors().continueAlone(request);
        } else {
            byte[] bytes = control.ask(survivor, RpcMethods.CONTINUE_ALONE, request.encode(), deadlineNanos);
            answer = bytes == null ? null : ReplicaProtocol.answer(ByteBuffer.wrap(bytes));
        }
        return answer == null ? "node " + survivor + " does not answer" : answer.text();
    }

    /** Returns the reports of all members that are not named as lost. */
    private Map<String, Report> ask(Set<String> lostNodes, long deadlineNanos) {
        ClusterLayout layout = Objects.requireNonNull(membership.layout());
        Map<String, Report> left = new TreeMap<>();
        while (true) {
            Set<String> unheard = new TreeSet<>();
            for (Member member : layout.members()) {
                String node = member.name();
                if (!lostNodes.contains(node) && !left.containsKey(node)) {
                    Report answer = left(node, deadlineNanos);
                    if (answer == null) {
                        unheard.add(node);
                    } else {
                        left.put(node, answer);
                    }
                }
            }
            if (unheard.isEmpty()) {
                return left;
            }
            if (!environment.awaitRetry(Backoff.STANDARD, deadlineNanos)) {
                throw new UnavailableException("nodes " + unheard
                        + " do not answer, and may hold the data that seems to be lost."
                        + " Start these nodes. If their data is gone permanently, repeat the request and"
                        + " name them as lost. A node that runs release 0.0.1 cannot"
                        + " answer this request and must be upgraded first");
            }
        }
    }

    private @Nullable Report left(String node, long deadlineNanos) {
        if (node.equals(self)) {
            return membership.survivorReport();
        }
        byte[] answer = control.ask(node, RpcMethods.SURVIVING_REPLICAS, new byte[0], deadlineNanos);
        return answer == null ? null : Survivors.decode(answer);
    }

    private List<Group> lost(Set<String> lostNodes, Map<String, Report> reports) {
        Map<String, List<Replica>> left = new TreeMap<>();
        reports.forEach((node, report) -> left.put(node, report.replicas()));
        Map<Integer, Configuration> newest = new TreeMap<>(membership.members().all());
        left.values()
                .forEach(all -> all.forEach(replica -> newest.merge(
                        replica.group(),
                        replica.committed(),
                        (known, other) -> other.version() > known.version() ? other : known)));
        List<Group> groups = new ArrayList<>();
        newest.forEach((id, configuration) -> {
            Set<String> lost = new TreeSet<>();
            Set<String> forgetful = new TreeSet<>();
            for (String voter : configuration.voters()) {
                String node = MemberId.node(voter);
                if (lostNodes.contains(node) || !isThere(voter)) {
                    lost.add(node);
                } else if (left.getOrDefault(node, List.of()).stream()
                        .anyMatch(replica -> replica.group() == id && replica.forgetful())) {
                    forgetful.add(node);
                }
            }
            if (!canElect(configuration.voters().size(), lost.size(), forgetful.size())) {
                lost.addAll(forgetful);
                groups.add(survivor(id, configuration, lost, left));
            }
        });
        return groups;
    }

    /**
     * Returns whether a group can elect a leader, assuming that the operator accepts the loss of log entries that were
     * not synced to disk. {@code lost} is the number of voters that are gone. {@code forgetful} is the number of
     * remaining voters that may have lost unsynced entries.
     *
     * <p>A remaining majority is not always enough. For example, take three voters: A is gone, B may have lost unsynced
     * entries, and C has lost nothing. A and B may have committed an entry that C never received. If B has lost that
     * entry, only A still has it. B and C therefore wait for A, and never elect a leader.
     */
    public static boolean canElect(int voters, int lost, int forgetful) {
        int quorum = voters / 2 + 1;
        int there = voters - lost;
        return voters == 0 || (there >= quorum && (there - forgetful >= quorum || forgetful > voters - quorum));
    }

    /**
     * Returns whether the replica with the Raft member ID {@code member} still has its data. The result is false if the
     * replica's node has since lost its data directory or left the cluster.
     */
    private boolean isThere(String member) {
        String nodeId = membership.identities().nodeIdOf(MemberId.node(member));
        return nodeId != null && ShardMembers.isIn(member, nodeId);
    }

    private static Group survivor(int id, Configuration members, Set<String> lost, Map<String, List<Replica>> left) {
        String survivor = null;
        Replica best = null;
        for (Map.Entry<String, List<Replica>> node : left.entrySet()) {
            for (Replica replica : node.getValue()) {
                if (replica.group() == id && replica.usable() && replica.isMoreCompleteThan(best)) {
                    best = replica;
                    survivor = node.getKey();
                }
            }
        }
        return new Group(id, members, lost, survivor, best);
    }
}
