package io.elastickv.embedded.internal.node.shipping;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.node.shipping.stored.Position;
import io.elastickv.embedded.internal.node.shipping.stored.RecentBatches;
import io.elastickv.embedded.internal.node.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.node.shipping.stored.ShippedLog;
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
     * Stops the node and throws an exception if a leader lacks acknowledged writes of a restorable log. Blocks.
     *
     * @param asked the positions that the survey has named as shipped
     */
    void run(ShippedLog log, Map<Integer, Position> asked, Standings seen) throws IOException {
        if (config.deployment().disposable()) {
            return; // Such a cluster compares its replicas with the log when it recovers.
        }
        for (int group : seen.groups()) {
            Position shipped = asked.get(group);
            // A recovery that has accepted a loss gives the group a newer configuration.
            if (shipped == null
                    || shipped.parent() != Position.NO_PARENT
                    || seen.leader(group).hasShipped()
                    || seen.lead(group).members().version() > shipped.last().configuration()) {
                continue;
            }
            List<RestorePoint> points = log.points();
            Instant end = Instant.ofEpochMilli(points.get(points.size() - 1).millis());
            if (!mayFollowPowerFailure(log, group, shipped, seen)) {
                String reason = "refused: the data directories are older than the log in the meeting place, which ends"
                        + " at " + end + " and has writes that " + GroupName.of(group) + " lacks. The directories were"
                        + " probably restored from a snapshot. To keep those writes, run 'elastickv export-saved PLACE"
                        + " FILE', start the cluster with empty directories and a new meeting place, and run"
                        + " 'elastickv import FILE'. To continue with the older data, only set a new meeting place";
                task.owner().fail(reason);
                throw new IOException(reason);
            }
            if (warnings.tryAcquire(task.environment().nanoTime())) {
                LOG.warn(
                        "node {}: {} lacks the last writes of the log in the meeting place. After a crash or a power"
                                + " failure, these writes were not synced yet. If a data directory was restored from a"
                                + " snapshot instead, save the writes now with"
                                + " 'elastickv export-saved PLACE FILE --at {}'",
                        config.name(),
                        GroupName.of(group),
                        end);
            }
        }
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
