package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.KeySlot;
import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SlowDisk;
import io.elastickv.embedded.internal.simulation.SimulatedDisk.Unsynced;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One run of a process on a {@link Node}, with one event loop and one log. Work that a real node runs on other threads
 * runs here as separate events. The process runs either a {@link RealNode} or a {@link ReplicaLayer}.
 */
final class SimProcess {

    final Node node;
    final Simulation simulation;
    final TreeMap<Integer, Replica> replicas = new TreeMap<>();

    NodeLog log;

    /** Null unless the scenario runs production nodes. */
    final @Nullable RealNode real;

    /** Null if the scenario runs production nodes. */
    final @Nullable ReplicaLayer layer;

    /** Null if the scenario does not use the services. */
    @Nullable
    ClientLayer client;
    /** Null if the scenario does not use the services. */
    final @Nullable ProcessScheduler scheduler;

    /** Null if the stores behave like stores in memory. */
    final @Nullable SlowDisk slowDisk;

    private final SplittableRandom random;
    private final long nanosOffset;
    private final List<Runnable> held = new ArrayList<>();

    boolean paused;

    /** The number of times that the process was paused or resumed. */
    int pauseChanges;

    private boolean ended;
    private final boolean connectionsBreak;
    private boolean applyFails;
    private boolean failureExpected;
    boolean failureReported;

    private boolean stepPlanned;
    private boolean readPlanned;
    private boolean logFaultSeen;

    /** Creates a process whose production node is not started yet. */
    SimProcess(Node node, SplittableRandom random) {
        this.node = node;
        this.simulation = node.simulation;
        this.random = random;
        this.connectionsBreak = random.nextBoolean();
        slowDisk = newSlowDisk();
        scheduler = simulation.services == null ? null : new ProcessScheduler(this, random.split());
        real = new RealNode(this, random.split());
        nanosOffset = 0;
        layer = null;
    }

    /** Creates a process that has only a replica layer. */
    SimProcess(Node node, NodeLog log, long nanosOffset, SplittableRandom random) {
        this.node = node;
        this.simulation = node.simulation;
        this.log = log;
        this.nanosOffset = nanosOffset;
        this.random = random;
        this.connectionsBreak = random.nextBoolean();
        slowDisk = newSlowDisk();
        real = null;
        scheduler = null;
        layer = new ReplicaLayer(this, random);
    }

    private @Nullable SlowDisk newSlowDisk() {
        return simulation.scenario.slowStores && node.number % 2 == 0
                ? new SlowDisk(random.split(), this::readFromDisk, this::unforeseenRead)
                : null;
    }

    long nanos() {
        return real == null ? simulation.time.now() + nanosOffset : real.nanoTime();
    }

    EventLoop loop() {
        return real == null ? layer.loop() : real.loop;
    }

    boolean isRunning() {
        return !ended && !paused;
    }

    // ---- replicas

    /** Creates a state machine in its state at the start of the shard's log. */
    ShardStateMachine newMachine(int shard, long epoch, SlotRanges owned) {
        ShardStore store = new MemoryStore(StorageKind.HEAP, Replica.STORAGE, owned.first(), owned.last(), KeySlot::of);
        ShardStateMachine machine = new ShardStateMachine(
                shard,
                epoch,
                owned,
                slowDisk == null ? store : slowDisk.wrap(store),
                simulation.scenario.sessionLimits);
        // The planner uses the time that commands take, which must be the same in each run.
        AtomicLong workNanos = new AtomicLong();
        machine.meter().timeWith(() -> workNanos.addAndGet(8_000));
        return machine;
    }

    private void readFromDisk(Runnable task) {
        after(20 * MICRO + random.nextLong(random.nextInt(32) == 0 ? 200 * MILLI : 4 * MILLI), () -> {
            task.run();
            wake();
        });
    }

    private void unforeseenRead(AssertionError read) {
        simulation.trace = read;
        simulation.oracle.violated("foreseen reads", String.valueOf(read.getMessage()));
    }

    void start() {
        if (simulation.scenario.leases) {
            simulation.leaseReads.keepCalling(this);
        }
        if (layer != null) {
            layer.start();
        } else if (simulation.services != null) {
            client = new ClientLayer(this, real.node);
            simulation.services.processStarted(client);
        }
    }

    // ---- faults

    /** Ends the process. Its pending tasks never run. */
    void end() {
        ended = true;
        held.clear();
        if (real != null) {
            real.end();
        }
        replicas.values().forEach(Replica::count);
        replicas.values().forEach(simulation.partitions.coverage::crashed);
        NodeMetrics counts = real == null ? layer.figures.with(log.stats()) : real.node.metrics();
        simulation.checkpoints += counts.checkpointsWritten();
        simulation.installed += counts.snapshotsInstalled();
    }

    /**
     * Returns whether the process has ended in a way that also discards the messages that were in flight on its
     * connections.
     */
    boolean lostInFlightMessages() {
        return ended && connectionsBreak;
    }

    void pause() {
        paused = true;
        pauseChanges++;
        if (real != null) {
            real.setPaused(paused);
        }
    }

    void resume() {
        if (!paused) {
            return;
        }
        paused = false;
        pauseChanges++;
        if (real != null) {
            real.setPaused(paused);
        }
        List<Runnable> waiting = List.copyOf(held);
        held.clear();
        waiting.forEach(this::now);
        wake();
    }

    void failToApply() {
        applyFails = true;
    }

    void failToApplyIfAsked() {
        if (applyFails) {
            applyFails = false;
            failureExpected = true;
            expectFailure("applying failed");
            throw new IllegalStateException("injected: no memory");
        }
    }

    void replicaFailed(Replica replica, String reason, Throwable cause) {
        if (simulation.scenario.services) {
            simulation.trace = cause;
        }
        failed("group " + replica.groupId + ": " + reason + ": " + cause);
    }

    void failed(String what) {
        if (ended || node.disk.hasCrashed()) {
            return; // Failures in a crashed process are expected.
        }
        if (node.disk.injectedError == null && !failureExpected && !node.damaged) {
            simulation.oracle.violated("no needless failure", node.name + ", " + what);
            return;
        }
        reportFailure();
    }

    void reportFailure() {
        if (!failureReported && !ended) {
            failureReported = true;
            simulation.failures++;
            // The operator sees the error message and restarts the node.
            after(random.nextLong(2 * SECOND), node::restartAfterFault);
        }
    }

    /** Checks that the process reports a failure within two seconds of the fault. */
    private void expectFailure(String fault) {
        after(2 * SECOND, () -> {
            if (!failureReported && simulation.mutation.watchesFailStop()) {
                simulation.oracle.violated("fail-stop", node.name + " kept running after this fault: " + fault);
            }
        });
    }

    // ---- work

    /**
     * Runs the task immediately if the process is running. If the process is paused, the task runs when the process
     * resumes. If the process has ended, the task is dropped.
     */
    private void now(Runnable task) {
        if (ended) {
            return;
        }
        if (paused) {
            held.add(() -> now(task));
            return;
        }
        task.run();
    }

    void after(long nanos, Runnable task) {
        if (real == null) {
            simulation.time.after(nanos, () -> now(task));
        } else {
            real.after(nanos, task);
        }
    }

    /** Runs a blocking task after a random delay. */
    void background(Runnable task) {
        after(threadDelayNanos(), () -> {
            boolean sound = node.disk.injectedError == null;
            task.run();
            if (!stopIfDiskCrashed() && sound) {
                // A failure to write a checkpoint does not stop the node.
                node.disk.forgetFault();
            }
            wake();
        });
    }

    /** Returns how long a task that may block waits for its thread. */
    long threadDelayNanos() {
        return 20 * MICRO + random.nextLong(random.nextInt(8) == 0 ? 200 * MILLI : 2 * MILLI);
    }

    /**
     * Handles the disk faults that a task of the production node has met, and plans the log's next steps. A failure to
     * write a checkpoint in the background does not stop the node. After any other error outside the log, the operator
     * restarts the node.
     */
    void checkDisk(boolean inBackground) {
        if (stopIfDiskCrashed()) {
            return;
        }
        if (node.disk.injectedError != null && !logFaultSeen && !failureReported) {
            if (inBackground) {
                node.disk.forgetFault();
            } else {
                reportFailure();
            }
        }
        planStep();
    }

    /** Wakes the event loop, which may have pending tasks. */
    private void wake() {
        if (layer != null && !ended) {
            layer.wake();
        }
    }

    private boolean stopIfDiskCrashed() {
        if (!node.disk.hasCrashed()) {
            return false;
        }
        if (simulation.scenario.memory || random.nextBoolean()) {
            node.kill();
        } else {
            node.powerCut(Unsynced.SOME);
        }
        simulation.crashesWhileWriting++;
        simulation.time.after(random.nextLong(SECOND), node::start);
        return true;
    }

    /** Runs {@code task} on the event loop. An ended process drops the task. */
    void onLoop(Runnable task) {
        now(() -> {
            loop().executeUnlessEnded(task);
            wake();
        });
    }

    void planStep() {
        if (!stepPlanned && !ended && log.hasWrites()) {
            stepPlanned = true;
            after(20 * MICRO + random.nextLong(node.maxSyncNanos), this::write);
        }
        // The log reads on a separate thread, so a read may miss a write that is still in progress.
        if (!readPlanned && !ended && log.hasReads()) {
            readPlanned = true;
            after(10 * MICRO + random.nextLong(MILLI), this::read);
        }
    }

    /** Runs one step of the log's writer thread. */
    private void write() {
        stepPlanned = false;
        withLog(log::stepWrites);
        if (node.disk.misbehavior == SimulatedDisk.Misbehavior.LATE_SYNC) {
            simulation.time.after(random.nextLong(10 * MILLI), node.disk::catchUp);
        }
    }

    private void read() {
        readPlanned = false;
        withLog(log::stepReads);
    }

    private void withLog(Runnable step) {
        boolean sound = node.disk.injectedError == null;
        step.run();
        if (stopIfDiskCrashed()) {
            return;
        }
        String fault = node.disk.injectedError;
        if (sound && fault != null) {
            logFaultSeen = true;
            expectFailure(fault);
        }
        planStep();
        wake();
    }

    @Nullable
    Replica replica(int group) {
        return replicas.get(group);
    }

    @Override
    public String toString() {
        return (paused ? "paused " : "") + replicas.values();
    }
}
