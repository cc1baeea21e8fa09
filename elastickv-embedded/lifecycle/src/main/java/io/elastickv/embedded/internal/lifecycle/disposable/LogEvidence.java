package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogTakenException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RecentBatches;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and fences the shipped log for a recovery. Used only by the polling thread. */
final class LogEvidence {
    private static final Logger LOG = LoggerFactory.getLogger(LogEvidence.class);

    private record Search(Map<Integer, Position> positions, Set<Integer> groups) {}

    private final LifecycleContext context;
    private final RecordStore records;
    private final Runnable onAnswer;
    private @Nullable RestorePoint newest;
    /** A sentence about the damage of the log, or empty. */
    private String damage = "";

    /** The last search for ended shards, and its result. */
    private @Nullable Search searched;

    private Set<Integer> ended = Set.of();

    /** Creates an instance. {@code onAnswer} runs after each successful access, because no poll runs meanwhile. */
    LogEvidence(LifecycleContext context, RecordStore records, Runnable onAnswer) {
        this.context = context;
        this.records = records;
        this.onAnswer = onAnswer;
    }

    /** Returns the log, or nothing if its head cannot be read. */
    Optional<ShippedLog> read() throws IOException {
        Optional<ShippedLog> found = unlessDamaged(() -> ShippedLog.read(records.place(), context.environment()));
        found.ifPresent(log -> {
            damage = log.damage().map(e -> ". In addition, " + e.getMessage()).orElse("");
            newest = log.points().stream().reduce((older, later) -> later).orElse(null);
        });
        return found;
    }

    /** Fences the log's writer, which can regain the log only by answering the roll call as a listed instance. */
    Optional<ShippedLog> fence(Predicate<ClusterRecord> isStillDue) throws IOException {
        ShippedLogWriter.Authority authority = () -> {
            if (!isStillDue.test(records.read())) {
                throw new LogTakenException();
            }
        };
        return unlessDamaged(() -> ShippedLogWriter.open(records.place(), context.environment(), authority, false)
                .log());
    }

    /**
     * Adds to the reports the shards whose end the log records. The survivors' copies of the catalog may not show yet
     * that such a shard was merged away, and its deleted replicas would then count as lost.
     */
    List<SurvivorReport> addEndedShards(ShippedLog log, List<SurvivorReport> reports) throws IOException {
        Set<Integer> unknown = new TreeSet<>();
        reports.forEach(report -> unknown.addAll(report.committed().keySet()));
        unknown.removeAll(log.positions().keySet());
        reports.forEach(report -> {
            unknown.removeAll(report.replicas().keySet());
            unknown.removeAll(report.ended());
        });
        if (unknown.isEmpty() || log.isCompleteFor(log.cluster())) {
            return reports;
        }
        Search search = new Search(Map.copyOf(log.positions()), unknown);
        if (!search.equals(searched)) {
            ended = records.call(() -> new RecentBatches(log, context.environment()).endedAmong(unknown));
            searched = search;
            onAnswer.run();
        }
        return reports.stream().map(report -> report.withEnded(ended)).toList();
    }

    private Optional<ShippedLog> unlessDamaged(Callable<ShippedLog> reading) throws IOException {
        try {
            ShippedLog log = records.call(reading);
            onAnswer.run();
            return Optional.of(log);
        } catch (DamagedLogException e) {
            if (damage.isEmpty()) {
                LOG.warn("node {}: {}", context.name(), e.getMessage());
            }
            damage = ". In addition, " + e.getMessage();
            return Optional.empty();
        }
    }

    /** Describes the data that remains if the cluster continues from the meeting place after a loss. */
    String remainingCopy(ClusterRecord record) {
        String copy = newest == null
                ? ClusterRecord.remainingCopy(record.backups)
                : "The log in the meeting place ends at " + Instant.ofEpochMilli(newest.millis())
                        + ", and lacks any later writes";
        return copy
                + damage
                + switch (context.settings().waitMode()) {
                    case NEVER, WHEN_ALONE ->
                        ". With waitForMeetingPlace(ALWAYS) (elastickv.wait-for-meeting-place=always), even the loss"
                                + " of all instances loses nothing";
                    case ALWAYS -> "";
                };
    }

    /** Describes an accepted loss of some instances. */
    String describeLoss(ClusterRecord record, Set<String> names, boolean restores) {
        return restores
                ? "the instances " + names + " had the only replicas of some shards. " + remainingCopy(record)
                : "the instances " + names + " are lost, and the cluster continues from the surviving"
                        + " replicas. Writes that only the lost instances had are missing";
    }
}
