package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.GroupReplay;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestoreChoices;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotMemory;
import io.elastickv.embedded.internal.replicas.directory.NodeStores;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import io.elastickv.embedded.internal.replicas.replica.RebuiltReplicas;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the groups that the cluster's record assigns to this node (ADR 0096). The groups that come from the shipped
 * log are built one at a time, and share a download if they are assigned together. Thread-safe.
 */
final class ReplicaRebuilder {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuilder.class);

    /** The time in which the other assignments of the same poll arrive. */
    private static final long GATHER_MILLIS = 20;

    private static final long RETRY_MILLIS = 500;

    /** The last three values promise that this node has not started the rebuild's version, and never will. */
    enum Progress {
        RUNNING,
        /** The local replica runs with the new configuration or a later one, or has since been removed. */
        DONE,
        NO_ROOM,
        /** The log cannot give the group's state. */
        DAMAGED,
        /** The node has no usable replica, or the log has no such group. */
        IMPOSSIBLE
    }

    private record Outcome(long version, Progress progress) {}

    private interface Step {
        void run(List<Rebuild> open) throws IOException;
    }

    private final LifecycleContext context;
    private final NodeAccess access;
    private final MeetingStore place;
    private final Supplier<MemoryRoom> room;
    private final Map<Integer, Outcome> outcomes = new ConcurrentHashMap<>();
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));

    /** The rebuild of each group that waits for a job, or on which a job is working. */
    private final Map<Integer, Rebuild> pending = new ConcurrentHashMap<>();

    /** The values of {@link Rebuild#fromLog} for which a job runs. A download must not delay the other rebuilds. */
    private final Set<Boolean> working = ConcurrentHashMap.newKeySet();

    ReplicaRebuilder(LifecycleContext context, NodeAccess access, MeetingStore place) {
        this.context = context;
        this.access = access;
        this.place = place;
        NodeConfig config = access.context().config();
        this.room = NodeStores.guard(config)::room;
    }

    /** Continues a rebuild in the background. Call this method repeatedly while the rebuild is running. */
    Progress advance(Rebuild rebuild) {
        Progress progress = progressOf(rebuild);
        if (progress == Progress.RUNNING && access.membership().layout() != null) {
            pending.putIfAbsent(rebuild.group(), rebuild);
            boolean fromLog = rebuild.fromLog();
            if (working.add(fromLog)) {
                try {
                    context.jobs().execute(() -> work(fromLog, fromLog ? this::replay : this::continueAlone));
                } catch (RuntimeException | Error e) {
                    working.remove(fromLog);
                    warn(e);
                }
            }
        }
        return progress;
    }

    private Progress progressOf(Rebuild rebuild) {
        Outcome outcome = outcomes.get(rebuild.group());
        return outcome != null && outcome.version == rebuild.version() ? outcome.progress : Progress.RUNNING;
    }

    private List<Rebuild> unfinished(List<Rebuild> rebuilds) {
        return rebuilds.stream()
                .filter(one -> progressOf(one) == Progress.RUNNING)
                .toList();
    }

    private void work(boolean fromLog, Step step) {
        List<Rebuild> taken = List.of();
        try {
            context.pause(GATHER_MILLIS);
            // The catalog comes first, and a shard precedes its parent, whose replica may have to wait for the shard.
            taken = pending.values().stream()
                    .filter(one -> one.fromLog() == fromLog)
                    .sorted(Comparator.comparingInt(Rebuild::group).reversed())
                    .toList();
            step.run(unfinished(taken).stream().filter(this::resume).toList());
        } catch (IOException | RuntimeException | Error e) {
            warn(e);
            context.pause(RETRY_MILLIS);
        } finally {
            taken.forEach(one -> pending.remove(one.group()));
            working.remove(fromLog);
        }
    }

    private void warn(Throwable problem) {
        if (!context.node().hasEnded() && warnings.tryAcquire(context.nanos())) {
            LOG.warn("node {} cannot rebuild a replica yet, and keeps trying: {}", context.name(), problem.toString());
        }
    }

    /** Takes over the outcome that the data directory records, and returns whether the rebuild is yet to begin. */
    private boolean resume(Rebuild rebuild) {
        RebuiltReplicas.Stage stage = access.replicas().rebuilt().resume(rebuild);
        if (stage == RebuiltReplicas.Stage.STARTED) {
            end(rebuild, Progress.DONE);
        } else if (stage == RebuiltReplicas.Stage.REFUSED) {
            // A restart forgets the reason, which the next assignment finds again.
            end(rebuild, rebuild.fromLog() ? Progress.NO_ROOM : Progress.IMPOSSIBLE);
        }
        return stage == RebuiltReplicas.Stage.OPEN;
    }

    private void end(Rebuild rebuild, Progress progress) {
        outcomes.put(rebuild.group(), new Outcome(rebuild.version(), progress));
    }

    private void refuse(Rebuild rebuild, Progress progress, @Nullable String reason) {
        access.replicas().rebuilt().refuse(rebuild);
        end(rebuild, progress);
        if (warnings.tryAcquire(context.nanos())) {
            LOG.warn("node {} cannot rebuild {}: {}", context.name(), GroupName.of(rebuild.group()), reason);
        }
    }

    private void lackRoom(Rebuild rebuild, LogRestore.TooLargeException shortage) {
        String reason = Objects.requireNonNull(shortage.getCause()).getMessage();
        refuse(rebuild, Progress.NO_ROOM, reason + ". Start more instances, or give them more memory");
    }

    private void continueAlone(List<Rebuild> rebuilds) {
        for (Rebuild rebuild : rebuilds) {
            if (!access.replicas().rebuilt().continueAlone(rebuild)) {
                refuse(rebuild, Progress.IMPOSSIBLE, "the node has no replica with a state");
            }
        }
    }

    private void replay(List<Rebuild> rebuilds) throws IOException {
        for (boolean lossy : List.of(false, true)) {
            List<Rebuild> alike =
                    rebuilds.stream().filter(one -> one.lossy() == lossy).toList();
            try {
                if (!alike.isEmpty()) {
                    replayNewest(alike, lossy);
                }
            } catch (DamagedLogException e) {
                unfinished(alike).forEach(one -> refuse(one, Progress.DAMAGED, e.getMessage()));
            } catch (LogRestore.TooLargeException e) {
                unfinished(alike).forEach(one -> lackRoom(one, e));
            }
        }
    }

    private void replayNewest(List<Rebuild> rebuilds, boolean lossy) throws IOException {
        ShippedLog log = ShippedLog.readBesideWriter(place, context.environment());
        DamagedLogException damage = log.damage().orElse(new DamagedLogException("it has no base", null));
        if (!lossy && (log.damage().isPresent() || !log.hasBase())) {
            throw damage;
        }
        for (Rebuild rebuild : rebuilds) {
            if (!log.cluster().equals(access.membership().clusterId())
                    || !log.positions().containsKey(rebuild.group())) {
                refuse(rebuild, Progress.IMPOSSIBLE, "the log in the meeting place has no such group");
            }
        }
        RestoreChoices choices = new RestoreChoices(log, lossy);
        while (!unfinished(rebuilds).isEmpty()) {
            RestorePoint point = choices.next();
            if (point == null) {
                throw damage;
            }
            try {
                replayAt(log, point, unfinished(rebuilds), choices::onReached);
            } catch (DamagedLogException e) {
                if (ShippedLog.readBesideWriter(place, context.environment()).hasDropped(e)) {
                    return; // The next attempt uses the log's new base.
                }
                damage = e;
                choices.onDamage(e);
            }
        }
    }

    private void replayAt(ShippedLog log, RestorePoint point, List<Rebuild> rebuilds, Consumer<RestorePoint> progress)
            throws IOException {
        Set<Integer> groups = rebuilds.stream().map(Rebuild::group).collect(Collectors.toSet());
        ReplayHost host = new ReplayHost(access, (entries, bytes) -> {}, () -> true, progress);
        try (GroupReplay replay = new GroupReplay(
                context.environment(), context.jobs(), ReplayHost.scratch(access, "rebuild"), log, point, groups)) {
            replay.download(host);
            DamagedLogException damage = null;
            for (Rebuild rebuild : rebuilds) {
                try {
                    install(rebuild, build(rebuild, replay, host), log);
                } catch (LogRestore.TooLargeException e) {
                    lackRoom(rebuild, e);
                } catch (DamagedLogException e) {
                    damage = e; // The snapshots of the other groups may be intact.
                }
            }
            if (damage != null) {
                throw damage;
            }
        }
    }

    /** Leaves room for writes, unless the shard is the node's only one, or takes the place of its former replica. */
    private @Nullable ShardStateMachine build(Rebuild rebuild, GroupReplay replay, ReplayHost host) throws IOException {
        int group = rebuild.group();
        if (group == Catalog.GROUP) {
            return replay.build(group, host);
        }
        Set<Integer> held = access.context().hosts().keySet();
        if (held.stream().anyMatch(other -> other != Catalog.GROUP)) {
            try {
                return replay.build(group, host.with(this::checkAmpleRoom));
            } catch (LogRestore.TooLargeException e) {
                if (!held.contains(group)) {
                    throw e;
                }
                // The outdated replica was the fallback for a damaged log, but all streams have now been read.
                access.replicas().rebuilt().clear(rebuild);
            }
        }
        return replay.build(group, host.with(new SnapshotMemory(room, room, DataSize.NONE)::checkRoom));
    }

    private void checkAmpleRoom(long entries, long bytes) throws IOException {
        DataSize size = new DataSize(entries, bytes, 0);
        MemoryRoom left = room.get();
        if (!left.fitsAmply(size, DataSize.NONE)) {
            throw new IOException("this node " + left.describeShortage(size) + ", but must keep room for writes");
        }
    }

    private void install(Rebuild rebuild, @Nullable ShardStateMachine state, ShippedLog log) throws IOException {
        int group = rebuild.group();
        if (state == null) {
            refuse(rebuild, Progress.IMPOSSIBLE, "no split in the log has created that shard");
            return;
        }
        EntryId shipped = Objects.requireNonNull(log.positions().get(group)).last();
        ShardStateMachine.Ownership owned = state.ownership();
        ShardRoute known = access.context().router().route(group);
        if (rebuild.lossy() && group != Catalog.GROUP && known != null && known.ownershipEpoch() > owned.epoch()) {
            state.close();
            refuse(rebuild, Progress.DAMAGED, "the shard was split or merged after its last state in the log");
            return;
        }
        access.replicas()
                .rebuilt()
                .install(rebuild, state, new EntryId(state.appliedIndex(), shipped.term(), shipped.configuration()));
        if (group != Catalog.GROUP && !owned.slots().isEmpty()) {
            access.context()
                    .router()
                    .learn(List.of(new Claim(group, owned.epoch(), owned.slots().ranges(), List.of(context.name()))));
        }
        end(rebuild, Progress.DONE);
        LOG.info("node {} has rebuilt {} from the log in the meeting place", context.name(), GroupName.of(group));
    }
}
