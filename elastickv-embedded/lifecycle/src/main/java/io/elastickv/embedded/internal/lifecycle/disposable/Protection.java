package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.shipping.WaitRule;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the exposed groups waiting, and tells when the node can rely on that (ADR 0096). Thread-safe. */
final class Protection {
    private static final Logger LOG = LoggerFactory.getLogger(Protection.class);
    private static final Duration SHORT_LAG = Duration.ofSeconds(2);
    /** Leaders with a weaker setting never begin to wait, and must not keep a new node from being ready. */
    private static final long READINESS_NANOS = 5_000_000_000L;
    /** If no recovery has begun after this time, the missing instances probably run behind a partition. */
    private static final long RECOVERY_NANOS = 30_000_000_000L;

    private static final long READ_NANOS = 2_000_000_000L;

    private final LifecycleContext context;
    private final NodeAccess access;
    private final RecordPoller poller;
    private final WaitRule rule;
    private volatile @Nullable Long stoppingNanos;
    private volatile @Nullable Long readyNanos;
    private volatile long wholeNanos;
    private volatile boolean leaving;

    /** Used only by the control thread. */
    private boolean reportedLoss;

    Protection(LifecycleContext context, NodeAccess access, RecordPoller poller) {
        this.context = context;
        this.access = access;
        this.poller = poller;
        this.rule = access.logSource().rule();
        this.wholeNanos = context.nanos();
        rule.beginWaitingOnlyIf(
                () -> poller.reachesMeetingPlace() || access.logSource().lag().compareTo(SHORT_LAG) < 0);
        access.gossip().attributes().put(WaitRule.MEETS, "true");
        access.logSource().announceIn(access.gossip().attributes());
    }

    void onStopping() {
        stoppingNanos = context.nanos();
    }

    /** Makes the groups stop relying on this node. The caller must broadcast the node's status. */
    void leave() {
        rule.leave(access.gossip().attributes());
        leaving = true;
    }

    boolean isLeaving() {
        return leaving;
    }

    /** Lets the writes wait even with the setting {@code never}, because no node stays that could take the data. */
    void waitDespiteSetting() {
        ClusterRecord record = poller.last();
        if (record != null
                && record.logged
                && record.rebuildsGroups()
                && poller.reachesMeetingPlace()
                && access.context().config().storage().durability() == SyncMode.FSYNC) {
            access.logSource().policy().waitWhenAlone();
        }
    }

    /** Logs an error once if this stop is going to lose the writes that have not waited for the meeting place. */
    private void reportComingLoss() {
        if (!reportedLoss
                && !poller.reachesMeetingPlace()
                && !context.node().view().hasStayingMemberBesides(context.name())
                && !allVotesWait()) {
            reportedLoss = true;
            LOG.error(
                    "node {} is stopping while its meeting place is unavailable, and no other instance stays. The"
                            + " writes that were acknowledged during the outage will be lost, unless the meeting place"
                            + " returns before the stop ends or the instances restart with their data directories."
                            + " waitForMeetingPlace(ALWAYS) (elastickv.wait-for-meeting-place=always) prevents"
                            + " such a loss",
                    context.name());
        }
    }

    /** Must be called periodically on the control thread. */
    void tick() {
        Long since = stoppingNanos;
        // The rest of the time must suffice to recover from a machine that is lost just before the groups wait.
        if (since != null
                && !leaving
                && context.nanos() - since
                        >= context.settings().handOverTimeout().toNanos() / 5) {
            leave();
            access.gossip().broadcast();
        }
        if (since != null || leaving) {
            reportComingLoss();
        }
        for (ShardHost host : access.context().hosts().values()) {
            Configuration committed = host.group().status().committedConfiguration();
            if (host.isLeader() && !access.context().router().isHeld() && rule.isOutdated(committed)) {
                access.membership().changes().renew(host, committed);
            }
        }
        ClusterRecord record = poller.last();
        if (access.watch().missing().isEmpty()
                || (record != null
                        && record.recovering
                        && poller.reachesMeetingPlace()
                        && record.members().stream()
                                .allMatch(one -> access.context().peers().isUp(one.name())))) {
            wholeNanos = context.nanos();
        }
    }

    /** Returns why an otherwise ready new node is not ready. The first node of a second zone exposes all groups. */
    @Nullable
    String readinessProblem() {
        long now = context.nanos();
        long until = Objects.requireNonNullElse(readyNanos, now + READINESS_NANOS);
        boolean waits = now - until < 0
                && access.membership().members().all().values().stream()
                        .anyMatch(members -> !members.waits() && rule.isOutdated(members));
        readyNanos = waits ? until : now;
        return waits ? "the shards are not protected against the loss of a machine or a zone yet" : null;
    }

    /** Returns whether the groups without a majority will probably be rebuilt with all their writes. */
    boolean expectsRecovery() {
        ClusterRecord record = poller.last();
        return context.settings().disposable()
                && record != null
                && record.rebuildsGroups()
                && !record.lossPending
                && poller.reachesMeetingPlace()
                && context.nanos() - wholeNanos < RECOVERY_NANOS
                && (record.recovering
                        || access.logSource().policy().chosen() != WaitMode.NEVER
                        || access.watch().missing().values().stream().allMatch(away -> away.size() == 1));
    }

    /** Returns whether the meeting place has all committed entries of the groups in which this node votes. Blocks. */
    boolean mayLeave() {
        ClusterRecord record = poller.last();
        return record != null
                && record.rebuildsGroups()
                && !record.lossPending
                && poller.reachesMeetingPlace()
                && !context.node().hasEnded()
                && allVotesWait()
                && askLog();
    }

    private boolean allVotesWait() {
        return votes().allMatch(host -> rule.waitsAlready(host.group().status().committedConfiguration()));
    }

    private Stream<ShardHost> votes() {
        return access.context().hosts().values().stream()
                .filter(host -> host.group().status().committedConfiguration().isVoter(host.member()));
    }

    private boolean askLog() {
        CompletableFuture<Boolean> answer =
                CompletableFuture.supplyAsync(this::logHasAll, context.jobs()).exceptionally(e -> false);
        return context.environment().await(answer, READ_NANOS) && answer.join();
    }

    /** The log of a waiting group may still lack a base, and the leader may have a weaker setting than this node. */
    private boolean logHasAll() {
        try {
            ShippedLog log = ShippedLog.readBesideWriter(
                    Objects.requireNonNull(context.settings().meetingPlace()), context.environment());
            return log.cluster().equals(access.membership().clusterId())
                    && log.damage().isEmpty()
                    && log.hasBase()
                    && !log.needsRepair()
                    && votes().map(host -> log.positions().get(host.groupId()))
                            .filter(Objects::nonNull)
                            .allMatch(Position::marked);
        } catch (IOException e) {
            return false;
        }
    }
}
