package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.PairVerdicts;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the local voter of a two-voter group continue without its partner, if the voter wins the verdict in the meeting
 * place (ADR 0082). A false suspicion is safe. Used only by the polling thread.
 */
final class PairArbiter {

    private static final Logger LOG = LoggerFactory.getLogger(PairArbiter.class);

    private final LifecycleContext context;
    private final RecordStore records;
    private final Durations<String> absences = new Durations<>();
    private final Durations<Map.Entry<Integer, Pair>> changes = new Durations<>();
    private boolean busy;

    PairArbiter(LifecycleContext context, RecordStore records) {
        this.context = context;
        this.records = records;
    }

    /** Returns whether the last step has found a pair to end, so that the next step must follow soon. */
    boolean isBusy() {
        return busy;
    }

    void step(ClusterRecord seen, NodeView view) throws IOException {
        Map<Integer, Pair> pairs = new TreeMap<>(context.node().pairs());
        List<String> absent = pairs.values().stream()
                .map(Pair::partner)
                .filter(partner -> !isPresent(partner, view))
                .toList();

        Set<String> lost = absences.lasting(absent, patienceNanos(view, pairs.keySet()), context.nanos());
        // A partner that has committed its own removal may have deleted its replica before this voter learned of that.
        Set<Map.Entry<Integer, Pair>> stuck = changes.lasting(
                pairs.entrySet().stream()
                        .filter(pair -> pair.getValue().changing())
                        .map(pair -> Map.entry(pair.getKey(), pair.getValue()))
                        .toList(),
                RecoveryTimes.STUCK_CHANGE_NANOS,
                context.nanos());
        // The winner uses its verdict even if the partner is back, because the partner could never win this pair.
        pairs.entrySet()
                .removeIf(pair -> !lost.contains(pair.getValue().partner())
                        && !stuck.contains(pair)
                        && !RecordMachine.hasWon(seen, pair.getKey(), pair.getValue()));
        busy = !pairs.isEmpty();
        if (pairs.isEmpty()) {
            return;
        }
        ClusterRecord decided = records.update(record -> {
            if (!hasLostToAPartner(record.verdicts, pairs)) {
                RecordMachine.claimVerdicts(record, context.id(), view.cluster(), pairs);
            }
        });
        if (!decided.isRunning(view.cluster())) {
            return;
        }
        pairs.entrySet().removeIf(pair -> !RecordMachine.hasWon(decided, pair.getKey(), pair.getValue()));
        if (pairs.entrySet().stream().anyMatch(pair -> !seen.verdicts.holds(pair.getKey(), pair.getValue()))) {
            LOG.info(
                    "node {} continues without {}, as decided in the meeting place. No write is lost",
                    context.name(),
                    pairs.values().stream()
                            .map(pair -> MemberId.node(pair.partner()))
                            .distinct()
                            .toList());
        }
        pairs.forEach(context.node()::outlive);
    }

    private long patienceNanos(NodeView view, Set<Integer> claimable) {
        int present = view.members(true).size();
        if (present == 1
                && !view.hasMajorities()
                && !claimable.containsAll(context.node().unavailableGroups())) {
            return RecoveryTimes.INCOMPLETE_PATIENCE_NANOS;
        }
        return 2 * present < view.members().size()
                ? RecoveryTimes.MINORITY_PATIENCE_NANOS
                : RecoveryTimes.VERDICT_PATIENCE_NANOS;
    }

    /** A verdict also decides the groups that its winner has not claimed yet, until the loser has seen the outcome. */
    private boolean hasLostToAPartner(PairVerdicts verdicts, Map<Integer, Pair> pairs) {
        List<String> partners = pairs.values().stream()
                .map(pair -> MemberId.node(pair.partner()))
                .toList();
        return verdicts.byGroup().entrySet().stream()
                .anyMatch(won -> partners.contains(MemberId.node(won.getValue().self()))
                        && context.node().isStillLoserOf(won.getKey().intValue(), won.getValue()));
    }

    private static boolean isPresent(String member, NodeView view) {
        LocalNode.Peer peer = view.present().get(MemberId.node(member));
        return peer != null && ShardMembers.isIn(member, peer.id());
    }
}
