package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread pools of a node. They do not include the threads of the event loops, the log and the network. */
public final class NodeThreads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeThreads.class);

    private final ScheduledExecutorService control;
    private final Environment environment;
    private final ExecutorService readers;
    private final ExecutorService callbackPool;
    private final Executor callbacks;
    private final ExecutorService background;
    private final ExecutorService serving;
    private final ScheduledExecutorService placement;
    private final ExecutorService driverRequests;
    private final ExecutorService splits;
    private final ExecutorService upkeep;
    private final ScheduledExecutorService diskWatch;
    private final PeriodicTasks periodic;
    private final EssentialTasks essential = new EssentialTasks();
    private final Slowdown slowdown = new Slowdown();

    /** The thread that is running a control task, or null between tasks. The executor may replace its thread. */
    private volatile @Nullable Thread controlThread;

    private volatile boolean started;

    /** Creates the pools. {@code idle} returns whether all shards of the node are quiescent. */
    public NodeThreads(Environment environment, String node, BooleanSupplier idle) {
        this.environment = environment;
        this.periodic = new PeriodicTasks(idle);
        this.control = environment.newTimer(name(node, "control"));
        this.readers = pool(node, "reader", 2);
        // One thread for checkpoints, which are written one at a time, and one for snapshots from other nodes.
        this.background = pool(node, "background", 2);
        this.serving = pool(node, "serving", 1);
        this.placement = environment.newTimer(name(node, "placement"));
        this.driverRequests = pool(node, "driver", 8);
        this.splits = pool(node, "split", 1);
        this.upkeep = pool(node, "upkeep", 1);
        this.diskWatch = environment.newTimer(name(node, "watchdog"));
        // Each task of this executor runs a batch of the application's callbacks. A callback may block for a long time,
        // so each task gets its own thread. Normally one or two threads are in use. Tasks are run even after shutdown,
        // because a caller may be waiting for the result.
        this.callbackPool = pool(node, "callback", Environment.UNBOUNDED);
        this.callbacks = task -> {
            try {
                callbackPool.execute(task);
            } catch (RejectedExecutionException e) {
                environment.startThread(name(node, "callback"), task);
            }
        };
    }

    private ExecutorService pool(String node, String role, int threads) {
        return environment.newPool(name(node, role), threads);
    }

    private static String name(String node, String role) {
        return "elastickv-" + node + "-" + role;
    }

    /** Returns a factory of daemon threads that are named after a node and a role. */
    public static ThreadFactory named(String node, String role) {
        return Environment.daemons(name(node, role));
    }

    /** Returns how slowly the node's threads react. */
    public Slowdown slowdown() {
        return slowdown;
    }

    /** Returns the executor for queries that may take a long time. */
    public ExecutorService readers() {
        return readers;
    }

    /** Returns the executor that writes checkpoints and fetched snapshots. Its tasks may block for seconds. */
    public ExecutorService background() {
        return background;
    }

    /** Returns the executor that reads checkpoints for other nodes. */
    public ExecutorService serving() {
        return serving;
    }

    /** Returns the executor that creates the replicas of the new shards that splits produce, one replica at a time. */
    public Executor splits() {
        return task -> splits.execute(guarded(task));
    }

    /** Returns the executor that frees deleted entries and resizes hash tables. */
    public Executor upkeep() {
        return upkeep;
    }

    /**
     * Returns the executor for the placement driver, which splits, merges and moves shards. The driver runs only while
     * this node leads the catalog (the Raft group for cluster metadata).
     */
    public ScheduledExecutorService placement() {
        return placement;
    }

    /** Returns the executor that sends the placement driver's requests to groups. Its tasks may block for a second. */
    public ExecutorService driverRequests() {
        return driverRequests;
    }

    /** Returns the executor that completes futures and calls listeners. It never rejects a task. */
    public Executor callbacks() {
        return callbacks;
    }

    /** Runs {@code task} on the control thread as soon as possible. Drops the task if the node is closed. */
    public void control(Runnable task) {
        Tasks.tryExecute(control, controlTask(task), "the node is closing, a task is dropped");
    }

    /**
     * Runs {@code task} on the control thread after {@code nanos} nanoseconds. Drops the task if the node is closed.
     */
    public void after(long nanos, Runnable task) {
        try {
            var _ = control.schedule(controlTask(task), nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing, a task is dropped", e);
        }
    }

    /**
     * Runs {@code task} after a delay, on a thread that never waits for the disk. Drops the task if the node is closed.
     */
    public void watchDisk(long millis, Runnable task) {
        try {
            var _ = diskWatch.schedule(guarded(task), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is closing, a task is dropped", e);
        }
    }

    /** Returns whether {@link #close} has been called. */
    public boolean isClosed() {
        return control.isShutdown();
    }

    /** Runs {@code task} every {@code millis} milliseconds, once {@link #startPeriodicTasks} has been called. */
    public void every(long millis, Runnable task) {
        periodic.add(millis, false, guarded(task));
    }

    /**
     * Like {@link #every}, but runs the task at most once a second while the node is idle, and every two seconds after
     * ten idle seconds. Intended for tasks that iterate over all replicas.
     */
    public void everyUnlessIdle(long millis, Runnable task) {
        periodic.add(millis, true, guarded(task));
    }

    /** Like {@link #everyUnlessIdle(long, Runnable)}, but keeps the full rate while the task is {@code busy}. */
    public void everyUnlessIdle(long millis, BooleanSupplier busy, Runnable task) {
        periodic.add(millis, () -> !busy.getAsBoolean(), guarded(task));
    }

    /**
     * Runs a task periodically, like {@link #every}, even if the control thread is stuck in a file operation. The
     * control thread normally runs all periodic tasks. Whenever the control thread may be stuck,
     * {@link #runEssentialTasksWhile} runs the task on another thread. The task itself must not wait for a file
     * operation.
     *
     * @param slowerWhenIdle whether the task slows down as with {@link #everyUnlessIdle(long, Runnable)}
     */
    public void everyEvenIfBlocked(long millis, boolean slowerWhenIdle, Runnable task) {
        periodic.add(millis, slowerWhenIdle, essential.add(millis, guarded(task)));
    }

    /**
     * Runs the tasks of {@link #everyEvenIfBlocked} on a second thread for as long as {@code controlMayBeBlocked}
     * returns true. Does not block.
     */
    public void runEssentialTasksWhile(BooleanSupplier controlMayBeBlocked) {
        essential.runWhile(controlMayBeBlocked, callbacks, environment::park);
    }

    /** Starts running the periodic tasks. Must be called only once. */
    public void startPeriodicTasks() {
        started = true;
        long millis = PeriodicTasks.BEAT_MILLIS;
        ScheduledFuture<?> _ =
                control.scheduleWithFixedDelay(controlTask(periodic::beat), millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Runs {@code task} as soon as possible, and then every {@code millis} milliseconds until it returns false. */
    public void soonAndWhile(long millis, BooleanSupplier task) {
        control(() -> {
            boolean more = true;
            try {
                more = task.getAsBoolean();
            } finally {
                if (more) {
                    after(TimeUnit.MILLISECONDS.toNanos(millis), () -> soonAndWhile(millis, task));
                }
            }
        });
    }

    /**
     * Checks, if assertions are enabled, that the caller runs on the control thread. Any thread passes while the node
     * is being assembled, which ends with {@link #startPeriodicTasks}.
     */
    public void assertOnControlThread() {
        assert !started || Thread.currentThread().equals(controlThread)
                : Thread.currentThread().getName() + " uses the state of the node's control thread";
    }

    private Runnable controlTask(Runnable task) {
        return guarded(() -> {
            controlThread = Thread.currentThread();
            try {
                task.run();
            } finally {
                controlThread = null;
            }
        });
    }

    private Runnable guarded(Runnable task) {
        // On a full disk, a periodic task fails each time that it runs.
        OncePerInterval fileErrors = new OncePerInterval(Duration.ofMinutes(1));
        return () -> {
            try {
                task.run();
            } catch (RejectedExecutionException e) {
                LOG.debug("the node is closing", e);
            } catch (UncheckedIOException e) {
                if (e.getCause() instanceof ClosedByInterruptException) {
                    LOG.debug("the node is closing, a file was not written", e);
                } else if (fileErrors.tryAcquire(environment.nanoTime())) {
                    LOG.error("a task failed on {}", Thread.currentThread().getName(), e);
                } else {
                    LOG.debug("a task failed on {}", Thread.currentThread().getName(), e);
                }
            } catch (RuntimeException | Error e) {
                // An uncaught exception would silently cancel a periodic task.
                LOG.error("a task failed on {}", Thread.currentThread().getName(), e);
            }
        };
    }

    @Override
    public void close() {
        control.shutdownNow();
        // Abort the checkpoints and snapshots that are in progress. Finishing them could take a long time, and aborting
        // them loses no data.
        background.shutdownNow();
        serving.shutdownNow();
        placement.shutdownNow();
        driverRequests.shutdownNow();
        splits.shutdown();
        upkeep.shutdownNow();
        diskWatch.shutdownNow();
        readers.shutdown();
        callbackPool.shutdown();
        // The waits are bounded because a user's callback may block forever.
        Uninterruptibly.awaitEnd(readers, 2);
        Uninterruptibly.awaitEnd(control, 1);
        Uninterruptibly.awaitEnd(serving, 1);
        Uninterruptibly.awaitEnd(splits, 5);
        Uninterruptibly.awaitEnd(upkeep, 1);
        if (!Uninterruptibly.awaitEnd(background, 10)) {
            LOG.warn("a checkpoint is still being written or read after 10 s; the node closes anyway");
        }
    }
}
