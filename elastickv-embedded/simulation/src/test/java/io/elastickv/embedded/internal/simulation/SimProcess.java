package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.node.checkpoint.CheckpointMetrics;
import io.elastickv.embedded.internal.node.checkpoint.Checkpointer;
import io.elastickv.embedded.internal.node.checkpoint.SnapshotFetcher;
import io.elastickv.embedded.internal.node.checkpoint.SnapshotRooms;
import io.elastickv.embedded.internal.node.checkpoint.SnapshotServer;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.SteppedLoop;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SlowDisk;
import io.elastickv.embedded.internal.simulation.SimulatedDisk.Unsynced;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One run of a process on a {@link Node}, with one event loop and one log. Work that a real node runs on other threads
 * runs here as separate events. If shards split, merge and move, the process runs a {@link RealNode}. With fixed
 * shards, the process has only the replicas and the components that write checkpoints and transfer snapshots.
 */
final class SimProcess {

    private static final long MAX_IDLE_NANOS = 100 * MILLI;
    private static final long POLL_NANOS = 100 * MILLI;
    private static final int MAX_ITERATIONS = 10_000;

    final Node node;
    final Simulation simulation;
    final TreeMap<Integer, Replica> replicas = new TreeMap<>();
    final Map<Integer, RpcHandler> handlers = new HashMap<>();
    final DutyCycle pace;
    final CheckpointMetrics figures = new CheckpointMetrics();
    final SnapshotFetcher fetcher;
    final SnapshotServer server;
    final Checkpointer checkpointer;
    NodeLog log;

    /** Null if the scenario has fixed shards. */
    final @Nullable RealNode real;

    /** Null if the scenario does not use the services. */
    @Nullable
    ClientLayer client;
    /** Null if the scenario does not use the services. */
    final @Nullable ProcessScheduler scheduler;

    /** Null if the stores behave like stores in memory. */
    final @Nullable SlowDisk slowDisk;

    private final SteppedLoop loop;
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
    private boolean running;
    private boolean runPlanned;
    private boolean stepPlanned;
    private boolean readPlanned;
    private long tickAtNanos = Long.MAX_VALUE;
    private long nextLoopTickNanos;
    private boolean logFaultSeen;

    /** Creates a process whose production node is not started yet. */
    SimProcess(Node node, SplittableRandom random) {
        this.node = node;
        this.simulation = node.simulation;
        this.random = random;
        this.connectionsBreak = random.nextBoolean();
        slowDisk = newSlowDisk();
        scheduler = newScheduler();
        real = new RealNode(this, random.split());
        nanosOffset = real.nanoTime() - simulation.time.now();
        loop = null;
        fetcher = null;
        pace = null;
        checkpointer = null;
        server = null;
    }

    /** Creates a process for fixed shards. */
    SimProcess(Node node, NodeLog log, long nanosOffset, SplittableRandom random) {
        this.node = node;
        this.simulation = node.simulation;
        this.log = log;
        this.nanosOffset = nanosOffset;
        this.random = random;
        this.connectionsBreak = random.nextBoolean();
        this.nextLoopTickNanos = simulation.time.now();
        slowDisk = newSlowDisk();
        log.onFailure(cause -> failed("the write-ahead log failed: " + cause));
        loop = new SteppedLoop(node.name, log, this::nanos, node::wallMillis);
        fetcher = new SnapshotFetcher(
                (peer, method, payload, timeout, callback) ->
                        Rpc.call(this, simulation.node(peer), method, payload, timeout, callback),
                this::after,
                this::nanos,
                SnapshotRooms.everyOtherTimeFull());
        pace = new DutyCycle(this::nanos, unused -> {});
        checkpointer = new Checkpointer(
                log,
                () -> replicas.values().stream().map(replica -> replica.group).toList(),
                simulation.scenario.checkpointsOf(node.number),
                pace,
                this::background,
                () -> after(MILLI, this::pollNow),
                this::nanos);
        server = new SnapshotServer(
                group -> {
                    Replica replica = replicas.get(group);
                    return replica == null ? null : replica.checkpoints;
                },
                checkpointer::request,
                this::background,
                this::after,
                this::nanos,
                1 << 20,
                figures);
        server.register(handlers::put);
        real = null;
        scheduler = newScheduler();
        client = simulation.services == null ? null : new ClientLayer(this, simulation.services);
    }

    private @Nullable SlowDisk newSlowDisk() {
        return simulation.scenario.slowStores && node.number % 2 == 0
                ? new SlowDisk(random.split(), this::readFromDisk, this::unforeseenRead)
                : null;
    }

    private @Nullable ProcessScheduler newScheduler() {
        return simulation.services == null
                ? null
                : new ProcessScheduler(this, simulation.services.threads, random.split());
    }

    long nanos() {
        return simulation.time.now() + nanosOffset;
    }

    EventLoop loop() {
        return real == null ? loop.loop() : real.loop;
    }

    boolean isRunning() {
        return !ended && !paused;
    }

    // ---- replicas

    /** Returns an empty store for a replica. */
    ShardStore newStore(SlotRanges owned) {
        ShardStore store = new MemoryStore(StorageKind.HEAP, Replica.STORAGE, owned.first(), owned.last(), KeySlot::of);
        return slowDisk == null ? store : slowDisk.wrap(store);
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

    /**
     * Recovers a replica from the disk and starts the replica. {@code initial} is the Raft configuration that applies
     * at the start of the replica's log.
     */
    void recover(int group, String member, Configuration initial) throws IOException {
        CheckpointDirectory directory;
        try {
            directory = CheckpointDirectory.open(node.disk, node.checkpoints(group), group);
        } catch (IOException e) {
            // The production shard factory also names the directory.
            throw new IOException("the checkpoints in " + node.checkpoints(group) + " cannot be read", e);
        }
        Replica replica = new Replica(this, group, member, initial, directory);
        replicas.put(group, replica);
        loop.loop().execute(replica.group::start);
        loop.loop().execute(() -> serves(group, replica.endpoint));
    }

    /**
     * Tells the router whether a local replica serves requests. A null {@code endpoint} means that the replica has
     * stopped serving.
     */
    void serves(int group, @Nullable ShardEndpoint endpoint) {
        if (client != null && endpoint != null) {
            client.routing.router.localAdded(group, endpoint);
        } else if (client != null) {
            client.routing.router.localGone(group);
        }
    }

    /** Closes a replica that has left its group. */
    void drop(int group) {
        Replica replica = replicas.remove(group);
        if (replica != null) {
            onLoop(() -> {
                serves(group, null);
                replica.group.close();
            });
        }
    }

    /** Deletes the log records and checkpoints of a dropped replica, and then runs {@code gone}. */
    void deleteRemoved(int group, Runnable gone) {
        onLoop(() -> log.submit(new LogBatch(new LogBatch.Completion() {
                    @Override
                    public void durable() {
                        background(() -> {
                            try {
                                CheckpointDirectory.open(node.disk, node.checkpoints(group), group)
                                        .delete();
                                gone.run();
                            } catch (IOException e) {
                                after(SECOND, () -> deleteRemoved(group, gone));
                            }
                        });
                    }

                    @Override
                    public void failed(Throwable cause) {
                        reportFailure();
                    }
                })
                .addRemoved(group)));
    }

    void start() {
        if (real != null && simulation.services != null) {
            client = new ClientLayer(this, real.node);
        }
        if (client != null) {
            Objects.requireNonNull(simulation.services).processStarted(client);
        }
        if (real == null) {
            wake();
            poll();
        }
    }

    private void poll() {
        after(POLL_NANOS + random.nextLong(POLL_NANOS), () -> {
            pollNow();
            server.expireLeases();
            poll();
        });
    }

    private void pollNow() {
        checkpointer.poll();
        wake();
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
        CheckpointMetrics.Counts counts = real == null ? figures.counts() : real.node.checkpointCounts();
        simulation.checkpoints += counts.written();
        simulation.installed += counts.installed();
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

    private void reportFailure() {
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
    void wakeUp() {
        wake();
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

    /** Runs the event loop, usually at once. Sometimes the loop runs after a short delay, so that work accumulates. */
    private void wake() {
        if (real != null || runPlanned || ended || running) {
            return;
        }
        if (!paused && random.nextInt(4) > 0) {
            run();
        } else {
            runPlanned = true;
            after(MICRO + random.nextLong(20 * MICRO), () -> {
                runPlanned = false;
                run();
            });
        }
    }

    private void run() {
        long now = simulation.time.now();
        if (now >= nextLoopTickNanos) {
            nextLoopTickNanos = now + SteppedLoop.TICK_NANOS;
        }
        int iterations = 0;
        running = true;
        while (loop.iterate()) {
            if (++iterations > MAX_ITERATIONS) {
                simulation.oracle.violated("liveness", "the event loop of " + node.name + " spins");
                break;
            }
        }
        running = false;
        planStep();
        planTick(now);
    }

    private void planTick(long now) {
        long due = now + MAX_IDLE_NANOS;
        for (Replica replica : replicas.values()) {
            due = Math.min(due, replica.core.nextDeadlineNanos() - nanosOffset);
        }
        due = Math.max(due, nextLoopTickNanos);
        if (client != null) {
            due = Math.max(now + 1, loop.nextAlarmNanos(due + nanosOffset) - nanosOffset);
        }
        if (tickAtNanos <= due && tickAtNanos > now) {
            return;
        }
        tickAtNanos = due;
        long mine = due;
        after(due - now, () -> {
            if (tickAtNanos == mine) {
                run();
            }
        });
    }

    private void planStep() {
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
