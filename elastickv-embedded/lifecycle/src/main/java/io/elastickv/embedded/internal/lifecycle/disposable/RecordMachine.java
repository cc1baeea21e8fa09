package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.RecoveryPlan.Need;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.PairVerdicts;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The transitions of the {@link ClusterRecord}, which decide who may serve, and from which state (ADR 0096). Each
 * transition runs inside one compare-and-set, and checks its own preconditions, so it may be repeated or delayed at
 * will. The class has no state, does no I/O and reads no clock.
 */
final class RecordMachine {
    /** Stands for the number of losses on a node that has never read the record. */
    static final long UNKNOWN_LOSSES = -1;

    /** How far the entries' versions skip ahead if the founder's clock is behind the previous cluster's clocks. */
    private static final long SKIP_MILLIS = 60_000;

    private static final long ZONE_HOURS = 24;

    /** The next step of a recovery. */
    enum Step {
        WAIT,
        /** Every group has a leader. */
        FINISH,
        REPORT_LOSS,
        ACCEPT_LOSS,
        DISMISS,
        ASSIGN
    }

    private RecordMachine() {}

    // ---- membership

    /** Lists a node and answers the roll call, unless the node is dismissed. Returns whether the node is listed. */
    static boolean register(ClusterRecord record, Instance self, NodeView view, long knownLosses) {
        if (record.isRebuilt() && view.held() && !view.cluster().isEmpty()) {
            // This founder's claim is lost. Its cluster has served nothing, and must not resume from its directory.
            record.addFormer(view.cluster());
            if (record.isRunning(view.cluster())) {
                record.stop(true);
            }
        }
        boolean isVacant = record.state == State.NEW || record.isRunning(LostRecord.UNKNOWN_CLUSTER);
        if (view.isInCluster() && isVacant && !record.former.contains(view.cluster())) {
            // The cluster is older than its meeting place. A founder has served nothing yet, and gives way.
            record.start(view.cluster());
        }
        if (dismissal(record, self, view, knownLosses) != null) {
            return false;
        }
        record.instances.put(self.id(), self.asMember(record.isRunning(view.cluster())));
        answer(record, self.id());
        return true;
    }

    /** Returns why a node must stop serving, or null if the node may continue. */
    static @Nullable String dismissal(ClusterRecord record, Instance self, NodeView view, long knownLosses) {
        boolean runs = record.isRunning(view.cluster());
        boolean missedDecision = runs
                && knownLosses != UNKNOWN_LOSSES
                && record.losses > knownLosses
                && !record.instances.containsKey(self.id());
        if (missedDecision || (record.state == State.RUNNING && record.dismissed.contains(self.directory()))) {
            return "the cluster has declared this node lost and continues without it";
        } else if (runs || view.cluster().isEmpty()) {
            return null;
        } else if (view.held()) {
            return record.founder.equals(self.id()) ? null : "another node has founded the cluster";
        }
        return record.former.contains(view.cluster())
                ? "the cluster " + view.cluster() + " has ended, and its successor continues from the meeting place"
                : "the meeting place belongs to another cluster than " + view.cluster()
                        + ", and each cluster needs its own meeting place";
    }

    /** Removes what has become obsolete, on behalf of the catalog's leader in an available cluster. */
    static void tidy(ClusterRecord record, NodeView view, Collection<String> strangers) {
        record.accepted &= record.recovering;
        record.lossPending &= record.recovering;
        record.lost.clear();
        if (!record.recovering) {
            // The next recovery must know that a member is fenced for as long as the catalog lists that member.
            record.dismissed.retainAll(view.members().values().stream()
                    .map(ReplicaKey::directoryOf)
                    .toList());
        }
        // If a member stays after all, the last batch must not end the cluster.
        if ((record.isSealed() && !view.isAllDraining()) || (record.isRebuilt() && record.allowsLog())) {
            record.pending = PendingSave.NONE;
        }
        strangers.forEach(record::unlist);
    }

    /** Remembers a zone for a day, because a rollout or an autoscaler may empty the zone for a while. */
    static void noteZone(ClusterRecord record, String zone, long wallMillis) {
        if (ClusterFeature.GROUP_RECOVERY.isIn(record.version)
                && !record.zones.keySet().equals(Set.of(zone))) {
            long hour = TimeUnit.MILLISECONDS.toHours(Math.max(wallMillis, record.highMillis));
            if (!zone.isEmpty()) {
                record.zones.put(zone, hour);
            }
            record.zones.values().removeIf(seen -> hour - seen > ZONE_HOURS);
        }
    }

    /** Removes a node that will never serve again, and whose data is safe elsewhere. */
    static void leave(ClusterRecord record, String id, NodeView view) {
        if (view.held() && record.isRunning(view.cluster())) {
            record.stop(true); // The new cluster has served nothing, so the meeting place still has all its data.
        }
        record.unlist(id);
    }

    static boolean mayShip(ClusterRecord record, String id, String cluster) {
        return record.instances.containsKey(id) && (record.founder.equals(id) || record.isRunning(cluster));
    }

    // ---- the roll call

    /**
     * Replaces a roll call. A member answers for the nodes that it reaches, which spares a large cluster their writes.
     */
    static void openRollCall(ClusterRecord record, long replaced, NodeView view) {
        if (record.rollCall == replaced) {
            record.openRollCall();
            record.members().stream()
                    .filter(one ->
                            view.isInCluster() && record.rebuildsGroups() && view.isPresent(one.name(), one.id()))
                    .forEach(one -> answer(record, one.id()));
        }
    }

    static void answer(ClusterRecord record, String id) {
        if (record.rollCall != 0) {
            record.answered.add(id);
        }
    }

    static void noteProgress(ClusterRecord record, ClusterRecord seen, long seconds) {
        if (record.rollCall == seen.rollCall && record.watchedSeconds == seen.watchedSeconds) {
            record.watchedSeconds = seconds;
        }
    }

    static void closeRollCall(ClusterRecord record, long number) {
        if (record.rollCall == number) {
            record.closeRollCall();
        }
    }

    // ---- founding and ending

    /**
     * Makes a node the founder if no other instance can serve. Returns the time above which its versions start, or
     * nothing if the node has not become the founder.
     *
     * @param clockIsBehind whether the node has read a record with a later time than {@code wallMillis}
     */
    static OptionalLong claimFounding(
            ClusterRecord record, String id, String cluster, Silence silence, long wallMillis, boolean clockIsBehind) {
        // The founder must be listed in the record, or a roll call could not detect its crash.
        if (record.state == State.RUNNING || !record.instances.containsKey(id)) {
            return OptionalLong.empty();
        }
        silence.silent(record, Length.FULL).forEach(one -> record.unlist(one.id()));
        // A founder needs no fence: it serves only after a write to this record, and its successor takes the log over.
        if (silence.silent(record, Length.STRICT).stream()
                .anyMatch(one -> one.id().equals(record.founder))) {
            record.unlist(record.founder);
        }
        // A member of the previous cluster may serve until it has read the record and removed itself.
        if (!record.founder.isEmpty() || !record.members().isEmpty()) {
            return OptionalLong.empty();
        }
        long floor = record.state == State.NEW
                ? 0
                : clockIsBehind ? record.highMillis + SKIP_MILLIS : Math.max(wallMillis, record.highMillis + 1);
        record.highMillis = Math.max(record.highMillis, floor);
        record.founder = id;
        // List the new cluster as ended until it runs, so that no node resumes from a partly restored directory.
        record.addFormer(cluster);
        return OptionalLong.of(floor);
    }

    /** Notes that a founder leaves some groups in the log. */
    static void restorePartly(ClusterRecord record, String id) {
        record.recovering |= record.founder.equals(id);
    }

    /** Lets a founder restore an older state than the record has promised. */
    static void acceptDamage(ClusterRecord record, String id, String loss) {
        if (record.founder.equals(id) && record.complete) {
            record.complete = false;
            record.recordLoss(loss);
        }
    }

    static void start(ClusterRecord record, Instance founder, String cluster) {
        if (record.founder.equals(founder.id())) {
            record.start(cluster);
            record.instances.put(founder.id(), founder.asMember(true));
        }
    }

    /** Stops all members from serving, or undoes that if the seal is {@link PendingSave#NONE}. */
    static void seal(ClusterRecord record, String cluster, PendingSave seal) {
        record.pending = record.isRunning(cluster) ? seal : record.pending;
    }

    /** Ends a cluster whose last writes were saved under the seal. */
    static void end(ClusterRecord record, String cluster, PendingSave seal, Collection<String> sealed) {
        if (record.isRunning(cluster) && record.pending.equals(seal)) {
            record.stop(true);
            sealed.forEach(record::unlist);
        }
    }

    /** Returns whether the roll call has lasted, and every instance for which {@code matters} holds is silent. */
    static boolean areSilent(
            ClusterRecord record, String cluster, Silence silence, Length least, Predicate<Instance> matters) {
        return record.isRunning(cluster)
                && silence.hasLasted(record, least)
                && silence.silent(record, least)
                        .containsAll(record.instances.values().stream()
                                .filter(matters)
                                .toList());
    }

    /**
     * Continues without the silent instances in all groups at once, if they include all that matter. Returns whether
     * that is decided.
     *
     * @param lost the value for {@link ClusterRecord#lost}, or nothing to end the cluster so that a founder restores it
     * @param loss the accepted loss, or null if the fenced log has proved to be complete
     */
    static boolean takeOver(
            ClusterRecord record,
            String cluster,
            Silence silence,
            Predicate<Instance> matters,
            Set<String> lost,
            @Nullable String loss) {
        if (!areSilent(record, cluster, silence, loss == null ? Length.STRICT : Length.FULL, matters)
                || (record.recovering && !lost.isEmpty())) {
            return false;
        }
        record.lost.clear();
        record.lost.addAll(lost);
        if (lost.isEmpty()) {
            record.stop(loss == null);
        }
        dismissSilent(record, silence, loss);
        return true;
    }

    private static void dismissSilent(ClusterRecord record, Silence silence, @Nullable String loss) {
        silence.silent(record, Length.STRICT).forEach(one -> record.unlist(one.id()));
        record.lossPending = false;
        if (loss == null) {
            record.recordTakeover();
        } else {
            record.recordLoss(loss);
        }
    }

    /** Records that an operator accepts the pending loss. */
    static void accept(ClusterRecord record) {
        record.accepted = true;
    }

    // ---- single groups

    /** Claims all verdicts or none, so that the two sides of a partition do not each win some groups (ADR 0082). */
    static void claimVerdicts(ClusterRecord record, String id, String cluster, Map<Integer, Pair> pairs) {
        if (!record.isRunning(cluster) || !record.instances.containsKey(id)) {
            return;
        }
        PairVerdicts verdicts = record.verdicts;
        for (Map.Entry<Integer, Pair> entry : pairs.entrySet()) {
            Pair pair = entry.getValue();
            if (!isRebuilt(record, entry.getKey(), pair)
                    && (pair.changing()
                            || pair.members().stream().allMatch(member -> followsPairRule(record, member)))) {
                verdicts = verdicts.claim(entry.getKey(), pair);
            }
            if (verdicts == null) {
                return;
            }
        }
        record.verdicts = verdicts;
    }

    /** Returns whether a voter may continue without its partner. */
    static boolean hasWon(ClusterRecord record, int group, Pair pair) {
        return record.verdicts.holds(group, pair) && !isRebuilt(record, group, pair);
    }

    private static boolean isRebuilt(ClusterRecord record, int group, Pair pair) {
        Rebuild rebuild = record.rebuilds.get(group);
        return rebuild != null && rebuild.version() > pair.version();
    }

    private static boolean followsPairRule(ClusterRecord record, String member) {
        return record.instances.values().stream()
                .anyMatch(one -> one.arbitrated()
                        && one.name().equals(MemberId.node(member))
                        && one.directory().equals(ReplicaKey.directoryOfMember(member)));
    }

    /** Returns what {@link #recover} would do for the node with this ID. */
    static Step nextStep(ClusterRecord record, String id, RecoveryPlan plan, Silence silence, boolean acceptsLoss) {
        ClusterRecord basis = plan.basis;
        boolean isCurrent = record.isRunning(basis.cluster)
                && record.rebuildsGroups()
                && record.instances.containsKey(id)
                && record.losses == basis.losses
                && record.dismissed.equals(basis.dismissed)
                && record.rebuilds.equals(basis.rebuilds)
                && record.verdicts.equals(basis.verdicts);
        if (!isCurrent || plan.needs.isEmpty()) {
            return isCurrent && plan.pending.isEmpty() ? Step.FINISH : Step.WAIT;
        }
        List<Instance> unheard = record.instances.values().stream()
                .filter(one -> one.member() ? !plan.hasReported(one) : plan.absent.contains(one.directory()))
                .toList();
        // A connected node that the record does not list may be a member whose report is late.
        if (!silence.silent(record, Length.STRICT).containsAll(unheard)
                || !Collections.disjoint(plan.absent, plan.evidence.connected())) {
            return Step.WAIT;
        }
        if (plan.needs.stream().anyMatch(need -> !isPermitted(record, plan, need))) {
            return (record.accepted || acceptsLoss) && silence.hasLasted(record, Length.FULL)
                    ? Step.ACCEPT_LOSS
                    : Step.REPORT_LOSS;
        }
        if (!plan.absent.isEmpty() || !unheard.isEmpty()) {
            return Step.DISMISS;
        }
        return plan.needs.stream()
                        .anyMatch(need -> hostFor(record, plan, need, List.of()).isPresent())
                ? Step.ASSIGN
                : Step.WAIT;
    }

    private static boolean isPermitted(ClusterRecord record, RecoveryPlan plan, Need need) {
        // An accepted loss does not cover the instances that vanish afterwards.
        return need.proven() || (isLossAccepted(record, need.group()) && need.hasSource() && plan.absent.isEmpty());
    }

    private static boolean isLossAccepted(ClusterRecord record, int group) {
        Rebuild open = record.rebuilds.get(group);
        return open != null && open.lossy() && open.host().isEmpty();
    }

    /**
     * Takes the next step of a recovery, and returns it. The log must have been fenced between the surveys of the two
     * plans, unless the step only finishes or reports.
     */
    static Step recover(
            ClusterRecord record,
            String id,
            RecoveryPlan first,
            RecoveryPlan plan,
            Silence silence,
            boolean acceptsLoss,
            String loss) {
        Step step = nextStep(record, id, plan, silence, acceptsLoss);
        if (step != nextStep(record, id, first, silence, acceptsLoss)) {
            return Step.WAIT;
        }
        switch (step) {
            case WAIT -> {}
            case FINISH -> {
                record.recovering = false;
                record.lossPending = false;
                record.dismissed.retainAll(plan.evidence.members());
                record.unreadable.clear();
            }
            case REPORT_LOSS -> record.lossPending = true;
            case DISMISS -> dismiss(record, plan, silence, null);
            case ACCEPT_LOSS -> {
                dismiss(record, plan, silence, loss);
                plan.needs.stream().filter(need -> !need.proven()).forEach(need -> acceptLossOf(record, need));
            }
            case ASSIGN -> {
                List<String> loaded = new ArrayList<>();
                // A survey is not atomic, so only a group that has stood still between both surveys is surely stuck.
                plan.needs.stream().filter(first.needs::contains).forEach(need -> assign(record, plan, need, loaded));
            }
        }
        return step;
    }

    private static void dismiss(ClusterRecord record, RecoveryPlan plan, Silence silence, @Nullable String loss) {
        record.recovering = true;
        record.dismissed.addAll(plan.absent);
        dismissSilent(record, silence, loss);
    }

    private static void acceptLossOf(ClusterRecord record, Need need) {
        // A damaged log may still yield an older state of the group.
        if (need.hasSource() || (!isLossAccepted(record, need.group()) && record.unreadable.remove(need.group()))) {
            long version = need.version() + Configuration.RECOVERY_VERSION_GAP;
            record.rebuilds.put(need.group(), new Rebuild(need.group(), version, need.term(), "", false, true));
        } else if (record.state == State.RUNNING) {
            record.stop(false);
        }
    }

    private static void assign(ClusterRecord record, RecoveryPlan plan, Need need, List<String> loaded) {
        hostFor(record, plan, need, loaded).ifPresent(host -> {
            loaded.add(host);
            record.recovering = true;
            record.lossPending = false;
            record.rebuilds.put(
                    need.group(),
                    new Rebuild(
                            need.group(),
                            need.version(),
                            need.term(),
                            host,
                            !need.holders().contains(host),
                            isLossAccepted(record, need.group())));
        });
    }

    private static Optional<String> hostFor(ClusterRecord record, RecoveryPlan plan, Need need, List<String> loaded) {
        // A stopping node loads only the catalog, without which the other groups could not be shipped.
        Predicate<SurvivorReport> suits = need.holders().isEmpty()
                ? node -> node.fitness() == Fitness.STAYING || need.group() == Catalog.GROUP
                : node -> need.holders().contains(node.id());
        return plan.evidence.reports().stream()
                .filter(node -> node.fitness() != Fitness.NONE
                        && record.instances.containsKey(node.id())
                        && !node.refused().contains(need.group()))
                .filter(suits)
                .max(Comparator.comparing(SurvivorReport::fitness)
                        .thenComparingLong(node -> node.roomBytes() / (1 + Collections.frequency(loaded, node.id()))))
                .map(SurvivorReport::id);
    }

    /** Ends an assignment that its host has not started, and will never start. */
    static void refuse(ClusterRecord record, Rebuild task, boolean logIsDamaged) {
        Rebuild open = new Rebuild(task.group(), task.version(), task.term(), "", false, task.lossy());
        if (record.rebuilds.replace(task.group(), task, open) && logIsDamaged) {
            record.unreadable.add(task.group());
        }
    }

    // ---- repair

    /** Makes a record that has gone back describe the running cluster again. */
    static void repair(ClusterRecord found, ClusterRecord known, List<Backup> backups) {
        String other = found.isRunning(known.cluster) ? "" : found.cluster;
        PairVerdicts verdicts = found.isRunning(known.cluster) ? found.verdicts : PairVerdicts.NONE;
        found.reinstate(known);
        found.verdicts = verdicts.withEarlier(known.verdicts);
        found.backups.clear();
        found.backups.addAll(backups);
        if (!other.isEmpty()) {
            found.addFormer(other);
        }
        Set<String> rivals = new TreeSet<>();
        verdicts.secondWinners(known.verdicts).forEach(member -> rivals.add(MemberId.node(member)));
        if (!rivals.isEmpty()) {
            found.instances.values().removeIf(one -> rivals.contains(one.name()));
            PendingSave pending = found.pending;
            found.recordLoss("the meeting place has lost a decision, so the instances " + rivals
                    + " have continued on their own. Their writes since then are missing");
            found.pending = pending;
        }
    }
}
