package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.simulation.SimulatedDisk.Unsynced;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simulated machine with a disk, a wall clock, its assigned replicas, and at most one running process. */
final class Node {

    private static final long BASE_WALL_MILLIS = 1_700_000_000_000L;

    enum State {
        DOWN,
        UP,
        /** The process refused to start from this disk. */
        REFUSED,
        /** The {@link Platform} has not created the machine yet, or has destroyed it. */
        ABSENT
    }

    final Simulation simulation;
    final int number;
    final String name;
    final SimulatedDisk disk;

    /**
     * The member ID of this node's replica in each Raft group. A real node stores these IDs durably in the data
     * directory.
     */
    final TreeMap<Integer, String> holds = new TreeMap<>();

    /**
     * The groups whose replicas were removed from this node but whose files remain. This set also survives restarts.
     */
    private final TreeSet<Integer> pendingDeletions = new TreeSet<>();

    private final Path directory;
    private final SplittableRandom random;

    State state;
    private @Nullable SimProcess process;
    long wallOffsetMillis;
    long maxSyncNanos;

    /** Whether the disk has lost or corrupted data without the process noticing. */
    boolean damaged;

    private int boots;
    private boolean wiped;
    /** See {@link ProcessFiles}. */
    private @Nullable Path memoryFiles;

    Node(Simulation simulation, int number, SplittableRandom random) {
        this.simulation = simulation;
        this.number = number;
        this.name = "n" + (number + 1);
        this.random = random;
        this.state = number < simulation.scenario.founders ? State.DOWN : State.ABSENT;
        this.disk = new SimulatedDisk(random.split());
        this.disk.misbehavior = simulation.mutation.misbehavior();
        this.disk.setShortWrites(simulation.scenario.shortWrites);
        this.directory = Path.of("/" + name);

        makeDirectories();
        this.maxSyncNanos = simulation.scenario.maxSyncNanos;
        this.wallOffsetMillis = random.nextLong(-500, 500);
    }

    private void makeDirectories() {
        disk.makeDirectory(logDirectory());
        disk.makeDirectory(directory.resolve("checkpoints"));
    }

    PeerAddress address() {
        return new PeerAddress("10.0.0." + (number + 1), 7800);
    }

    /** Returns whether the node forms the cluster instead of joining it. */
    boolean isFounder() {
        return number < simulation.scenario.founders && !wiped;
    }

    Path memoryFiles() {
        if (memoryFiles == null) {
            memoryFiles = MemoryFiles.create(null);
        }
        return memoryFiles;
    }

    Path directory() {
        return directory;
    }

    Path logDirectory() {
        return directory.resolve("wal");
    }

    Path checkpoints(int group) {
        return directory.resolve("checkpoints").resolve(String.valueOf(group));
    }

    long wallMillis() {
        return BASE_WALL_MILLIS + wallOffsetMillis + simulation.time.now() / MILLI;
    }

    @Nullable
    SimProcess process() {
        return process;
    }

    @Nullable
    Replica replica(int group) {
        return process == null ? null : process.replica(group);
    }

    boolean isRunning() {
        return process != null && process.isRunning();
    }

    // ---- starting and stopping

    void start() {
        if (state != State.DOWN) {
            return;
        }
        try {
            SimProcess started = simulation.scenario.runsNodes() ? startRealNode() : startReplicas();
            process = started;
            state = State.UP;
            damaged &= !simulation.scenario.memory; // Opening the log has verified all of it.
            started.start();
            for (int group : pendingDeletions) {
                started.layer.deleteRemoved(group, () -> pendingDeletions.remove(group));
            }
        } catch (LogException | UncheckedIOException | IllegalStateException e) {
            refused(e);
        }
    }

    private SimProcess startRealNode() {
        disk.injectedError = null; // An earlier process's fault excuses no failure of this process.
        SimProcess started = new SimProcess(this, random.split());
        try {
            started.real.startNode();
            return started;
        } catch (RuntimeException e) {
            started.real.end();
            throw e;
        }
    }

    private SimProcess startReplicas() {
        NodeLog log = openLog(NodeLogOptions.of(logDirectory(), name)
                .withFiles(disk)
                .withDurability(simulation.scenario.syncMode())
                .withSegmentBytes(simulation.scenario.segmentBytes));
        SimProcess started = new SimProcess(this, log, random.nextLong(-(1L << 40), 1L << 40), random.split());
        holds.forEach(started.layer::recover);
        return started;
    }

    NodeLog openLog(NodeLogOptions options) {
        String bootId = name + "-" + boots;
        return NodeLog.open(options.withSalts(random::nextLong)
                .withBootId(() -> bootId)
                .withPreallocateBytes(4096)
                .withStepping());
    }

    private void refused(Exception e) {
        if (disk.hasCrashed()) {
            disk.kill();
            simulation.time.after(random.nextLong(SECOND), this::start);
            return;
        }
        String message = e.getMessage();
        if (message == null || !message.contains(directory.toString())) {
            simulation.oracle.violated("clear messages", name + " refuses to start without naming the file: " + e);
        }
        if (disk.injectedError != null) {
            disk.forgetFault();
            simulation.time.after(random.nextLong(SECOND), this::start);
        } else if (simulation.scenario.runsNodes() && String.valueOf(message).contains("has no member named " + name)) {
            // The cluster has removed the node. An operator follows the message's advice, and a platform gives up.
            state = State.REFUSED;
            simulation.time.after(1, simulation.platform == null ? this::wipe : () -> simulation.platform.end(this));
        } else if (damaged) {
            state = State.REFUSED;
            simulation.refusals++;
            // The operator replaces the disk with an empty disk.
            simulation.time.after(random.nextLong(5 * SECOND), () -> {
                if (state == State.REFUSED) {
                    wipe();
                }
            });
        } else {
            simulation.oracle.violated("recovery", name + " refuses to start on an undamaged disk: " + e);
        }
    }

    /** Kills the process. */
    void kill() {
        if (state == State.UP) {
            disk.kill();
            end();
        }
    }

    /** Ends the process for good. The disk is never read again. */
    void destroy() {
        kill();
        state = State.ABSENT;
    }

    void powerCut(Unsynced unsynced) {
        boots++;
        damaged |= simulation.scenario.memory;
        disk.powerCut(unsynced);
        end();
    }

    private void end() {
        if (process != null) {
            process.end();
            process = null;
        }
        if (state == State.UP) {
            state = State.DOWN;
        }
    }

    /** Restarts with an empty disk. The node loses all its data, votes and acknowledged entries. */
    void wipe() {
        end();
        disk.wipe();
        wiped = true;
        memoryFiles = null;
        makeDirectories();
        if (simulation.mutation.wipedNodesAreNew()) {
            holds.clear();
        }
        pendingDeletions.clear();
        damaged = false;
        state = State.DOWN;
        simulation.wipes++;
        start();
    }

    void restartAfterFault() {
        kill();
        disk.setFull(false);
        disk.forgetFault();
        start();
    }

    // ---- replicas

    /** Creates an empty replica, and returns false if the node cannot create it at present. */
    boolean create(int group, String member) {
        if (process == null || !process.isRunning() || holds.containsKey(group) || pendingDeletions.contains(group)) {
            return false;
        }
        holds.put(group, member);
        try {
            process.layer.recover(group, member);
        } catch (LogException | UncheckedIOException | IllegalStateException e) {
            // Treat the failure as a crash. Recovery handles the partly created replica.
            restartAfterFault();
        }
        return true;
    }

    /** Removes a replica that has left its group. */
    void drop(int group) {
        if (process != null && process.isRunning()) {
            holds.remove(group);
            pendingDeletions.add(group);
            process.layer.drop(group);
            process.layer.deleteRemoved(group, () -> pendingDeletions.remove(group));
        }
    }

    /** Runs {@code action} for each replica on the event loop. Does nothing if the process is down. */
    void withReplicas(Consumer<Replica> action) {
        if (process != null) {
            SimProcess running = process;
            for (Replica replica : running.replicas.values()) {
                running.onLoop(() -> action.accept(replica));
            }
        }
    }

    @Override
    public String toString() {
        return name + " " + state + (process == null ? "" : " " + process);
    }
}
