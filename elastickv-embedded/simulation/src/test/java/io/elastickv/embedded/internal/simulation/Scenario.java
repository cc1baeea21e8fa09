package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.node.base.CheckpointPolicy;
import io.elastickv.embedded.internal.placement.driver.DriverSettings;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The cluster size, settings, clients and faults that a seed generates. Each scenario omits some kinds of faults
 * entirely, so that the remaining kinds coincide more often (Groce et al., "Swarm Testing", ISSTA 2012).
 */
final class Scenario {

    final long seed;
    /** The number of machines, including those that start later. */
    final int nodes;
    /** The number of machines that form the cluster. */
    final int founders;
    /** The grace period of the nodes if they are disposable and a {@link Platform} replaces them, or else 0. */
    final long disposableGraceMillis;

    final int groups;
    final int replicas;
    final int clients;
    final int lanesPerClient;
    final long thinkNanos;
    final long electionNanos;
    final long faultyNanos;
    final boolean shortWrites;

    /** Whether the nodes run with {@code Durability.MEMORY}, which syncs terms and votes but not commands. */
    final boolean memory;

    final int segmentBytes;
    final SessionLimits sessionLimits;

    /** The session limits that leaders propose during the run. */
    final SessionLimits laterLimits;

    final CheckpointPolicy checkpoints;
    final long maxDelayNanos;
    final long maxSyncNanos;
    final int maxTtlMillis;
    final List<Fault> faults;

    /** Whether shards split, merge and move. */
    final boolean elastic;

    /**
     * Whether the nodes use services such as locks and transactions through the production client code. If so, these
     * calls replace the simulated clients.
     */
    final boolean services;

    /** Whether each client has an additional lane for the {@link PartitionWorkload}. */
    final boolean partitions;

    /** The average interval between administrative requests to the placement driver. */
    final long adminRequestNanos;

    final DriverSettings driverSettings;

    /**
     * The target size of one chunk of the data that a merge moves. A chunk can exceed this size if data is added to the
     * chunk's slots after the slots were measured.
     */
    final int pieceBytes;

    /** Whether the production nodes read under leases. Their monotonic clocks then drift. */
    final boolean leases;

    /** Whether all clients pause periodically, so that groups become quiescent. */
    final boolean idles;

    /** Whether the nodes with even numbers keep their stores on a simulated slow disk. */
    final boolean slowStores;

    /** The maximum size of a log entry that carries merged data. This size is often smaller than a merge chunk. */
    final int entryBytes;

    /** Appends above this size use the bulk connection. */
    private final int maxSmallAppendBytes;

    private final boolean oneByOne;
    private final boolean longOutages;
    private final SplittableRandom tuning;

    Scenario(long seed) {
        this(seed, Mutation.NONE, false);
    }

    Scenario(long seed, Mutation mutation, boolean elastic) {
        this(seed, mutation, elastic, false, false);
    }

    /** Returns a scenario for the services. Splits and merges are expensive, so only one seed in ten has them. */
    static Scenario withServices(long seed, Mutation mutation) {
        return new Scenario(
                seed, mutation, mutation == Mutation.NONE ? seed % 10 == 0 : mutation.needsElasticity(), true, false);
    }

    /** Returns a scenario in which disposable nodes start, stop and crash. */
    static Scenario withHandOvers(long seed, Mutation mutation) {
        return new Scenario(seed, mutation, true, false, true);
    }

    /** Returns whether the processes run production nodes. Otherwise, each process has only a {@link ReplicaLayer}. */
    boolean runsNodes() {
        return elastic || services;
    }

    /** Returns whether a node may lose entries that it has acknowledged. */
    boolean losesData() {
        return memory || faults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.WIPE);
    }

    SyncMode syncMode() {
        return memory ? SyncMode.MEMORY : SyncMode.FSYNC;
    }

    boolean isDisposable() {
        return disposableGraceMillis > 0;
    }

    /** Returns an equal scenario without a mutation. A scenario can be run only once. */
    Scenario again() {
        return new Scenario(seed, Mutation.NONE, elastic, services, isDisposable());
    }

    private Scenario(long seed, Mutation mutation, boolean elastic, boolean services, boolean disposable) {
        this.elastic = elastic;
        this.services = services;
        partitions = elastic && !services && !disposable && (mutation == Mutation.NONE || mutation.needsPartitions());
        Set<Fault.Kind> only = mutation.faults();
        this.seed = seed;
        SplittableRandom random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L);
        int[] sizes = elastic
                ? new int[] {1, 2, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5}
                : new int[] {1, 2, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5};
        founders = disposable ? 1 + random.nextInt(3) : sizes[random.nextInt(sizes.length)];
        nodes = disposable ? Platform.MACHINES : founders;
        disposableGraceMillis = disposable ? 1_000 + random.nextInt(4_000) : 0;
        groups = (elastic ? 1 : 2) + random.nextInt(Keys.MAX_GROUPS - 1);
        replicas = nodes > 3 && (elastic || random.nextInt(3) > 0) ? 3 : nodes;
        clients = services ? 0 : 2 + random.nextInt(3);
        lanesPerClient = 1 + random.nextInt(3);
        thinkNanos = (random.nextInt(4) == 0 ? 40 : 250) * MILLI;
        electionNanos = (random.nextInt(4) == 0 ? 300 : 1_000) * MILLI;
        faultyNanos = services
                ? (elastic ? 5 : 3) * SECOND + 3 * electionNanos
                : (thinkNanos < 100 * MILLI ? 12 : 25) * (disposable ? SECOND : electionNanos);
        shortWrites = random.nextInt(4) == 0;
        segmentBytes = (16 << random.nextInt(3)) << 10;
        sessionLimits = random.nextInt(4) == 0 && !services
                ? new SessionLimits(2 + random.nextInt(4), 2_000 + random.nextInt(4_000), 8, 200)
                : SessionLimits.FIRST;
        checkpoints = new CheckpointPolicy(
                random.nextInt(3) == 0 ? 1 << 20 : 1_000 + random.nextInt(random.nextBoolean() ? 2_000 : 12_000),
                random.nextDouble(),
                (random.nextInt(3) == 0 ? 64 : 256) << 10,
                2);
        maxDelayNanos = (random.nextInt(3) == 0 ? 20 : 2) * MILLI;
        maxSyncNanos = (random.nextInt(3) == 0 ? 20_000 : 1_000) * MICRO;
        maxTtlMillis = 200 + random.nextInt(4_000);
        oneByOne = random.nextInt(4) == 0;
        memory = !elastic && replicas > 2 && (random.nextInt(6) == 0 || mutation.needsMemoryMode());
        longOutages = random.nextInt(3) == 0;
        tuning = random.split();
        faults = drawFaults(only, random);
        SplittableRandom more = new SplittableRandom(seed * 0x2545F4914F6CDD1DL);
        adminRequestNanos = (100 + more.nextInt(services ? 800 : 1_500)) * MILLI * (disposable ? 3 : 1);
        long grace = disposable ? PlanSettings.DEFAULT.graceMillis() : 2_000L + more.nextInt(20_000);
        driverSettings = new DriverSettings(
                PlanSettings.DEFAULT.withGraceMillis(grace), 500, 8_000, 20_000, 3_000, 3_000, 2_000, 4);
        laterLimits = sessionLimits.equals(SessionLimits.FIRST)
                ? SessionLimits.DEFAULTS
                : new SessionLimits(
                        2 + more.nextInt(4),
                        2_000 + more.nextInt(4_000),
                        8,
                        200 + more.nextInt(400),
                        900 + more.nextInt(1_500));
        pieceBytes = more.nextInt(3) == 0 ? 100 + more.nextInt(1_000) : 256 << 10;
        entryBytes = more.nextBoolean() ? 100 + more.nextInt(1_000) : 31 << 20;
        leases = (more.nextInt(3) == 0 && mutation == Mutation.NONE && runsNodes()) || mutation.needsLeases();
        boolean twoConnections = more.nextBoolean() && mutation == Mutation.NONE;
        maxSmallAppendBytes = twoConnections ? 100 + more.nextInt(500) : RaftConfig.MAX_SMALL_APPEND_BYTES;
        idles = seed % 3 == 0 && mutation == Mutation.NONE;
        slowStores = seed % 7 >= 5 && mutation == Mutation.NONE;
    }

    private List<Fault> drawFaults(Set<Fault.Kind> only, SplittableRandom random) {
        List<Fault.Kind> kinds = new ArrayList<>(only);
        for (Fault.Kind kind : Fault.Kind.values()) {
            if (random.nextBoolean()
                    && only.isEmpty()
                    && !(elastic && kind.needsFixedShards())
                    && !(services && kind.isStorageError())) {
                kinds.add(kind);
            }
        }
        List<Fault> drawn = new ArrayList<>();
        int count = kinds.isEmpty() ? 0 : 2 + random.nextInt((random.nextInt(3) == 0 ? 60 : 24) / (services ? 2 : 1));
        boolean bursts = random.nextBoolean();
        long at = 0;
        for (int i = 0; i < count; i++) {
            at += random.nextLong(bursts && random.nextInt(3) > 0 ? electionNanos / 20 : 3 * faultyNanos / count);
            if (at >= faultyNanos) {
                break;
            }
            Fault.Kind kind = kinds.get(random.nextInt(kinds.size()));
            drawn.add(Fault.draw(i, kind, at, nodes, longOutages ? 4 * electionNanos : electionNanos, random));
        }
        return drawn;
    }

    /** Returns whether the session limits are so generous that no session is closed for capacity or idleness. */
    boolean neverClosesSessions() {
        return elastic && sessionLimits.equals(SessionLimits.FIRST);
    }

    /** Returns a node's checkpoint policy. In every second scenario, some nodes compact their logs much earlier. */
    CheckpointPolicy checkpointsOf(int node) {
        return seed % 2 == 0 && node % 3 == 2
                ? new CheckpointPolicy(1_000, 0, checkpoints.logLimitBytes(), checkpoints.retained())
                : checkpoints;
    }

    /** Returns the settings of one replica. Windows and caches are small, so that a run reaches their limits. */
    RaftConfig raftConfig(String self) {
        return new RaftConfig(
                self,
                electionNanos,
                electionNanos / 10,
                oneByOne ? 1 : 1 + tuning.nextInt(16),
                64 + tuning.nextInt(2_000),
                oneByOne ? 1 : 1 + tuning.nextInt(8),
                64 + tuning.nextInt(8_000),
                16 + tuning.nextInt(64),
                2_000 + tuning.nextInt(20_000),
                1 + tuning.nextInt(4_000),
                null,
                maxSmallAppendBytes);
    }

    @Override
    public String toString() {
        return founders + (isDisposable() ? " disposable" : "") + " nodes, " + groups + " groups of " + replicas + ", "
                + (services ? "" : clients + " clients with " + lanesPerClient + " lanes, ")
                + faultyNanos / SECOND + " s with " + faults.size() + " faults, election timeout "
                + electionNanos / MILLI
                + " ms" + (elastic ? ", elastic" : "") + (memory ? ", without fsync" : "")
                + (leases ? ", leases" : "") + (idles ? ", idles" : "");
    }

    /**
     * Returns how much longer the current pause of all clients lasts. In idle scenarios, all clients pause together for
     * three out of every eight election timeouts.
     */
    long pauseNanos(long nowNanos) {
        return idles ? Math.max(0, 3 * electionNanos - nowNanos % (8 * electionNanos)) : 0;
    }
}
