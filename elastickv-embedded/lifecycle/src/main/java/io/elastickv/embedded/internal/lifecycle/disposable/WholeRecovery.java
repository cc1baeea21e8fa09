package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.LostMajority;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the evidence for {@link RecordMachine#takeOver}, which recovers all groups at once. A new instance does that
 * if no member is left. Members do that only if some of them cannot take part in a {@link GroupRecovery}, as below
 * cluster version 6. Used only by the polling thread.
 */
final class WholeRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(WholeRecovery.class);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final LifecycleContext context;
    private final RecordStore records;
    private final RollCall rollCall;
    private final ClusterLog log;
    private final LogEvidence evidence;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(30));
    /** The roll call during which the log was found to be incomplete. */
    private long futileRollCall;

    WholeRecovery(LifecycleContext context, SavedData saved, RollCall rollCall, LogEvidence evidence) {
        this.context = context;
        this.records = saved.records;
        this.rollCall = rollCall;
        this.log = saved.log;
        this.evidence = evidence;
    }

    /** Ends the cluster if all its members are gone, so that this node can restore it. Returns whether it has. */
    boolean asNewcomer(ClusterRecord seen) throws IOException {
        return isDue(seen, seen.cluster, Instance::member)
                && fenceIfComplete(seen, Instance::member) != null
                && takeOver(seen, Instance::member, Set.of());
    }

    private boolean asSurvivor(ClusterRecord seen, NodeView view) throws IOException {
        // The record may not show yet that a member has joined.
        Predicate<Instance> matters =
                one -> (one.member() || view.members().containsValue(one.id())) && !isOnThisSide(one, view);
        if (!isDue(seen, seen.cluster, matters)
                || context.node().lostMajorities(view.members(false)).isEmpty()) {
            return false;
        }
        if (log.policy.isWaiting()) {
            // The groups that have continued on this side may be all that the log lacks.
            log.shipping.flush(FLUSH_TIMEOUT);
        }
        ShippedLog complete = fenceIfComplete(seen, matters);
        return complete != null
                && takeOver(
                        seen,
                        matters,
                        log.shipping.replicasHave(complete) ? withDirectories(view.members(false), view) : Set.of());
    }

    private boolean isDue(ClusterRecord record, String cluster, Predicate<Instance> matters) {
        return record.allowsLog()
                && record.rollCall != futileRollCall
                && RecordMachine.areSilent(record, cluster, rollCall.silence(), Length.STRICT, matters);
    }

    private @Nullable ShippedLog fenceIfComplete(ClusterRecord seen, Predicate<Instance> matters) throws IOException {
        Predicate<ShippedLog> isComplete = found -> found.isCompleteFor(seen.cluster);
        Silence silence = rollCall.silence();
        ShippedLog fenced = evidence.read().filter(isComplete).isEmpty()
                ? null
                : evidence.fence(record ->
                                RecordMachine.areSilent(record, seen.cluster, silence, Length.STRICT, matters))
                        .filter(isComplete)
                        .orElse(null);
        futileRollCall = fenced == null ? seen.rollCall : futileRollCall;
        return fenced;
    }

    private boolean takeOver(ClusterRecord seen, Predicate<Instance> matters, Set<String> lost) throws IOException {
        Silence silence = rollCall.silence();
        AtomicBoolean decided = new AtomicBoolean();
        records.update(
                record -> decided.set(RecordMachine.takeOver(record, seen.cluster, silence, matters, lost, null)));
        if (decided.get()) {
            LOG.info(
                    "node {} takes over from the silent instances {}."
                            + " The log in the meeting place has all their writes",
                    context.name(),
                    silence.silent(seen, Length.STRICT).stream()
                            .map(Instance::name)
                            .sorted()
                            .toList());
        }
        return decided.get();
    }

    /** Takes the next step on a member that lacks a majority of some group. */
    void step(ClusterRecord seen, NodeView view) throws IOException {

        // The survivor whose name sorts first acts for all survivors.
        boolean first = view.members(true).stream().findFirst().orElse("").equals(context.name());
        // Another survivor decides too if it knows of departed members, which the first may never have seen listed.
        if (!first && rollCall.departed(seen, view).isEmpty()) {
            return;
        }
        try {
            Set<String> decided = decided(seen, view);
            if (first && asSurvivor(seen, view)) {
                return;
            }
            if (mayDecide(seen, view)) {
                decide(seen, view, decided);
            } else if (first && isDecided(seen, view)) {
                context.node().goOnWithout(decided);
            }
        } catch (ElastickvException e) {
            if (warnings.tryAcquire(context.nanos())) {
                LOG.warn("node {} cannot continue after the loss yet: {}", context.name(), e.getMessage());
            }
        }
    }

    /**
     * Returns the absent members that the record declares lost. Excludes a later instance with the same name, because
     * that instance is not fenced and may be serving on the other side of a partition.
     */
    private Set<String> decided(ClusterRecord record, NodeView view) {
        Set<String> decided = view.members(false);
        decided.removeIf(name -> !record.lost.contains(name) || newDirectories(record, view, name) > 0);
        return decided;
    }

    private boolean isDecided(ClusterRecord record, NodeView view) {
        return (!decided(record, view).isEmpty() || record.lost.containsAll(directories(view)))
                && view.members().keySet().stream().noneMatch(name -> hasLaterLoss(record, view, name));
    }

    /** Returns whether a member has lost a data directory whose loss the recorded decision does not cover. */
    private boolean hasLaterLoss(ClusterRecord record, NodeView view, String name) {
        boolean survived =
                !record.lost.contains(name) && record.lost.stream().anyMatch(one -> one.startsWith(name + "@"));
        return newDirectories(record, view, name) > (survived ? 0 : 1);
    }

    /** Returns how many new directories a member has had since the decision. */
    private int newDirectories(ClusterRecord record, NodeView view, String name) {
        if (record.lost.stream().noneMatch(one -> one.contains("@"))) {
            // An earlier release wrote this decision, without directory IDs. A new directory can then be recognized
            // only if its instance is listed in the record.
            return record.instances.containsKey(view.members().get(name)) ? 1 : 0;
        }
        return context.node().directoriesAfter(name, id -> record.lost.contains(name + "@" + id));
    }

    /**
     * Returns whether the loss is accepted, and whether all members that still run are on this node's side. Otherwise
     * the network is partitioned, and the other side may have continued.
     */
    private boolean mayDecide(ClusterRecord record, NodeView view) {
        List<Instance> silent = rollCall.silence().silent(record, Length.FULL);
        // A decision removes the silent instances from the record. If those instances restart with empty directories
        // before the recovery ends, a new decision is necessary although no instance is silent.
        boolean hasLoss = !silent.isEmpty() || (!record.lost.isEmpty() && !isDecided(record, view));
        return record.isRunning(view.cluster())
                && rollCall.silence().hasLasted(record, Length.FULL)
                && (record.accepted || (context.settings().acceptsLoss() && hasLoss))
                && record.members().stream().allMatch(one -> silent.contains(one) || isOnThisSide(one, view));
    }

    /**
     * Returns whether this node reaches the instance. For a non-member, a connection is enough, because a node that is
     * still entering the cluster sends no status.
     */
    private static boolean isOnThisSide(Instance other, NodeView view) {
        return view.isPresent(other.name(), other.id())
                || (!view.members().containsKey(other.name())
                        && view.connected().contains(other.name()));
    }

    /**
     * Returns each member with the ID of its current data directory, as {@code name@id}. The decision stores this list,
     * so that a later loss of a directory is recognized and needs a new decision.
     */
    private static List<String> directories(NodeView view) {
        return view.members().entrySet().stream()
                .map(member -> member.getKey() + "@" + member.getValue())
                .toList();
    }

    private static Set<String> withDirectories(Set<String> lost, NodeView view) {
        Set<String> all = new TreeSet<>(lost);
        all.addAll(directories(view));
        return all;
    }

    private void decide(ClusterRecord seen, NodeView view, Set<String> decided) throws IOException {
        // A member that was never listed in the record has no fence, so only an operator can declare that member lost.
        Set<String> lost = view.members(false);
        if (!seen.accepted) {
            Set<String> fenced = rollCall.departed(seen, view);
            fenced.addAll(decided);
            rollCall.silence().silent(seen, Length.FULL).forEach(one -> fenced.add(one.name()));
            lost.retainAll(fenced);
        }
        List<LostMajority> groups = context.node().lostMajorities(lost);
        if (groups.isEmpty()) {
            return;
        }
        // An instance with a configured name may be back with an empty directory, and is then not among the absent
        // members.
        Set<String> named = new TreeSet<>(lost);
        groups.forEach(group -> named.addAll(group.lostNodes()));
        boolean restores = groups.stream().anyMatch(group -> group.survivor().isEmpty());
        records.update(record -> {
            if (mayDecide(record, view)) {
                RecordMachine.takeOver(
                        record,
                        view.cluster(),
                        rollCall.silence(),
                        one -> one.member() && !isOnThisSide(one, view),
                        restores ? Set.of() : withDirectories(lost, view),
                        evidence.describeLoss(record, named, restores));
            }
        });
    }
}
