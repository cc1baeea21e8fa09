package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordMachine.Step;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Request;
import io.elastickv.embedded.internal.lifecycle.shipping.WaitRule;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the evidence for {@link RecordMachine#recover}. One member normally does that for all, but several may do it
 * at once. Used only by the polling thread.
 */
final class GroupRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(GroupRecovery.class);

    private final LifecycleContext context;
    private final NodeAccess access;
    private final RecordStore records;
    private final RollCall rollCall;
    private final LogEvidence log;
    private final Survivor survivor;
    private long revision;
    private long changedNanos;
    private long surveyedNanos;

    GroupRecovery(
            LifecycleContext context,
            NodeAccess access,
            RecordStore records,
            RollCall rollCall,
            LogEvidence log,
            Survivor survivor) {
        this.context = context;
        this.access = access;
        this.records = records;
        this.rollCall = rollCall;
        this.log = log;
        this.survivor = survivor;
        this.surveyedNanos = context.nanos();
    }

    /** Returns whether single groups can be rebuilt. A member without a meeting place takes no part in that. */
    boolean isInCharge(ClusterRecord seen, NodeView view) {
        return seen.rebuildsGroups()
                && (seen.recovering
                        || view.members(true).stream()
                                .map(access.context().peers()::liveStatus)
                                .allMatch(status ->
                                        status == null || status.attributes().containsKey(WaitRule.MEETS)));
    }

    /** Takes the next step after a member's poll. */
    void step(ClusterRecord seen, NodeView view) throws IOException {
        survivor.rebuild(seen);
        long now = context.nanos();
        if (view.hasMajorities() && !seen.recovering) {
            surveyedNanos = now;
            changedNanos = now;
            return;
        }
        Silence silence = rollCall.silence();
        List<Instance> silent = silence.silent(seen, Length.STRICT);
        boolean awaitsRollCall = seen.members().stream()
                .anyMatch(one -> !one.id().equals(context.id())
                        && !view.connected().contains(one.name())
                        && !silent.contains(one));
        if (seen.revision != revision || awaitsRollCall) {
            revision = seen.revision;
            changedNanos = now;
        }
        long pauseNanos = isFirst(view)
                ? Math.min(RecoveryTimes.LONGEST_SURVEY_PAUSE_NANOS, (now - changedNanos) / 8)
                : RecoveryTimes.DEPUTY_SURVEY_NANOS;
        if (!awaitsRollCall && now - surveyedNanos >= pauseNanos) {
            surveyedNanos = now;
            decide(seen, view, silence);
        }
    }

    private boolean isFirst(NodeView view) {
        return view.members(true).stream()
                .filter(name -> name.compareTo(context.name()) < 0)
                .map(access.context().peers()::liveStatus)
                .noneMatch(status -> status != null
                        && status.attributes().containsKey(Peers.DISPOSABLE)
                        && Boolean.parseBoolean(status.attributes().get(WaitRule.MEETS)));
    }

    private void decide(ClusterRecord seen, NodeView view, Silence silence) throws IOException {
        boolean accepts = context.settings().acceptsLoss() && haveAllBeenListed(seen, view);
        RecoveryPlan first = plan(seen, view, log.read());
        Step step = RecordMachine.nextStep(seen, context.id(), first, silence, accepts);
        LOG.debug(
                "node {}: the next step of the recovery is {}. Absent: {}, pending: {}, stuck: {}",
                context.name(),
                step,
                first.absent,
                first.pending,
                first.needs);
        if (step == Step.WAIT) {
            return;
        }
        RecoveryPlan plan = confirm(
                first,
                step,
                view,
                record -> RecordMachine.nextStep(record, context.id(), first, silence, accepts) == step);
        Set<String> names = view.members(false);
        silence.silent(seen, Length.STRICT).forEach(one -> names.add(one.name()));
        String loss = log.describeLoss(
                seen,
                names,
                plan.needs.stream()
                        .anyMatch(need -> !need.proven() && (need.replicas().isEmpty() || !need.hasSource())));
        AtomicReference<Step> taken = new AtomicReference<>();
        records.update(
                record -> taken.set(RecordMachine.recover(record, context.id(), first, plan, silence, accepts, loss)));
        if (taken.get() == Step.DISMISS) {
            LOG.info(
                    "node {}: the cluster continues without {}, and rebuilds {} Raft groups with all their writes",
                    context.name(),
                    names,
                    plan.needs.size());
        }
    }

    /**
     * Returns the second plan that {@link RecordMachine#recover} needs for a step.
     *
     * @param stillDue tests whether the latest record still calls for the step, so that the log may be fenced
     */
    private RecoveryPlan confirm(RecoveryPlan first, Step step, NodeView view, Predicate<ClusterRecord> stillDue)
            throws IOException {
        if (step == Step.FINISH) {
            return first;
        }
        if (step == Step.REPORT_LOSS) {
            return plan(first.basis, view, log.read());
        }
        // Fencing a damaged log would hide the damage, and such a log proves nothing anyway.
        boolean hasUsableLog = !first.evidence.positions().isEmpty();
        return plan(first.basis, view, hasUsableLog ? log.fence(stillDue) : Optional.empty());
    }

    /** A member that the record has never listed cannot answer a roll call, so only an operator may give it up. */
    private boolean haveAllBeenListed(ClusterRecord seen, NodeView view) {
        Set<String> unknown = view.members(false);
        unknown.removeAll(rollCall.departed(seen, view));
        return unknown.stream()
                .map(name -> view.members().getOrDefault(name, ""))
                .allMatch(id -> seen.instances.containsKey(id) || seen.dismissed.contains(ReplicaKey.directoryOf(id)));
    }

    private RecoveryPlan plan(ClusterRecord seen, NodeView view, Optional<ShippedLog> found) throws IOException {
        Optional<ShippedLog> own =
                found.filter(one -> one.damage().isEmpty() && one.cluster().equals(seen.cluster));
        Map<Integer, Position> positions = own.isPresent() ? own.get().positions() : Map.of();
        Map<Integer, EntryId> shipped = new TreeMap<>();
        positions.forEach((group, position) -> shipped.put(group, position.last()));
        List<SurvivorReport> reports = survivor.survey(new Request(seen.cluster, List.copyOf(seen.dismissed), shipped));
        return new RecoveryPlan(
                seen,
                new RecoveryPlan.Evidence(
                        own.isPresent() ? log.addEndedShards(own.get(), reports) : reports,
                        view.members().values().stream()
                                .map(ReplicaKey::directoryOf)
                                .collect(Collectors.toSet()),
                        view.present().values().stream()
                                .map(peer -> ReplicaKey.directoryOf(peer.id()))
                                .collect(Collectors.toSet()),
                        positions,
                        own.filter(ShippedLog::hasBase).isPresent(),
                        seen.verdicts.byGroup().values().stream()
                                .map(Pair::self)
                                .filter(winner -> access.logSource().policy().announcedBy(winner) != WaitMode.NEVER)
                                .collect(Collectors.toSet())));
    }
}
