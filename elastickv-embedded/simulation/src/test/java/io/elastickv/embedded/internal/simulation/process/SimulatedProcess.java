package io.elastickv.embedded.internal.simulation.process;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.memory.SimulatedMemory;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.ChannelListener;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The environment of one simulated process, which can be paused and killed. */
public class SimulatedProcess extends NodeEnvironment {
    private static final long FIRST_WALL_MILLIS = 1_700_000_000_000L;
    private static final long FOREVER_NANOS = 1L << 60;

    /** Unwinds the blocked threads of a killed process. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;

        Killed() {
            super("the process was killed", null, false, false);
        }
    }

    final VirtualThreads threads;

    private final VirtualNetwork network;
    private final String host;
    private final Path temporary;
    private final SplittableRandom random;
    private final long clockErrorMillis;
    private final long firstNanos;
    private final List<Runnable> held = new ArrayList<>();
    private final Map<Thread, Wait> waits = new LinkedHashMap<>();
    private final List<SimulatedChannel> channels = new ArrayList<>();
    private @Nullable NodeLog log;
    private int driftPercent;
    private boolean logStepPlanned;
    private long suspendedSinceNanos = Long.MAX_VALUE;
    private long suspendedNanos;
    private boolean paused;
    private boolean dead;
    private long distanceNanos;
    private long diskNanos;
    private long throttledNanos;
    private long throttlePeriodNanos = 100 * MILLI;
    private long throttlePhaseNanos;
    private long workNanos;

    /** Creates a process whose files are below {@code temporary}, and whose wall clock has the given error. */
    public SimulatedProcess(
            VirtualNetwork network, String host, Path temporary, long clockErrorMillis, SplittableRandom random) {
        this.threads = network.threads;
        this.network = network;
        this.host = host;
        this.temporary = temporary;
        this.clockErrorMillis = clockErrorMillis;
        this.random = random;
        this.firstNanos = random.nextLong(-(1L << 50), 1L << 50);
    }

    /** Lets the monotonic clock run up to 10 % fast, preferring the extremes. Must precede the node's start. */
    public final void driftRandomly() {
        driftPercent = Math.max(0, Math.min(10, random.nextInt(-5, 16)));
    }

    /** Runs a task after a delay on this process's clock. A pause delays the task further, and a kill drops it. */
    public final void after(long nanos, Runnable task) {
        at(awakeNanos() + Math.min(trueNanos(nanos), FOREVER_NANOS), task);
    }

    private void at(long dueNanos, Runnable task) {
        threads.time.after(
                dueNanos - awakeNanos(), () -> run(awakeNanos() >= dueNanos ? task : () -> at(dueNanos, task)));
    }

    /** Returns the virtual time during which the process was not suspended. */
    protected final long awakeNanos() {
        return Math.min(threads.time.now(), suspendedSinceNanos) - suspendedNanos;
    }

    /** Returns the virtual time in which this process's clock advances by at least the given duration. */
    public final long trueNanos(long nanos) {
        return nanos - nanos / (100 + driftPercent) * driftPercent;
    }

    /** Runs a task after the time that a thread needs to wake up, which is sometimes long. */
    public final void soon(Runnable task) {
        after(
                MICRO + random.nextLong(random.nextInt(200) == 0 && network.hasOutliers() ? 30 * MILLI : 100 * MICRO),
                task);
    }

    final void run(Runnable task) {
        if (dead) {
            return;
        }
        if (paused) {
            held.add(task);
            return;
        }
        long stalledNanos = throttledNanos - (threads.time.now() + throttlePhaseNanos) % throttlePeriodNanos;
        if (stalledNanos > 0) {
            threads.time.after(stalledNanos, () -> run(task));
            return;
        }
        threads.process = this;
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (!dead) {
                throw e;
            }
        }
        afterTask();
    }

    /** Called when a task has ended or is about to block. Plans the next step of the log. */
    protected void afterTask() {
        NodeLog open = log;
        if (open != null && !logStepPlanned && (open.hasWrites() || open.hasReads())) {
            logStepPlanned = true;
            long mostNanos = random.nextInt(50) == 0 && network.hasOutliers() ? 50 * MILLI : 2 * MILLI;
            after(diskNanos + 100 * MICRO + random.nextLong(mostNanos), () -> {
                logStepPlanned = false;
                open.step();
            });
        }
    }

    /** Returns whether batches are waiting for the simulated disk. */
    protected final boolean hasLogWrites() {
        NodeLog open = log;
        return open != null && open.hasWrites();
    }

    // ---- faults

    /** Delays each frame between this process and another one. */
    public final void setDistance(long nanos) {
        distanceNanos = nanos;
    }

    final long distanceTo(SimulatedProcess other) {
        return other == this ? 0 : Math.max(distanceNanos, other.distanceNanos);
    }

    /** Delays each write of the log. */
    public final void setDiskDelay(long nanos) {
        diskNanos = nanos;
    }

    /** Stops all threads for a part of every 100 ms, like a container that exhausts its quota. */
    public final void throttle(long nanos) {
        throttledNanos = nanos;
    }

    /**
     * Lets the threads run for only 20 ms of each period, like a container in which many threads share a tiny quota.
     * The processes get their turns at different times. {@code throttle(0)} ends the shortage.
     */
    public final void starve(long periodNanos) {
        throttledNanos = periodNanos - 20 * MILLI;
        throttlePeriodNanos = periodNanos;
        throttlePhaseNanos = random.nextLong(periodNanos);
    }

    public final boolean isDead() {
        return dead;
    }

    public final boolean isPaused() {
        return paused;
    }

    /** Pauses the process, and stops its monotonic clock and its timers until the pause ends. */
    public final void suspend() {
        suspendedSinceNanos = Math.min(suspendedSinceNanos, threads.time.now());
        setPaused(true);
    }

    /** Stops or continues all threads of the process. */
    public void setPaused(boolean pauses) {
        paused = pauses;
        if (!pauses) {
            suspendedNanos = threads.time.now() - awakeNanos();
            suspendedSinceNanos = Long.MAX_VALUE;
            held.forEach(task -> after(0, task));
            held.clear();
        }
    }

    /**
     * Ends the process. The blocked threads unwind in the next events and may still change files, so a successor needs
     * a copy of the files.
     *
     * @param resetsConnections whether the peers notice at once, because the machine is still running
     */
    public final void kill(boolean resetsConnections) {
        dead = true;
        held.clear();
        channels.forEach(channel -> channel.end(resetsConnections));
        waits.values().forEach(wait -> threads.time.after(0, wait));
    }

    // ---- blocking

    /** Resumes a blocked thread at most once. */
    private static final class Wait implements Runnable {
        @Nullable
        Runnable resume;

        boolean interrupted;

        @Override
        public void run() {
            Runnable once = resume;
            resume = null;
            if (once != null) {
                once.run();
            }
        }
    }

    /** Blocks until the future is done, the time has passed or the thread is interrupted. */
    final void block(CompletableFuture<?> future, long nanos) {
        Thread self = Thread.currentThread();
        if (!dead && !future.isDone() && nanos > 0 && !self.isInterrupted()) {
            Wait wait = new Wait();
            waits.put(self, wait);
            after(nanos, wait);
            future.whenComplete((result, failure) -> soon(wait));
            afterTask();
            threads.block(resume -> wait.resume = resume);
            waits.remove(self);
            if (wait.interrupted) {
                self.interrupt();
            }
        }
        if (dead) {
            throw new Killed();
        }
    }

    final void interrupt(Thread thread) {
        Wait wait = waits.get(thread);
        if (wait == null) {
            thread.interrupt();
        } else {
            wait.interrupted = true;
            soon(wait);
        }
    }

    @Override
    public <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        block(future, nanos);
        return future.get(0, TimeUnit.NANOSECONDS);
    }

    @Override
    public <T> T join(CompletableFuture<T> future) {
        boolean interrupted = false;
        while (!future.isDone()) {
            interrupted |= Thread.interrupted();
            block(future, FOREVER_NANOS);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return future.join();
    }

    @Override
    public void runUninterruptibly(String threadName, Runnable task) {
        task.run(); // No simulated application interrupts its threads.
    }

    @Override
    public void park(long nanos) {
        block(new CompletableFuture<>(), nanos);
    }

    @Override
    public void sleep(long millis) throws InterruptedException {
        park(millis * MILLI);
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    @Override
    public BlockingQueue<Runnable> newQueue() {
        return new LinkedBlockingQueue<>() {
            private static final long serialVersionUID = 1;
            private transient CompletableFuture<Boolean> filled = new CompletableFuture<>();

            @Override
            public boolean offer(Runnable task) {
                filled.complete(true);
                return super.offer(task);
            }

            @Override
            public Runnable take() throws InterruptedException {
                if (isEmpty()) {
                    filled = new CompletableFuture<>();
                    block(filled, FOREVER_NANOS);
                }
                return super.take();
            }
        };
    }

    // ---- the rest of the environment

    /** Returns the executor that decides how long the tasks of a pool wait for their thread. */
    protected Executor starterOf(String pool) {
        return this::soon;
    }

    /** Sends an RPC by passing its callback to {@code network}. A subclass may refuse or lose the RPC instead. */
    protected void sendRequest(
            int method, byte[] payload, long timeoutNanos, RpcCallback callback, Consumer<RpcCallback> network) {
        network.accept(callback);
    }

    @Override
    public long nanoTime() {
        return firstNanos + awakeNanos() * (100 + driftPercent) / 100;
    }

    @Override
    public long wallMillis() {
        return FIRST_WALL_MILLIS + clockErrorMillis + threads.time.now() / MILLI;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public RandomGenerator secureRandom() {
        return random;
    }

    @Override
    public ExecutorService newPool(String name, int size) {
        // The node waits for the recovery while it holds a monitor.
        return new SimulatedPool(this, name.endsWith("-recovery") ? SimulatedPool.CALLER_RUNS : size, starterOf(name));
    }

    @Override
    public ScheduledExecutorService newTimer(String name) {
        return new SimulatedPool(this, 1, starterOf(name));
    }

    @Override
    public void startThread(String name, Runnable task) {
        soon(task);
    }

    @Override
    public NodeChannel newChannel(ChannelConfig config, ChannelListener listener) {
        SimulatedChannel channel = new SimulatedChannel(network, this, config, listener);
        channels.add(channel);
        return channel;
    }

    @Override
    public String bootId() {
        return host;
    }

    @Override
    public NodeLog openLog(NodeLogOptions options) {
        log = NodeLog.open(options.withStepping()
                .withSalts(random::nextLong)
                .withBootId(() -> host)
                .withPreallocateBytes(4096));
        return log;
    }

    @Override
    public void start(EventLoop loop) {
        // The SimulatedPoller runs the loop's iterations, so the loop needs no thread.
    }

    @Override
    public Path temporaryDirectory() {
        return temporary;
    }

    @Override
    public String hostName() {
        return host;
    }

    /** Every command seems to take the same time, so the speed of the real machine cannot affect the planner. */
    @Override
    public long workNanos() {
        workNanos += 8 * MICRO;
        return workNanos;
    }

    @Override
    public double processorUse() {
        return throttledNanos > 0 ? 1 : 0;
    }

    /** The real heap would make the simulation differ between runs. */
    @Override
    public void measureHeap() {}

    @Override
    public MemoryGuard newMemoryGuard(String node, StorageKind engine, @Nullable Long limitBytes) {
        return SimulatedMemory.ample(node);
    }
}
