package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.NodeReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ShippingGate.Lead;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Decides whether the nodes' answers to one survey form a consistent cut. */
final class Standings {
    private final Map<String, NodeReport> nodes;
    private final WaitPolicy policy;
    private final Map<Integer, List<ReplicaReport>> replicas = new TreeMap<>();
    private final SortedMap<Integer, ReplicaReport> leaders = new TreeMap<>();

    /** Evaluates the reports. For a replica without a report, {@code policy} knows its node's promised mode. */
    Standings(Map<String, NodeReport> nodes, WaitPolicy policy) {
        this.policy = policy;
        this.nodes = nodes;
        for (NodeReport node : nodes.values()) {
            node.replicas()
                    .forEach(replica -> replicas.computeIfAbsent(replica.group(), group -> new ArrayList<>())
                            .add(replica));
        }
        replicas.forEach((group, all) -> all.stream()
                .filter(this::isConfirmedLeader)
                .max(Comparator.comparingLong(ReplicaReport::term))
                .ifPresent(leader -> leaders.put(group, leader)));
    }

    /** No later leader can have been elected if a majority knows no later term. */
    private boolean isConfirmedLeader(ReplicaReport replica) {
        Lead lead = replica.lead();
        return lead != null
                && 2
                                * replicasOf(replica.group()).stream()
                                        .filter(other -> lead.voters().contains(other.member())
                                                && other.term() <= replica.term())
                                        .count()
                        > lead.voters().size();
    }

    /**
     * Keeps only the leaders that have committed nothing until a later survey. These leaders all stood still at the
     * instant between the surveys, so their stored entries form a cut.
     */
    void keepUnchangedUntil(Standings later) {
        leaders.values().removeIf(leader -> {
            ReplicaReport after = later.leaders.get(leader.group());
            return after == null
                    || !after.member().equals(leader.member())
                    || after.term() != leader.term()
                    || !later.lead(leader.group())
                            .committed()
                            .equals(lead(leader.group()).committed());
        });
    }

    /** Returns the nodes that have answered. */
    Set<String> nodes() {
        return nodes.keySet();
    }

    /**
     * Returns the groups that have a leader, in ascending order. A shard thus precedes the shards split off from it.
     */
    Set<Integer> groups() {
        return leaders.keySet();
    }

    ReplicaReport leader(int group) {
        return Objects.requireNonNull(leaders.get(group));
    }

    Lead lead(int group) {
        return Objects.requireNonNull(leader(group).lead());
    }

    List<ReplicaReport> replicasOf(int group) {
        return replicas.getOrDefault(group, List.of());
    }

    /** Returns whether the leaders store the catalog and every slot, so that no other group matters. */
    boolean isWhole() {
        BitSet stored = slots(ReplicaReport::owned);
        stored.or(slots(ReplicaReport::given));
        return leaders.containsKey(Catalog.GROUP) && stored.cardinality() == KeySlot.COUNT;
    }

    /** Returns whether every slot, every reported group and every group in the log has a confirmed leader. */
    boolean hasAllLeaders(Map<Integer, Position> positions) {
        return leaders.size() == replicas.size() && groups().containsAll(positions.keySet()) && isWhole();
    }

    private BitSet slots(Function<ReplicaReport, List<SlotRange>> kind) {
        BitSet slots = new BitSet();
        leaders.headMap(Catalog.GROUP)
                .values()
                .forEach(leader -> kind.apply(leader).forEach(range -> slots.set(range.first(), range.last() + 1)));
        return slots;
    }

    /** Returns whether other shards own all the data of a group that has a leader. */
    boolean isMergedAway(int group) {
        return leader(group).owned().isEmpty()
                && leader(group).given().stream()
                        .allMatch(range -> slots(ReplicaReport::owned).get(range.first()));
    }

    /** Returns whether the split that would create a group has not been committed. */
    boolean isUnborn(Position position) {
        return leaders.containsKey(position.parent())
                && lead(position.parent()).committed().index() < position.last().index();
    }

    /** Returns whether no group without a leader can have committed an unshipped entry. */
    boolean covers(Map<Integer, Position> positions) {
        return isWhole()
                || positions.entrySet().stream()
                        .allMatch(one -> leaders.containsKey(one.getKey())
                                || one.getValue().marked()
                                || isUnborn(one.getValue()));
    }

    /**
     * Returns whether this cut has all groups, and lies between the positions and a later cut with no recovery since.
     */
    boolean liesBetween(Map<Integer, Position> positions, Standings later) {
        return isWhole()
                && groups().containsAll(positions.keySet())
                && later.groups().containsAll(groups())
                && groups().stream().allMatch(group -> {
                    Position before = positions.get(group);
                    EntryId own = lead(group).stored();
                    EntryId after = later.lead(group).stored();
                    return (before == null || before.last().index() <= own.index())
                            && own.index() <= after.index()
                            && own.recoveries() == after.recoveries();
                });
    }

    /** Returns the groups in the log that were merged away, or whose split has failed. */
    List<Integer> ended(Map<Integer, Position> positions) {
        return !isWhole()
                ? List.of()
                : positions.entrySet().stream()
                        .filter(one -> !leaders.containsKey(one.getKey()) && !isUnborn(one.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
    }

    /** Returns a group's position after its stored entries are shipped. */
    Position next(int group, Position before) {
        Lead lead = lead(group);
        boolean stillMarked = before.marked()
                && before.last().configuration() == lead.members().version();
        return new Position(lead.stored(), lead.waits() && (stillMarked || allWait(lead.members())));
    }

    /** Returns whether every member would wait as the leader. Learners count, because a promotion acts at once. */
    boolean allWait(Configuration configuration) {
        if (configuration.waits()) {
            return configuration.members().stream().allMatch(policy::hasFence);
        }
        return !configuration.voters().isEmpty()
                && configuration.members().stream().allMatch(member -> {
                    NodeReport node = nodes.get(MemberId.node(member));
                    WaitMode promised = node != null && ShardMembers.isIn(member, node.directory())
                            ? node.promised()
                            : policy.announcedBy(member);
                    return promised.appliesTo(configuration.voters().size());
                });
    }

    /** Returns whether shipping a cut would change the positions or release an entry. */
    boolean differFrom(Map<Integer, Position> positions) {
        return !ended(positions).isEmpty()
                || groups().stream().anyMatch(group -> {
                    Position before = positions.get(group);
                    return before == null || !next(group, before).equals(before);
                });
    }

    /** Returns whether any leader commits only shipped entries. */
    boolean anyWaits() {
        return groups().stream().map(this::lead).anyMatch(Lead::waits);
    }

    /** Returns the approximate size that a new base would have. */
    long liveBytes() {
        return leaders.values().stream().mapToLong(ReplicaReport::liveBytes).sum();
    }
}
