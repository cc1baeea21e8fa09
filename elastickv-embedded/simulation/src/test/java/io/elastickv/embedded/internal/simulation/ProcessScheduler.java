package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.routing.Scheduler;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/** Supplies the virtual time, the timers, the random numbers and the threads of one process's client layer. */
final class ProcessScheduler implements Scheduler {

    private final SimProcess process;
    private final CallerThreads threads;
    private final SplittableRandom random;

    ProcessScheduler(SimProcess process, CallerThreads threads, SplittableRandom random) {
        this.process = process;
        this.threads = threads;
        this.random = random;
    }

    /** Runs a task that must not block after a short delay, as a thread pool would. */
    void execute(Runnable task) {
        schedule(MICRO + random.nextLong(random.nextInt(32) == 0 ? 3 * MILLI : 50 * MICRO), task);
    }

    /** Runs a task that may block after a short delay. */
    void executeBlocking(Runnable task) {
        execute(process.real == null ? () -> threads.start(task) : task);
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

    /** Schedules a task that must not block. The task may submit work to the event loop, so the loop runs next. */
    void schedule(long nanos, Runnable task) {
        process.after(nanos, () -> {
            task.run();
            process.wakeUp();
        });
    }

    @Override
    public long nanoTime() {
        return process.nanos();
    }

    @Override
    public Runnable after(long nanos, Runnable task) {
        boolean[] cancelled = {false};
        process.after(Math.max(1, Math.min(nanos, Long.MAX_VALUE / 2)), () -> {
            if (!cancelled[0]) {
                task.run();
                process.wakeUp();
            }
        });
        return () -> cancelled[0] = true;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public long randomId() {
        return random.nextLong();
    }

    @Override
    public BlockingQueue<Runnable> newCallerQueue() {
        return threads.newQueue(this::execute);
    }

    @Override
    public void close() {
        // A simulated process ends right after the router has shut down, so any remaining timers have no effect.
    }
}
