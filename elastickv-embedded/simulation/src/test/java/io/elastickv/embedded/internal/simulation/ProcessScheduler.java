package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import java.util.SplittableRandom;
import java.util.concurrent.Executor;

/** Runs the application code of one process, and tracks which of its tasks may block. */
final class ProcessScheduler {

    /** Set while the thread runs a task that may block. A task that blocks keeps its thread. */
    private static final ThreadLocal<Boolean> MAY_BLOCK = ThreadLocal.withInitial(() -> false);

    private final SimProcess process;
    private final SplittableRandom random;

    ProcessScheduler(SimProcess process, SplittableRandom random) {
        this.process = process;
        this.random = random;
    }

    /** Runs a task that must not block after a short delay, as a thread pool would. */
    void execute(Runnable task) {
        schedule(MICRO + random.nextLong(random.nextInt(32) == 0 ? 3 * MILLI : 50 * MICRO), task);
    }

    /** Runs a task that may block after a short delay. */
    void executeBlocking(Runnable task) {
        blocking(this::execute).execute(task);
    }

    /** Returns an executor whose tasks may block. */
    static Executor blocking(Executor executor) {
        return task -> executor.execute(() -> {
            MAY_BLOCK.set(true);
            try {
                task.run();
            } finally {
                MAY_BLOCK.set(false);
            }
        });
    }

    /** Returns whether the current task may make a blocking call. */
    static boolean mayBlock() {
        return MAY_BLOCK.get();
    }

    /** Returns an executor for which tasks often wait for as long as several commits take, as in a busy thread pool. */
    Executor slow(Executor executor) {
        Scenario scenario = process.simulation.scenario;
        long mostNanos = 8 * (scenario.maxDelayNanos + scenario.maxSyncNanos);
        return task ->
                process.after(random.nextBoolean() ? random.nextLong(mostNanos) : 0, () -> executor.execute(task));
    }

    /** Returns an executor that is sometimes busy for longer than the visibility timeout of a queue. */
    Executor busy(Executor executor) {
        return task ->
                schedule(random.nextInt(12) == 0 ? random.nextLong(3_000 * MILLI) : 1, () -> executor.execute(task));
    }

    /** Runs a task that must not block at regular intervals, until the process ends. */
    void every(long nanos, Runnable task) {
        schedule(nanos, () -> {
            every(nanos, task);
            task.run();
        });
    }

    /** Schedules a task that must not block. */
    void schedule(long nanos, Runnable task) {
        process.after(nanos, task);
    }
}
