package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.OperationInfo;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks the cluster's record against ADR 0081, and tells whether the cluster has settled. */
final class LifeChecks {
    static final String RECORD_GOES_BACK = "the record goes back";
    static final String NEEDLESS_LOSS = "a loss is recorded needlessly";
    static final String WORD_OF_LOSS = "a node speaks of a loss";

    private static final Pattern LOSS =
            Pattern.compile("(?i)loss of data|accept.?loss|after the loss|writes [^.]*are (missing|lost)");

    /** Whether no event, meter or log message may report a loss or ask for an operator. */
    boolean forbidsWordOfLoss;

    /** Whether the episode expects a reported loss, which its {@link Faults} must also justify. */
    boolean lossIsAllowed;

    /** Whether a node may be taken over or ask for its restart, although nothing is lost. */
    boolean failureIsAllowed;

    /** The lines of each undamaged text of the cluster's record. A damaged record counts as missing. */
    final Map<String, List<String>> intactRecords = new HashMap<>();

    private final Life life;
    private long losses;
    private long acceptedLosses;

    /** Whether an administrator has changed a setting since the last loss. */
    private boolean holdsUpgrades;

    LifeChecks(Life life) {
        this.life = life;
    }

    void published(Instance instance, ClusterEvent event) {
        if (event instanceof ClusterEvent.LossAccepted) {
            life.check(!forbidsWordOfLoss, () -> WORD_OF_LOSS + ": " + instance + ": " + event);
        } else if (event instanceof ClusterEvent.MajorityLost lost) {
            said(instance, lost.description());
        } else if (event instanceof ClusterEvent.OperationStarted started
                && (started.operation().kind() == OperationInfo.Kind.SPLIT_SHARD
                        || started.operation().kind() == OperationInfo.Kind.MERGE_SHARDS)) {
            life.onMoment.accept(Moment.SPLIT_OR_MERGE, instance);
        }
    }

    /** Checks a warning or an event. An instance on the lost side cannot know what has happened. */
    void said(Instance instance, String message) {
        life.check(
                !forbidsWordOfLoss
                        || !life.instances.contains(instance)
                        || !LOSS.matcher(message).find(),
                () -> WORD_OF_LOSS + ": " + message);
    }

    void recordChanged(SimulatedDatabase before, SimulatedDatabase after) {
        life.note(after.lines().hashCode());
        life.check(
                after.number("revision") > before.number("revision")
                        && after.number("losses") >= before.number("losses")
                        && after.number("high") >= before.number("high"),
                () -> RECORD_GOES_BACK);
        if (after.number("losses") <= losses) {
            return;
        }
        losses = after.number("losses");
        if (after.acceptedLosses() <= acceptedLosses) {
            tookOver(before);
            return;
        }
        acceptedLosses = after.acceptedLosses();
        holdsUpgrades = false;
        life.check(
                lossIsAllowed && life.faults.justifyLoss(),
                () -> NEEDLESS_LOSS + " after " + life.faults + ": " + after.values("lastLoss"));
        life.check(
                life.acceptsLoss || before.values("accepted").contains("true"),
                () -> "a loss is recorded that nobody has accepted");
        life.downtime.disturbed();
        if (after.values("state").contains("RUNNING")) {
            List<Instance> survivors = life.instances.stream()
                    .filter(instance -> instance.node != null && !instance.excused && isListed(instance))
                    .toList();
            life.counters.lossRecorded(false, life.faults.leastWith(survivors));
        } else {
            life.counters.lossRecorded(true, life.faults.leastAfterRestore());
            life.log.plantWrongRestore();
        }
        for (Instance instance : life.instances) {
            // Nothing can fence an instance that reaches neither the meeting place nor the instance that has decided.
            instance.excused |= instance.node != null
                    && !isListed(instance)
                    && (instance.databaseFault != SimulatedDatabase.Fault.NONE
                            || life.now() - instance.impairedUntilNanos < 4 * SECOND);
        }
    }

    private void tookOver(SimulatedDatabase before) {
        life.check(lossIsAllowed || failureIsAllowed, () -> "a takeover is needless");
        for (Instance instance : life.instances) {
            if (isListed(instance, before) && !isListed(instance)) {
                life.check(!instance.isHealthy(), () -> "a healthy instance is taken over: " + instance);
                instance.isTakenOver = instance.unreadiness == null;
            }
        }
    }

    /** Changes a setting that has no effect on a life, and which the cluster must keep. */
    void changeSetting() {
        life.eventually(() -> life.instances.get(0).tell(node -> node.admin().holdUpgrade(Scripts.PATIENCE)));
        holdsUpgrades = true;
    }

    private boolean isListed(Instance instance) {
        return isListed(instance, life.database);
    }

    private static boolean isListed(Instance instance, SimulatedDatabase database) {
        return database.values("instance").stream().anyMatch(line -> line.contains(" " + instance.address() + ":"));
    }

    /** Returns why the cluster has not settled, or null if the ready instances are its members and hold all votes. */
    @Nullable
    String unsettled() {
        Set<String> names = new TreeSet<>();
        for (Instance instance : life.instances) {
            if (instance.stopping || instance.unreadiness != null) {
                return instance + ": " + (instance.stopping ? "the process is stopping" : instance.unreadiness);
            }
            String cluster = instance.node.cluster().clusterId();
            if (life.hasMeetingPlace
                    && !(isListed(instance) && life.database.values("cluster").contains(cluster))) {
                return instance + " is not in the record";
            }
            life.check(
                    !forbidsWordOfLoss || instance.node.statistics().acceptedLosses() == 0,
                    () -> WORD_OF_LOSS + " in the meter of " + instance);
            names.add(instance.node.name());
        }
        for (Instance instance : life.instances) {
            CatalogState catalog = NodeInspection.catalog((EmbeddedNode) instance.node);
            if (!catalog.nodes().keySet().equals(names)
                    || !catalog.running().isEmpty()
                    || catalog.nodes().values().stream()
                            .anyMatch(node -> node.lifecycle() != NodeState.Lifecycle.ACTIVE)) {
                return instance + " knows " + catalog.nodes().values() + " and "
                        + catalog.running().values();
            }
            int leastVoters = catalog.settings().replicationFactor() == 1 ? 1 : life.usesVolumes ? 3 : 2;
            if (holdsUpgrades && !catalog.settings().upgradeHeld()) {
                return instance + " has lost a setting";
            }
            for (ShardHost replica : ((EmbeddedNode) instance.node).hosts().values()) {
                Configuration members = replica.group().status().committedConfiguration();
                if (members.voters().size() < Math.min(leastVoters, names.size())
                        || !members.members().stream()
                                .allMatch(member -> isRunning(replica.group().groupId(), member))) {
                    return instance + " has group " + replica.group().groupId() + " with " + members;
                }
            }
        }
        return null;
    }

    private boolean isRunning(int group, String member) {
        return life.instances.stream()
                .map(instance -> ((EmbeddedNode) instance.node).hosts().get(group))
                .anyMatch(replica -> replica != null && replica.member().equals(member));
    }

    /** Describes what is obsolete in the meeting place, or returns null. */
    @Nullable
    String leftovers() {
        SimulatedDatabase database = life.database;
        Set<String> backups = database.values("backup").stream()
                .map(line -> line.split(" ")[0])
                .collect(Collectors.toSet());
        Set<String> kept = life.log.read().streams();
        boolean clean = database.values("instance").size() == life.instances.size()
                && database.values("lost").isEmpty()
                && database.lines().containsAll(List.of("rollCall=0", "accepted=false", "founder=", "upload="))
                && (life.shipsLog() ? life.log.isRestorable() : !backups.isEmpty())
                && database.streams.keySet().containsAll(backups)
                && database.streams.keySet().stream()
                        .allMatch(name -> backups.contains(name) || kept.contains(name) || name.startsWith("check-"));
        return clean ? null : database.lines() + " with the streams " + database.streams.keySet();
    }
}
