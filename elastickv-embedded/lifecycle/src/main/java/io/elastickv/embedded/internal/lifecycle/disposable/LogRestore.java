package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.GroupReplay;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogReplay;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestoreChoices;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Succession;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotMemory;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the shipped log on a founder. The replay begins while the roll call still runs, because both take seconds.
 * Thread-safe.
 */
final class LogRestore {
    private static final Logger LOG = LoggerFactory.getLogger(LogRestore.class);

    /** A shorter shortage of memory may be garbage that has not been collected yet. */
    private static final int SHORTAGE_SECONDS = 10;

    /** The states from which a cluster starts. */
    record Restored(CatalogState catalog, LogReplay states, long floorMillis) {}

    /** The data does not fit into this node. */
    static final class TooLargeException extends IOException {
        private static final long serialVersionUID = 1L;

        TooLargeException(IOException shortage) {
            super(
                    "the data does not fit into one instance: " + shortage.getMessage()
                            + ". Start an instance with more memory",
                    shortage);
        }
    }

    private record Replayed(ShippedLog log, LogReplay states) {}

    private final LifecycleContext context;
    private final NodeAccess access;
    private final RecordStore records;
    private final MeetingStore place;
    private final ClusterLog owner;
    private final AtomicInteger replays = new AtomicInteger();

    /** The replay that began early. Completing the future with an empty value cancels the replay. */
    private final AtomicReference<@Nullable CompletableFuture<Optional<Replayed>>> early = new AtomicReference<>();

    /** Whether a replay of all shards has run out of memory, so that another one is pointless. */
    private volatile boolean tooLarge;

    LogRestore(LifecycleContext context, NodeAccess access, RecordStore records, ClusterLog owner) {
        this.context = context;
        this.access = access;
        this.records = records;
        this.place = records.place();
        this.owner = owner;
    }

    /** Starts or cancels the early replay, depending on whether this node may be about to found a cluster. */
    void anticipate(ClusterRecord record, NodeView view) {
        boolean founderIsSilent =
                !record.founder.isEmpty() && record.watchedSeconds > 0 && !record.answered.contains(record.founder);
        if (!view.present().isEmpty()
                || !(founderIsSilent || record.founder.isEmpty() || record.founder.equals(context.id()))) {
            cancel();
            return;
        }
        CompletableFuture<Optional<Replayed>> result = new CompletableFuture<>();

        if (record.logged
                && (founderIsSilent || record.state == ClusterRecord.State.RUNNING)
                && record.rollCall != 0
                && early.compareAndSet(null, result)) {
            context.jobs().execute(() -> replayEarly(record, result));
        }
    }

    private void replayEarly(ClusterRecord record, CompletableFuture<Optional<Replayed>> result) {
        try {
            ShippedLog log = ShippedLog.read(place, context.environment());
            if (log.hasBase()
                    && fits(log.points().get(log.points().size() - 1).base())
                    && (record.state != ClusterRecord.State.RUNNING
                            || log.isCompleteFor(record.cluster)
                            || context.settings().acceptsLoss())) {
                LogReplay states =
                        replay(log, log.points().get(log.points().size() - 1), result::isDone, reached -> {});
                if (!result.complete(Optional.of(new Replayed(log, states)))) {
                    states.close();
                }
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.debug("node {} could not replay the log in advance", context.name(), e);
        } finally {
            result.complete(Optional.empty());
        }
    }

    /** Frees the states of the early replay. */
    void cancel() {
        CompletableFuture<Optional<Replayed>> result = early.getAndSet(null);
        if (result != null && !result.complete(Optional.empty())) {
            result.join().ifPresent(replayed -> replayed.states.close());
        }
    }

    /**
     * Fences the log, and builds its newest readable state. Blocks.
     *
     * @param floorMillis the time above which the versions start, or 0 for the present time
     * @return null if the log has no readable state
     * @throws DamagedLogException if the record promises a state that cannot be read
     */
    @Nullable
    Restored load(ClusterRecord record, long floorMillis) throws IOException {
        boolean mustBeNewest = record.complete && record.logged;
        if (!record.allowsLog()
                && (record.state != ClusterRecord.State.NEW
                        || ShippedLog.read(place).points().isEmpty())) {
            return null;
        }
        ShippedLogWriter writer = ShippedLogWriter.openToRestore(place, context.environment(), owner, !mustBeNewest);
        RestoreChoices choices = new RestoreChoices(writer.log(), !mustBeNewest);
        long floor = floorMillis == 0 ? context.wallMillis().getAsLong() : floorMillis;
        DamagedLogException first = null;
        for (RestorePoint point = choices.next(); point != null; point = choices.next()) {
            try {
                return restore(writer, point, record, floor, choices::onReached);
            } catch (DamagedLogException e) {
                first = Objects.requireNonNullElse(first, e);
                choices.onDamage(e);
                owner.shipping.onDamage(first);
                LOG.warn(
                        "node {} cannot restore the state of {} from the base {}: {}",
                        context.name(),
                        Instant.ofEpochMilli(point.millis()),
                        point.base().name(),
                        e.getMessage());
            }
        }
        if (mustBeNewest) {
            throw first != null ? first : new DamagedLogException("its head record is missing", null);
        }
        return null;
    }

    private Restored restore(
            ShippedLogWriter writer,
            RestorePoint point,
            ClusterRecord record,
            long floorMillis,
            Consumer<RestorePoint> progress)
            throws IOException {
        LOG.info("node {} restores the state of {} from the log", context.name(), Instant.ofEpochMilli(point.millis()));
        ShippedLog log = writer.log();
        // A repair of the log needs all shards, and no node could join until its end.
        boolean maySpread =
                ClusterFeature.GROUP_RECOVERY.isIn(record.version) && log.endsAt(point) && !log.needsRepair();
        LogReplay whole = takeEarly(log);
        if (whole == null && !(maySpread && (tooLarge || !fits(point.base())))) {
            try {
                whole = replay(log, point, () -> false, progress);
            } catch (TooLargeException e) {
                if (!maySpread) {
                    throw e;
                }
            }
        }
        ReplayHost host = host(() -> false, progress);
        LogReplay states =
                whole != null ? whole : new LogReplay(context.environment(), context.jobs(), scratch(), host);
        try {
            Succession succession = new Succession(states, log.endsAt(point) ? writer : null);
            if (whole == null) {
                LOG.info(
                        "node {} has no room for all data, so the shards are spread over the instances",
                        context.name());
                try (GroupReplay groups = new GroupReplay(
                        context.environment(),
                        context.jobs(),
                        scratch(),
                        log,
                        point,
                        log.positions().keySet())) {
                    groups.download(host);
                    succession.loadSparingly(groups, host);
                }
                records.update(latest -> RecordMachine.restorePartly(latest, context.id()));
            }
            return new Restored(succession.prepare(context.node().layoutToFound(), floorMillis), states, floorMillis);
        } catch (IOException | RuntimeException | Error e) {
            states.close();
            throw e;
        }
    }

    private @Nullable LogReplay takeEarly(ShippedLog log) {
        CompletableFuture<Optional<Replayed>> result = early.getAndSet(null);
        Replayed replayed =
                result == null ? null : context.environment().join(result).orElse(null);
        if (replayed == null) {
            return null;
        }
        if (log.hasBase()
                && log.cluster().equals(replayed.log.cluster())
                && log.positions().equals(replayed.log.positions())) {
            return replayed.states;
        }
        replayed.states.close();
        return null;
    }

    private LogReplay replay(
            ShippedLog log, RestorePoint point, BooleanSupplier cancelled, Consumer<RestorePoint> progress)
            throws IOException {
        LogReplay states = new LogReplay(context.environment(), context.jobs(), scratch(), host(cancelled, progress));
        try {
            states.load(log, point);
            return states;
        } catch (IOException | RuntimeException | Error e) {
            tooLarge = e instanceof TooLargeException;
            states.close();
            throw e;
        }
    }

    /** Returns false if the snapshots alone exceed the node's room. */
    private boolean fits(RestorePoint.Base base) {
        NodeConfig config = access.context().config();
        try {
            // The estimate for a disk counts the data twice, but only one snapshot is in transit at a time.
            SnapshotMemory.of(config).checkRoom(0, config.storesOnDisk() ? base.bytes() / 2 : base.bytes());
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private Path scratch() {
        return ReplayHost.scratch(access, "snapshot-" + replays.incrementAndGet());
    }

    private ReplayHost host(BooleanSupplier cancelled, Consumer<RestorePoint> progress) {
        SnapshotMemory memory = SnapshotMemory.of(access.context().config());
        return new ReplayHost(
                access,
                (entries, bytes) -> awaitRoom(memory, entries, bytes),
                () -> !cancelled.getAsBoolean(),
                progress);
    }

    private void awaitRoom(SnapshotMemory memory, long entries, long bytes) throws IOException {
        for (int seconds = 0; ; seconds++) {
            try {
                memory.checkRoom(entries, bytes);
                return;
            } catch (IOException e) {
                if (seconds == SHORTAGE_SECONDS || !context.pause(1_000)) {
                    throw e;
                }
            }
        }
    }
}
