package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.node.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.node.shipping.stored.LogTakenException;
import io.elastickv.embedded.internal.node.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.node.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.node.shipping.stored.ShippedLogWriter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continues without silent instances if the shipped log proves that no write is missing (ADR 0087). The log is fenced
 * before it is judged. An old writer can regain the log only by answering the roll call, which voids the decision. Used
 * only by the polling thread.
 */
final class Takeover {
    private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private final LifecycleContext context;
    private final RecordStore records;
    private final RollCall rollCall;
    private final ClusterLog log;

    /** The roll call during which the log was found to be incomplete. */
    private long futileRollCall;

    private @Nullable RestorePoint newest;

    /** A sentence about the damage of the log, or empty. */
    private String damage = "";

    Takeover(LifecycleContext context, RecordStore records, RollCall rollCall, ClusterLog log) {
        this.context = context;
        this.records = records;
        this.rollCall = rollCall;
        this.log = log;
    }

    /** Ends the cluster if all its members are gone, so that this node can restore it. Returns whether it has. */
    boolean asNewcomer(ClusterRecord seen) throws IOException {
        Predicate<ClusterRecord> allGone = othersAreGone(seen, List.of(), member -> false);
        return isDue(seen, allGone) && fenceIfComplete(seen) != null && decide(allGone, record -> record.stop(true));
    }

    /** Lets the survivors continue without the lost majority, or ends the cluster. Returns whether that is decided. */
    boolean asSurvivor(ClusterRecord seen, NodeView view) throws IOException {
        Predicate<ClusterRecord> othersGone =
                othersAreGone(seen, view.members().values(), member -> LossRecovery.isOnThisSide(member, view));
        Set<String> lost = view.members(false);
        if (!isDue(seen, othersGone) || context.node().lostMajorities(lost).isEmpty()) {
            return false;
        }
        if (log.policy.isWaiting()) {
            // The groups that have continued on this side may be all that the log lacks.
            log.shipping.flush(FLUSH_TIMEOUT);
        }
        ShippedLog complete = fenceIfComplete(seen);
        if (complete == null) {
            return false;
        }
        return decide(
                othersGone,
                log.shipping.replicasHave(complete)
                        ? record -> LossRecovery.declareLost(record, lost, view)
                        : record -> record.stop(true));
    }

    /**
     * Returns a test for whether each member is silent or survives. The {@code knownMembers} are directory IDs, which
     * count even if the record does not show yet that they have joined.
     */
    private Predicate<ClusterRecord> othersAreGone(
            ClusterRecord seen, Collection<String> knownMembers, Predicate<Instance> survives) {
        return record -> {
            List<Instance> silent = rollCall.silentIfStrict(record);
            return record.isRunning(seen.cluster)
                    && silent != null
                    && record.instances.values().stream()
                            .filter(one -> one.member() || knownMembers.contains(one.id()))
                            .allMatch(one -> silent.contains(one) || survives.test(one));
        };
    }

    private boolean isDue(ClusterRecord seen, Predicate<ClusterRecord> condition) {
        return seen.allowsLog() && seen.rollCall != futileRollCall && condition.test(seen);
    }

    private @Nullable ShippedLog fenceIfComplete(ClusterRecord seen) throws IOException {
        try {
            ShippedLog found = records.call(() -> ShippedLog.read(records.place(), context.environment()));
            damage = found.damage().map(e -> ". In addition, " + e.getMessage()).orElse("");
            newest = found.points().stream().reduce((older, later) -> later).orElse(null);
            if (found.isCompleteFor(seen.cluster)) {
                ShippedLogWriter.Authority stillSilent = () -> {
                    ClusterRecord latest = records.read();
                    if (!latest.isRunning(seen.cluster)
                            || latest.rollCall != seen.rollCall
                            || !latest.answered.equals(seen.answered)) {
                        throw new LogTakenException();
                    }
                };
                found = records.call(
                        () -> ShippedLogWriter.open(records.place(), context.environment(), stillSilent, false)
                                .log());
            }
            if (found.isCompleteFor(seen.cluster)) {
                return found;
            }
        } catch (DamagedLogException e) {
            LOG.warn("node {}: {}", context.name(), e.getMessage());
            damage = ". In addition, " + e.getMessage();
        }
        futileRollCall = seen.rollCall;
        return null;
    }

    private boolean decide(Predicate<ClusterRecord> condition, Consumer<ClusterRecord> decision) throws IOException {
        Set<String> gone = new TreeSet<>();
        AtomicBoolean decided = new AtomicBoolean();
        records.update(record -> {
            decided.set(condition.test(record));
            if (decided.get()) {
                for (Instance silent : Objects.requireNonNull(rollCall.silentIfStrict(record))) {
                    gone.add(silent.name());
                    record.unlist(silent.id());
                }
                decision.accept(record);
                record.recordTakeover();
            }
        });
        if (decided.get()) {
            LOG.info(
                    "node {} takes over from the silent instances {}."
                            + " The log in the meeting place has all their writes",
                    context.name(),
                    gone);
        }
        return decided.get();
    }

    /** Describes the data that remains if the cluster continues from the meeting place after a loss. */
    String remainingCopy(ClusterRecord record) {
        String copy = newest == null
                ? ClusterRecord.remainingCopy(record.backups)
                : "The log in the meeting place ends at " + Instant.ofEpochMilli(newest.millis())
                        + ", and lacks any later writes";
        return copy
                + damage
                + switch (log.policy.chosen()) {
                    case NEVER ->
                        ". With waitForMeetingPlace(WHEN_ALONE) (elastickv.wait-for-meeting-place=when-alone),"
                                + " the crash of a single instance loses nothing";
                    case WHEN_ALONE ->
                        ". With waitForMeetingPlace(ALWAYS), even the loss of all instances loses nothing";
                    case ALWAYS -> "";
                };
    }
}
