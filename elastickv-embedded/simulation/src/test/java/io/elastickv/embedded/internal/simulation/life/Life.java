package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import io.elastickv.embedded.internal.simulation.process.VirtualNetwork;
import io.elastickv.embedded.internal.simulation.process.VirtualThreads;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One life of a cluster of disposable instances: the founding, and then a few {@linkplain Episode episodes}. This class
 * plays the platform and the operator. A seed determines everything.
 */
final class Life {
    /** A deliberate violation of one of the protocol's assumptions, which the checks must detect. */
    enum Bug {
        NONE,
        DATABASE_DOES_NOT_COMPARE,
        FENCE_HAS_ONE_CLOCK,
        RULE_COUNTS_VOTERS,
        RESTORE_DISCARDS_ALL,
        RESTORE_TAKES_THE_OLDEST_STATE,
        DISK_GOES_BACK,
        CUT_USES_AN_OLD_REPORT,
        LOG_IS_NOT_FENCED,
        COMMIT_DOES_NOT_WAIT,
        WRITER_READS_FROM_A_CACHE,
        RESTORE_SKIPS_INTACT_SEGMENTS,
        OLD_HEAD_REPLACES_A_DAMAGED_ONE,
        DELETE_KEEPS_THE_STREAM,
        WRITE_IGNORES_KEY_HOLDER,
        KEY_LEASE_OUTLIVES_TERM,
        KEY_LEASE_SURVIVES_SPLIT,
        KEY_LEASE_IGNORES_LOG_TIME,
        VERDICT_COMES_LATE
    }

    private static final long POLL_NANOS = 500 * MILLI;
    private static final long SETTLE_NANOS = 240 * SECOND;

    final VirtualThreads threads = new VirtualThreads();
    final SplittableRandom random;
    final Bug bug;
    final VirtualNetwork network;
    final SimulatedDatabase database = new SimulatedDatabase(this);
    final Counters counters = new Counters(this);
    final LifeChecks checks = new LifeChecks(this);
    final Chaos chaos = new Chaos(this);
    final Traffic traffic = new Traffic(this);
    final StoredLogChecks log = new StoredLogChecks(this);
    final Messages messages = new Messages();
    final KeyLeaseFaults keyLeases = new KeyLeaseFaults(this);
    final Faults faults = new Faults(this);
    final Downtime downtime = new Downtime(this);

    /** The zones in which an instance has been ready. */
    final Set<String> readyZones = new HashSet<>();

    BiConsumer<Moment, Instance> onMoment = (moment, instance) -> {};

    /** Runs after each command that a new replica applies, or is null. */
    @Nullable
    Consumer<ShardStateMachine> afterApply;

    /** Whether every new replica needs a snapshot, as if its shard were large. */
    boolean hasLargeShards;

    /** How long a replica of a shard waits for its snapshot. The driver aborts a copy after 30 s without progress. */
    long copyNanos;

    /** Whether a hand-over has used all its time. */
    boolean hasLateStop;

    /** The running processes of the application. */
    final List<Instance> instances = new ArrayList<>();

    // A script may change these settings before it starts an instance.
    Founding founding;
    boolean generatesSecret;
    int shards;
    boolean acceptsLoss;
    boolean leaseReads;
    boolean clocksDrift;
    boolean namesMachines;
    boolean fixesDirectories;
    long maxClockErrorMillis;
    Duration backupInterval;
    boolean hasMeetingPlace = true;
    boolean billsRequests;
    boolean hasTraffic;
    boolean hasSmallWriteAheadLog;
    LogLimits logLimits;

    /** Whether the cluster stays at version 4, which has backups instead of the shipped log. */
    boolean writesBackups;

    /** Whether the cluster stays at version 5, which recovers all groups at once. */
    boolean recoversTogether;

    /** The settings from which each new process picks one. */
    List<MeetingPlaceWait> waits;

    /** Whether the clients have stopped. */
    boolean isIdle;

    /** Further settings for new instances. A restarted process keeps its settings. */
    Consumer<Elastickv> settings = builder -> {};

    /** The amount of data at which an instance is full, or 0 for ample memory. */
    long capacityBytes;

    /** The most data that an instance with a capacity has measured. */
    long peakBytes;

    /** How the requests of eviction fail. Nodes of an earlier release cause {@code NOT_SENT}. */
    @Nullable
    RpcFailure cacheRequestFailure;

    /** Added to the wall clocks of new processes. */
    long clockShiftMillis;

    final List<Episode> episodes = new ArrayList<>();

    /** Whether the operator follows the advice of a node that reports an outage. */
    boolean hasOperator;

    /** Whether new processes start as nodes with volumes. */
    boolean usesVolumes;

    /** Summarizes the results of all calls and the changes of the record, with their times. */
    long digest;

    private final List<Instance> started = new ArrayList<>();
    private final boolean traced;
    private int numbers;

    Life(long seed, Bug bug, boolean traced) {
        this.random = new SplittableRandom(seed);
        this.bug = bug;
        this.traced = traced;
        this.network = new VirtualNetwork(threads, random.split());
        this.shards = random.nextInt(1, 4);
        this.acceptsLoss = chance(2);
        this.leaseReads = chance(3);
        this.clocksDrift = leaseReads;
        this.founding = chance(12) ? pick(List.of(Founding.values())) : Founding.MEETING_PLACE;
        this.namesMachines = chance(4) || founding != Founding.MEETING_PLACE;
        this.fixesDirectories = chance(3) || founding != Founding.MEETING_PLACE;
        this.maxClockErrorMillis = pick(List.of(0L, 500L, 60_000L));
        this.generatesSecret = chance(40);
        this.backupInterval = Duration.ofSeconds(pick(List.of(10, 60)));
        this.writesBackups = chance(12);
        List<MeetingPlaceWait> allowed =
                writesBackups ? List.of(MeetingPlaceWait.NEVER) : List.of(MeetingPlaceWait.values());
        this.waits = chance(8) ? allowed : List.of(pick(allowed));
        this.billsRequests = seed % 4 == 3;
        this.hasTraffic = chance(2);
        this.hasSmallWriteAheadLog = chance(5);
        this.logLimits = chance(3)
                ? LogLimits.DEFAULT
                : new LogLimits(
                        random.nextInt(1, 9),
                        random.nextInt(100, 2_000),
                        random.nextInt(200, 4_000),
                        200,
                        between(1_000, 20_000));
        for (int left = random.nextInt(1, 3); left > 0; left--) {
            episodes.add(chance(3) ? Episode.CHAOS : pick(List.of(Episode.values())));
        }
    }

    /** Runs the life, and returns the first violation, or null. */
    @Nullable
    Throwable run() {
        return run(this::live);
    }

    /** Runs a script instead of the random founding and episodes. */
    @Nullable
    Throwable run(Runnable script) {
        return threads.run(() -> {
            try {
                counters.keepCalling();
                traffic.keepCalling();
                faults.watch();
                script.run();
                counters.checkHistories();
            } catch (AssertionError e) {
                threads.fail(e);
            } finally {
                started.forEach(Instance::end);
                threads.sleep(1);
            }
        });
    }

    String describeSettings() {
        return "shards " + shards + ", acceptsLoss " + acceptsLoss + ", leaseReads " + leaseReads
                + ", waits " + waits + ", writesBackups " + writesBackups + ", small log " + hasSmallWriteAheadLog
                + ", billed " + billsRequests;
    }

    private void live() {
        trace(founding + ", " + describeSettings());
        founding.run(this);
        if (shipsLog() && chance(4)) {
            log.awaitShipped(10 * SECOND);
            checks.changeSetting();
        }
        for (Episode episode : episodes) {
            trace("episode " + episode);
            int gaps = log.gaps;
            // A shipper whose call still hangs has yet to notice the gaps of the previous episode.
            boolean allowsGap = hasSmallWriteAheadLog
                    || !Episode.PLANNED.contains(episode)
                    || instances.stream().anyMatch(Instance::isImpaired);
            shards = chance(4) ? random.nextInt(1, 4) : shards;
            traffic.reshapes = episode != Episode.BAD_IMAGE && chance(2);
            episode.run(this);
            traffic.reshapes = false;
            settle();
            check(log.gaps == gaps || allowsGap, () -> "a new base is needless");
            if (hasTraffic) {
                traffic.audit(pick(instances));
            }
        }
        if (shipsLog()) {
            log.awaitShipped(5 * SECOND);
        }
        if (chance(20)) {
            await("the meeting place is not cleaned up", SETTLE_NANOS, checks::leftovers);
            if (shipsLog()) {
                log.awaitSilence();
            }
        }
    }

    boolean shipsLog() {
        return hasMeetingPlace && !writesBackups;
    }

    /** Returns whether every process has at least this setting. */
    boolean allWait(MeetingPlaceWait least) {
        return Collections.min(waits).compareTo(least) >= 0;
    }

    // ---- the platform

    List<Instance> startSome(int count) {
        return Stream.generate(() -> start(builder -> {})).limit(count).toList();
    }

    Instance start(Consumer<Elastickv> further) {
        return start(++numbers, ownMachine(), MemoryFiles.create(null), settings.andThen(further));
    }

    Instance startOn(Machine machine) {
        return start(++numbers, machine, MemoryFiles.create(null), settings);
    }

    private Machine ownMachine() {
        return new Machine("m" + numbers, "");
    }

    Set<String> startedZones() {
        return started.stream().map(instance -> instance.machine.zone()).collect(Collectors.toSet());
    }

    /** Starts instances, and waits until the cluster has settled. */
    List<Instance> startSettled(int count) {
        List<Instance> added = startSome(count);
        settle();
        return added;
    }

    /** Ends a process, and starts the application again on the same machine. */
    Instance restart(Instance old, boolean keepsFiles) {
        old.end();
        return start(old.number, old.machine, keepsFiles ? old.leftFiles : MemoryFiles.create(null), old.settings);
    }

    private Instance start(int number, Machine machine, Path files, Consumer<Elastickv> further) {
        Instance instance = new Instance(this, number, machine, files, further);
        started.add(instance);
        instances.add(instance);
        instance.start(database, false);
        return instance;
    }

    /** Starts a process that the platform does not manage. */
    Instance startOutsider(SimulatedDatabase place, boolean storageless) {
        return startOutsider(place, storageless, builder -> {});
    }

    Instance startOutsider(SimulatedDatabase place, boolean storageless, Consumer<Elastickv> further) {
        Instance instance =
                new Instance(this, ++numbers, ownMachine(), MemoryFiles.create(null), settings.andThen(further));
        started.add(instance);
        instance.start(place, storageless);
        return instance;
    }

    /** Stops managing an instance. The platform then neither calls nor restarts the instance. */
    Instance unmanage(Instance instance) {
        instances.remove(instance);
        return instance;
    }

    /** Lets time pass, during which the platform probes the instances and restarts the failed ones. */
    void pass(long nanos) {
        for (long left = nanos; left > 0; left -= POLL_NANOS) {
            instances.forEach(Instance::probe);
            threads.sleep(Math.min(left, POLL_NANOS));
            for (Instance instance : List.copyOf(instances)) {
                if (instance.failure != null && !instance.stopping) {
                    check(
                            checks.lossIsAllowed || checks.failureIsAllowed,
                            () -> "a healthy instance fails: " + instance + ": " + instance.failure);
                    restart(instance, true);
                } else if (hasOperator && instance.reportsOutage && chance(10)) {
                    // The operator's tool is a storage-less node.
                    Instance asking = chance(4) ? startOutsider(database, true) : instance;
                    asking.after(asking == instance ? 0 : SECOND, () -> {
                        acceptLoss(asking);
                        if (asking != instance) {
                            asking.stop();
                        }
                    });
                }
            }
            if (threads.hasFailed()) {
                throw new AssertionError("a check has failed");
            }
        }
    }

    private void acceptLoss(Instance instance) {
        try {
            trace("the operator accepts: " + instance.node.admin().acceptLoss(Duration.ofSeconds(5)));
            downtime.lossAccepted();
        } catch (ElastickvException e) {
            trace("the operator is refused: " + e.getMessage());
        }
    }

    /** Waits until {@code obstacle} returns null. */
    void await(String violation, long nanos, Supplier<@Nullable String> obstacle) {
        long deadlineNanos = now() + nanos;
        String problem;
        do {
            pass(POLL_NANOS);
            problem = obstacle.get();
        } while (problem != null && now() < deadlineNanos);
        if (problem != null) {
            throw new AssertionError(violation + ": " + problem);
        }
    }

    /** Waits until the assertions hold and their calls succeed. */
    void eventually(Runnable assertions) {
        await("an assertion does not come true", 60 * SECOND, () -> {
            try {
                assertions.run();
                return null;
            } catch (AssertionError | ElastickvException e) {
                return e.toString();
            }
        });
    }

    /** Returns within a millisecond of the moment at which the condition holds. */
    void awaitClosely(BooleanSupplier condition) {
        for (int i = 0; i < 40_000 && !condition.getAsBoolean(); i++) {
            threads.sleep(MILLI);
        }
        check(condition.getAsBoolean(), () -> "the awaited moment does not come");
    }

    void awaitReady(List<Instance> some) {
        await(
                "an instance does not become ready",
                SETTLE_NANOS,
                () -> some.stream()
                        .map(instance -> instance.unreadiness)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null));
    }

    void stopAndWait(List<Instance> some) {
        some.forEach(Instance::stop);
        await(
                "a hand-over takes too long",
                24 * SECOND,
                () -> some.stream().allMatch(Instance::isDead) ? null : some.toString());
    }

    /** Returns how many of the instances can write all counters. */
    long serving(List<Instance> some) {
        List<CompletableFuture<Boolean>> results =
                some.stream().map(instance -> counters.callAll(instance, true)).toList();
        for (int i = 0; i < 60 && !results.stream().allMatch(CompletableFuture::isDone); i++) {
            threads.sleep(100 * MILLI);
        }
        return results.stream().filter(result -> result.getNow(false)).count();
    }

    /** Ends all faults, and waits until every instance serves again. */
    void settle() {
        heal();
        downtime.faultsHaveEnded();
        await("the cluster does not settle", SETTLE_NANOS, () -> {
            downtime.check();
            String problem = checks.unsettled();
            return problem != null
                    ? problem
                    : serving(instances) < instances.size() ? "a call fails" : checks.unsettled();
        });
        if (log.isTampered && shipsLog()) {
            log.awaitShipped(20 * SECOND);
        }
        trace("the cluster has settled");
        instances.forEach(instance -> instance.excused = false);
        faults.settled();
        checks.lossIsAllowed = false;
        checks.failureIsAllowed = false;
        hasOperator = false;
    }

    void heal() {
        network.heal();
        for (Instance instance : instances) {
            instance.databaseFault = SimulatedDatabase.Fault.NONE;
            instance.setPaused(false);
        }
    }

    /** Permits a reported loss until the cluster has settled. An operator helps only if the settings require one. */
    void allowLoss() {
        checks.lossIsAllowed = true;
        hasOperator = !acceptsLoss;
    }

    /**
     * Permits what the settings permit after the loss of any machines: a takeover, or a loss that the faults justify.
     */
    void allowLostMachines() {
        checks.failureIsAllowed = true;
        if (!allWait(MeetingPlaceWait.ALWAYS)) {
            allowLoss();
        }
    }

    void isolate(List<Instance> some) {
        trace(some + " are cut off");
        some.forEach(faults::strike);
        network.isolate(some.stream().map(Instance::address).toList());
    }

    /** Cuts an instance off from the other instances and from the meeting place. */
    void isolateCompletely(Instance instance) {
        isolate(List.of(instance));
        instance.databaseFault = SimulatedDatabase.Fault.DOWN;
    }

    // ---- randomness and reporting

    List<Instance> all() {
        return List.copyOf(instances);
    }

    /** Returns a subset of the instances with at least one element. */
    List<Instance> some() {
        Instance included = pick(instances);
        return instances.stream()
                .filter(instance -> instance == included || chance(2))
                .toList();
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    <T> List<T> shuffled(List<T> elements) {
        List<T> copy = new ArrayList<>(elements);
        Collections.shuffle(copy, new Random(random.nextLong()));
        return copy;
    }

    boolean chance(int oneIn) {
        return random.nextInt(oneIn) == 0;
    }

    long between(long least, long bound) {
        return random.nextLong(least, bound);
    }

    long now() {
        return threads.time.now();
    }

    void note(long value) {
        digest = 31 * (31 * digest + now()) + value;
    }

    void check(boolean holds, Supplier<String> violation) {
        if (!holds) {
            trace("VIOLATION " + violation.get());
            threads.fail(new AssertionError(violation.get()));
        }
    }

    boolean isTraced() {
        return traced;
    }

    void trace(String event) {
        if (traced) {
            System.out.printf(Locale.ROOT, "%8.3f %s%n", now() / 1e9, event);
        }
    }
}
