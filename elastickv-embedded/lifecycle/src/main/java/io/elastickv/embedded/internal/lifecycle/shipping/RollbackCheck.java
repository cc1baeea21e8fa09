package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RecentBatches;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.ShippingGate.Lead;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a node whose cluster runs on volumes that are older than the shipped log, before a new base supersedes the
 * log's newer writes (ADR 0114). Every leader has all committed entries, so a leader that lacks a shipped entry proves
 * that replicas have forgotten data. Used only by the shipping thread.
 */
final class RollbackCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackCheck.class);

    private static final long SURVEY_MILLIS = 2_000;

    /** A recovery that has accepted a loss raises the version of a group's configuration by at least this much. */
    private static final long RECOVERY_VERSIONS = 100;

    private final ShippingTask task;
    private final NodeConfig config;
    private final Sources sources;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));

    RollbackCheck(ShippingTask task, Sources sources) {
        this.task = task;
        this.config = task.context().config();
        this.sources = sources;
    }

    /**
     * Returns whether the replicas' entries differ from those of a restorable log, which then needs a new base. Blocks.
     *
     * @param asked the positions that the survey has named as shipped
     * @throws IOException after stopping the node, if a leader lacks acknowledged writes
     */
    boolean hasDiverged(ShippedLog log, Map<Integer, Position> asked, Standings seen) throws IOException {
        if (config.deployment().disposable()) {
            return false; // Such a cluster compares its replicas with the log when it recovers.
        }
        boolean diverged = false;
        for (int group : seen.groups()) {
            Position shipped = asked.get(group);
            if (shipped == null
                    || shipped.parent() != Position.NO_PARENT
                    || seen.lead(group).members().version() - shipped.last().configuration() >= RECOVERY_VERSIONS) {
                continue;
            }
            if (!seen.leader(group).hasShipped()) {
                if (!mayFollowPowerFailure(log, group, shipped, seen)) {
                    throw refuse(log, group);
                }
                warn(
                        log,
                        group,
                        "After a crash or a power failure, these writes were not synced yet. If a data directory"
                                + " was restored from a snapshot instead");
            } else if (reusesTerm(shipped, seen.leader(group))) {
                // A refusal would not last, because the next start could not detect the reused term.
                diverged = true;
                warn(
                        log,
                        group,
                        "The data directory was restored from a snapshot, and has taken other writes since."
                                + " The log continues from the directory's data. If you need the missing writes");
            }
        }
        return diverged;
    }

    /** A leader's term has begun since its node's start, so only this process can have shipped entries of that term. */
    private boolean reusesTerm(Position shipped, ReplicaReport leader) {
        return !task.local().mayBeShipped
                && leader.node().equals(config.name())
                && leader.term() <= shipped.last().term();
    }

    private IOException refuse(ShippedLog log, int group) {
        String reason = "refused: the data directories are older than the log in the meeting place, which ends at "
                + endOf(log) + " and has writes that " + GroupName.of(group) + " lacks. The directories were probably"
                + " restored from a snapshot. To keep those writes, run 'elastickv export-saved PLACE FILE', start the"
                + " cluster with empty directories and a new meeting place, and run 'elastickv import FILE'. To"
                + " continue with the older data, only set a new meeting place";
        task.owner().fail(reason);
        return new IOException(reason);
    }

    private void warn(ShippedLog log, int group, String explanation) {
        if (warnings.tryAcquire(task.environment().nanoTime())) {
            LOG.warn(
                    "node {}: {} lacks the last writes of the log in the meeting place. {}, save them now with"
                            + " 'elastickv export-saved PLACE FILE --at {}'",
                    config.name(),
                    GroupName.of(group),
                    explanation,
                    endOf(log));
        }
    }

    private static Instant endOf(ShippedLog log) {
        List<RestorePoint> points = log.points();
        return Instant.ofEpochMilli(points.get(points.size() - 1).millis());
    }

    /** The only voter of a waiting group ships one run of commands while it syncs them, and acknowledges them later. */
    private boolean mayFollowPowerFailure(ShippedLog log, int group, Position shipped, Standings seen)
            throws IOException {
        if (config.storage().durability() == SyncMode.MEMORY) {
            return true;
        }
        EntryId last = shipped.last();
        Lead lead = seen.lead(group);
        boolean mayHaveWaited = shipped.marked() || task.local().policy().chosen() != WaitMode.NEVER;
        if (!mayHaveWaited || lead.voters().size() > 1 || lead.stored().term() <= last.term()) {
            return false;
        }
        OptionalLong synced = new RecentBatches(log, task.environment()).indexBeforeLastCommands(group);
        return synced.isPresent()
                && leaderHas(seen, group, new EntryId(synced.getAsLong(), last.term(), last.configuration()));
    }

    private boolean leaderHas(Standings seen, int group, EntryId entry) throws IOException {
        Survey survey = new Survey(0, sources.shipped(Map.of(group, new Position(entry, false)), false));
        Standings answer = sources.survey(Set.of(seen.leader(group).node()), survey, SURVEY_MILLIS);
        if (!answer.groups().contains(group)) {
            throw new IOException("the leader of " + GroupName.of(group) + " has not answered");
        }
        return answer.leader(group).hasShipped();
    }
}
