package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Shipped;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogItems;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Retention;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.ShippingGate.Offer;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ships the log from one thread, for as long as this node has that task (ADR 0087).
 *
 * <p>The usual step is a <em>round</em>. A survey finds out whether anything has changed. If so, two more surveys hold
 * and resume the leaders' commits, which gives a cut, and the entries up to the cut become a batch. While the log is
 * complete, no unshipped entry is visible anywhere. Any set of offered entries is then a cut, and needs no round.
 */
final class LogShipper {
    private static final Logger LOG = LoggerFactory.getLogger(LogShipper.class);
    private static final long ROUND_NANOS = 500_000_000L;
    private static final long VERIFY_NANOS = 4_000_000_000L;

    /** The longest time between two writes of deferred batches, whatever the {@link RequestBudget} says. */
    private static final long DEFER_NANOS = 2_900_000_000L;

    final Offers offers;
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private final NodeContext context;
    private final Environment environment;
    private final ShippingTask task;
    private final Retention retention;
    private final LogUpkeep upkeep;
    private final BaseSchedule schedule;
    private final LogSource local;
    private final Sources sources;
    private final CutClock clock;
    private final Cutter cutter;
    private final ShipperHandOver handOver;
    private final RollbackCheck rollbacks;
    private final LogOwner owner;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
    private final OncePerInterval verifications;

    private @Nullable ShippedLogWriter writer;
    private boolean usable;
    private String cluster = "";
    private long roundNanos;
    private long succeededNanos;
    private long storedNanos;
    private int failedRounds;
    private boolean hasGap;
    private volatile @Nullable BaseUpload base;
    private volatile long progressNanos;

    LogShipper(ShippingTask task) {
        this.task = task;
        this.context = task.context();
        this.environment = task.environment();
        this.retention = task.retention();
        this.upkeep = new LogUpkeep(task);
        this.schedule = new BaseSchedule(task);
        this.local = task.local();
        this.sources = new Sources(context, local);
        this.clock = new CutClock(task::wallMillis, environment::nanoTime);
        this.cutter = new Cutter(clock, sources);
        this.handOver = new ShipperHandOver(task, sources, cutter);
        this.rollbacks = new RollbackCheck(task, sources);
        this.owner = task.owner();
        this.verifications =
                new OncePerInterval(Duration.ofNanos((task.place().billsRequests() ? 5 : 1) * VERIFY_NANOS));
        this.offers = new Offers(environment);
        this.roundNanos = environment.nanoTime();
        this.succeededNanos = roundNanos;
        this.progressNanos = roundNanos;
        this.storedNanos = roundNanos;
    }

    /** Returns when the thread last made progress. Thread-safe. */
    long progressNanos() {
        return progressNanos;
    }

    private void noteProgress() {
        progressNanos = environment.nanoTime();
    }

    /** Ships until {@code wanted} returns false or the thread is interrupted. */
    void run(BooleanSupplier wanted) {
        int failures = 0;
        try {
            while (!Thread.currentThread().isInterrupted()) {
                Offers.Taken taken = offers.take(usable ? roundNanos - environment.nanoTime() : 0);
                if (!wanted.getAsBoolean()) {
                    storeLastCuts();
                    return;
                }
                noteProgress();
                try {
                    boolean wasOpen = usable;
                    step(taken, wanted);
                    failures = wasOpen ? 0 : failures;
                } catch (IOException | RuntimeException | Error e) {
                    // The meeting place may be application code.
                    usable = false;
                    warn(e.toString());
                    if (keepsFailing()) {
                        local.shippingKeepsFailing();
                    }
                    environment.park(Math.min(2 * ROUND_NANOS, Backoff.STANDARD.nanos(failures++)));
                }
            }
        } finally {
            upkeep.stop();
            // The base stays known to a running sweep, because a failed publication may still take effect.
            Optional.ofNullable(base).ifPresent(BaseUpload::cancel);
        }
    }

    /** Saves the deferred cuts unless a successor has stopped waiting. */
    private void storeLastCuts() {
        try {
            if (usable && writer != null && writer.hasDeferred()) {
                writer.settle();
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.debug(
                    "node {} leaves its last batches to the next shipper",
                    context.config().name(),
                    e);
        }
    }

    private boolean keepsFailing() {
        return environment.nanoTime() - succeededNanos >= LogSource.QUIET_FAILURE_NANOS;
    }

    private void warn(String problem) {
        if (keepsFailing() && warnings.tryAcquire(environment.nanoTime())) {
            LOG.warn(
                    "node {} cannot ship the log to the meeting place, and keeps trying: {}. {}",
                    context.config().name(),
                    problem,
                    local.policy().isWaiting()
                            ? "Writes fail until then"
                            : "A crash of all instances would lose the writes of the last "
                                    + local.lag().toSeconds() + " s");
        } else {
            LOG.debug("node {} cannot ship the log: {}", context.config().name(), problem);
        }
    }

    private void step(Offers.Taken taken, BooleanSupplier wanted) throws IOException {
        ShippedLogWriter open = usable ? writer : null;
        clock.follow(open != null && failedRounds == 0 && local.mayBeShipped && isRestorable(open.log()) ? open : null);
        if (open == null) {
            open(wanted);
            offers.take(0); // A recovery may have fenced the log in order to void the offers so far.
            return;
        }
        if (owner.allowsHistory()) {
            open.keepHistory();
        }
        if (open.isDoubted()) {
            open.settle();
        }
        boolean wantsCut = !shipOffers(open, taken) || taken.wantsCut();
        long now = environment.nanoTime();
        if (now - roundNanos < 0 && (!wantsCut || failedRounds > 0)) {
            return;
        }
        if (round(open, now)) {
            failedRounds = 0;
            succeededNanos = now;
            roundNanos = now + ROUND_NANOS;
        } else {
            usable = open.abandonBatch();
            warn("not every shard has a leader that answers in time");
            roundNanos = environment.nanoTime() + Backoff.QUICK.nanos(failedRounds++);
        }
        if (usable) {
            maintain(open, now);
        }
    }

    private void maintain(ShippedLogWriter open, long now) throws IOException {
        if (failedRounds > 0) {
            storeIfDue(open, now, () -> {});
        }
        if (verifications.tryAcquire(now)) {
            open.verify(task.jobs());
        }
        if (isRestorable(open.log()) && open.expire(task.retentionClock().millis(), retention)) {
            statesChanged(open);
        }
        schedule.erase(open);
        upkeep.advance(
                open,
                () -> Optional.ofNullable(base).map(upload -> upload.start).orElse(null));
    }

    private void storeIfDue(ShippedLogWriter open, long now, Runnable onStored) throws IOException {
        boolean isDue =
                !open.hasDeferred() || task.place().hasRoom(0) || now - storedNanos >= DEFER_NANOS || owner.isLeaving();
        if (isDue && open.storeDeferred(onStored)) {
            storedNanos = now;
        } else if (now - storedNanos >= 2 * DEFER_NANOS) {
            open.settle(); // If the upload hangs, this shipper must hang too, so that it is replaced.
        }
    }

    /** Returns whether batches may be collected to save requests, because no write waits for them. */
    private boolean defers(ShippedLog log, Standings standings) {
        return task.place().billsRequests()
                && !standings.anyWaits()
                && log.positions().values().stream().noneMatch(Position::marked);
    }

    private void open(BooleanSupplier wanted) throws IOException {
        cluster = owner.cluster();
        ShippedLogWriter opened = handOver.open(wanted);
        if (writer == null || !opened.continues(writer)) {
            cancelBase();
            hasGap = false;
        }
        opened.uploadOn(task.jobs());
        task.place().reset();
        writer = opened;
        usable = true;
        roundNanos = environment.nanoTime();
        statesChanged(opened);
    }

    private void statesChanged(ShippedLogWriter open) throws IOException {
        upkeep.requestSweep();
        if (isRestorable(open.log())) {
            owner.onRestorable(open.log().points().size());
        }
    }

    private boolean isRestorable(ShippedLog log) {
        return log.hasBase() && log.cluster().equals(cluster) && !log.needsRepair();
    }

    /** Ships the offers that continue a complete log, and returns whether no offer is left. */
    private boolean shipOffers(ShippedLogWriter open, Offers.Taken taken) throws IOException {
        if (taken.offers().isEmpty()
                || !local.mayBeShipped
                || !open.log().isCompleteFor(cluster)
                || open.log().needsRepair()) {
            return taken.offers().isEmpty();
        }
        retainIfDue(open);
        Map<Integer, Position> changed = new TreeMap<>();
        boolean all = true;
        for (Offer offer : taken.offers()) {
            Position before =
                    changed.getOrDefault(offer.group(), open.log().positions().get(offer.group()));
            List<byte[]> commands = before == null ? null : unshipped(offer, before.last());
            all &= commands != null;
            if (commands != null && !commands.isEmpty()) {
                open.add(ByteWriter.encode(
                        LogItems.run(offer.group(), offer.last().index() + 1 - commands.size(), commands)));
                changed.put(offer.group(), new Position(offer.last(), true));
            }
        }
        if (!changed.isEmpty()) {
            open.commit(clock.millis(), changed, List.of());
            sources.tell(taken.nodes(), sources.shipped(changed, true));
        }
        return all;
    }

    /** Returns the offered commands after {@code last}, or null if only a round can ship them. */
    private static @Nullable List<byte[]> unshipped(Offer offer, EntryId last) {
        List<byte[]> commands = offer.commands();
        long count = Math.max(0, offer.last().index() - last.index());
        if (offer.last().term() != last.term()
                || offer.last().configuration() != last.configuration()
                || count > commands.size()) {
            return null;
        }
        for (byte[] command : commands) {
            if (CommandCodec.splitIn(command) != null) {
                return null;
            }
        }
        return commands.subList(commands.size() - (int) count, commands.size());
    }

    /** Keeps the state before the next batch if such a state is due. */
    private void retainIfDue(ShippedLogWriter open) throws IOException {
        if (open.retainIfDue(task.retentionClock().millis(), retention)) {
            statesChanged(open);
        }
    }

    private boolean round(ShippedLogWriter open, long beganNanos) throws IOException {
        ShippedLog log = open.log();
        List<CompletableFuture<Boolean>> awaiting = List.copyOf(task.flushes());
        boolean isOwn = log.cluster().equals(cluster);
        Map<Integer, Position> positions = isOwn ? log.positions() : Map.of();
        Set<String> nodes = sources.reachable();
        Shipped stored = sources.shipped(isOwn ? open.storedPositions() : Map.of(), isRestorable(log));
        Predicate<Standings> suffice = some -> some.hasAllLeaders(positions);
        Standings seen = cutter.survey(nodes, stored, suffice);
        if (isRestorable(log) && rollbacks.hasDiverged(log, open.storedPositions(), seen)) {
            hasGap = true;
        } else {
            local.mayBeShipped = true;
        }
        if (seen.isWhole()) {
            task.compared().set(true);
            handleDamage(open); // A repair needs every group, and would keep the catalog from admitting their hosts.
        }
        if (!isEnough(seen, log)) {
            cutter.adjustHold(seen.nodes().size() == nodes.size());
            return false;
        }
        owner.onSize(seen.liveBytes());
        if (schedule.isDue(open, seen) && base == null && isRestorable(log)) {
            beginBase(open, seen);
        }
        BaseUpload upload = validBase(seen);
        boolean hasSnapshots = upload != null && upload.advance(seen, positions.keySet());
        // The cut does not wait for a node that has just let a survey time out.
        Set<String> asked = suffice.test(seen) ? nodes : seen.nodes();
        if ((hasSnapshots || mustRestart(log) || seen.differFrom(positions)) && !shipCut(open, asked, suffice)) {
            return false;
        }
        if (!log.hasBase() || (open.hasDeferred() && seen.anyWaits())) {
            task.place().reset();
        }
        if (isRestorable(log) && !awaiting.isEmpty() && !schedule.delaysFlush()) {
            open.settle();
            local.caughtUp(beganNanos);
            awaiting.forEach(flush -> flush.complete(true));
        }
        storeIfDue(open, beganNanos, isRestorable(log) ? () -> local.caughtUp(beganNanos) : () -> {});
        return true;
    }

    private void handleDamage(ShippedLogWriter open) throws IOException {
        DamagedLogException damage = task.damage().getAndSet(null);
        if (damage != null && open.handle(damage)) {
            LOG.warn(
                    "node {}: {}. The cluster has all its data and repairs the log, but older states may be lost."
                            + " Check the meeting place's storage, and whether anything else deletes from it",
                    context.config().name(),
                    damage.getMessage());
            upkeep.requestSweep();
        }
    }

    private void beginBase(ShippedLogWriter open, Standings standings) throws IOException {
        base = new BaseUpload(task, open, standings.liveBytes(), offers::requestCut);
        schedule.onBegun();
    }

    private boolean mustRestart(ShippedLog log) {
        return hasGap || log.needsRepair() || !log.cluster().equals(cluster) || (!log.hasBase() && base == null);
    }

    private boolean isEnough(Standings standings, ShippedLog log) {
        return mustRestart(log) ? standings.isWhole() : standings.covers(log.positions());
    }

    private boolean shipCut(ShippedLogWriter open, Set<String> nodes, Predicate<Standings> suffice) throws IOException {
        retainIfDue(open);
        Cutter.Cut taken = cutter.cut(nodes, suffice);
        Standings cut = taken.standings();
        long millis = taken.millis();
        validBase(cut);
        if (!isEnough(cut, open.log())) {
            return false;
        }
        List<Cutter.Cut> earlyCuts = handOver.takeEarlyCuts();
        if (mustRestart(open.log())) {
            restart(open, cut, millis);
        } else if (!deferEarlyCuts(open, nodes, earlyCuts, cut)) {
            return false;
        }
        CutBatch.Outcome outcome =
                new CutBatch(sources, nodes, open, cut, cut, this::noteProgress).ship(millis, defers(open.log(), cut));
        hasGap = outcome == CutBatch.Outcome.GAP;
        BaseUpload upload = validBase(cut);
        if (outcome == CutBatch.Outcome.SHIPPED && upload != null && upload.publish(open, cut)) {
            base = null;
            schedule.onPublished();
            statesChanged(open);
            sources.tell(nodes, sources.shipped(open.log().positions(), true));
        }
        return outcome == CutBatch.Outcome.SHIPPED;
    }

    /**
     * Appends the early cuts that lead up to a cut of the open log, and returns false if a batch is left unfinished.
     * Waiting entries are excluded, because a recovery may have voided them before the log was opened.
     */
    private boolean deferEarlyCuts(ShippedLogWriter open, Set<String> nodes, List<Cutter.Cut> cuts, Standings newest)
            throws IOException {
        for (Cutter.Cut early : cuts) {
            Standings cut = early.standings();
            if (defers(open.log(), cut)
                    && !newest.anyWaits()
                    && cut.liesBetween(open.log().positions(), newest)) {
                CutBatch batch = new CutBatch(sources, nodes, open, cut, newest, this::noteProgress);
                if (batch.ship(early.millis(), true) != CutBatch.Outcome.SHIPPED) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Skips to the committed entries, and begins a base that makes up for the skipped entries. */
    private void restart(ShippedLogWriter open, Standings cut, long millis) throws IOException {
        if (hasGap || open.log().needsRepair()) {
            LOG.info(
                    "node {} writes a new base to the meeting place, because {}",
                    context.config().name(),
                    hasGap
                            ? "the replicas no longer have the next entries of the log"
                            : "a stream of the log is damaged");
        }
        cancelBase();
        Map<Integer, Position> committed = new TreeMap<>();
        cut.groups()
                .forEach(group ->
                        committed.put(group, new Position(cut.lead(group).committed(), false)));
        String earlier = open.log().cluster();
        open.restart(cluster, committed, earlier.equals(cluster) || owner.succeeds(earlier), millis);
        local.mayBeShipped = true;
        upkeep.requestSweep();
        beginBase(open, cut);
    }

    /** Returns the base that is being written, after cancelling it if it is outdated. */
    private @Nullable BaseUpload validBase(Standings standings) {
        BaseUpload upload = base;
        if (upload != null && upload.isOutdatedBy(standings)) {
            cancelBase();
        }
        return base;
    }

    private void cancelBase() {
        Optional.ofNullable(base).ifPresent(BaseUpload::cancel);
        base = null;
    }
}
