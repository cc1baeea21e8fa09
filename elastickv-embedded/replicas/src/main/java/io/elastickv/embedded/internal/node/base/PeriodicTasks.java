package io.elastickv.embedded.internal.node.base;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/**
 * Runs all periodic tasks of a node from a single timer, because waking a thread costs more than most of the tasks do.
 * Any thread may add tasks, but only one thread runs them.
 */
final class PeriodicTasks {

    static final long BEAT_MILLIS = 100;

    /**
     * While the node is idle, a task that was added with {@code slowerWhenIdle} runs at most once in this number of
     * timer ticks.
     */
    private static final long IDLE_BEATS = 10;

    /** Replaces {@link #IDLE_BEATS} once the node has been idle for {@link #REST_AFTER_BEATS}. */
    private static final long REST_BEATS = 20; // A load report must outlast the loss of the next report.

    private static final long REST_AFTER_BEATS = 100;

    private record Task(long beats, BooleanSupplier slowerWhenIdle, boolean essential, Runnable body) {}

    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final BooleanSupplier idle;
    private final DoubleSupplier slowdown;
    private long beat;
    private long idleBeats;

    /**
     * Creates an empty set of tasks. {@code idle} returns whether all shards of the node are quiescent. A quiescent
     * shard is unused and has stopped sending heartbeats. {@code slowdown} returns by which factor the node is slow.
     */
    PeriodicTasks(BooleanSupplier idle, DoubleSupplier slowdown) {
        this.idle = idle;
        this.slowdown = slowdown;
    }

    /**
     * Adds a task that runs every {@code millis} milliseconds, rounded up to a whole number of timer ticks. The task
     * must not throw.
     */
    void add(long millis, boolean slowerWhenIdle, Runnable task) {
        add(millis, () -> slowerWhenIdle, task);
    }

    /** Adds a task that decides at each tick whether it may run less often on an idle node. */
    void add(long millis, BooleanSupplier slowerWhenIdle, Runnable task) {
        tasks.add(new Task(beatsOf(millis), slowerWhenIdle, false, task));
    }

    /** Adds a task that keeps its rate on a slow node. Such a node may be running out of memory, for example. */
    void addEssential(long millis, boolean slowerWhenIdle, Runnable task) {
        tasks.add(new Task(beatsOf(millis), () -> slowerWhenIdle, true, task));
    }

    private static long beatsOf(long millis) {
        return (millis + BEAT_MILLIS - 1) / BEAT_MILLIS;
    }

    /** Advances the timer by one tick and runs the tasks that are due. */
    void beat() {
        beat++;
        idleBeats = idle.getAsBoolean() ? idleBeats + 1 : 0;
        long leastBeats = idleBeats > REST_AFTER_BEATS ? REST_BEATS : idleBeats > 0 ? IDLE_BEATS : 1;
        long leastBeatsIfSlow = Math.max(leastBeats, beatsOfSlowNode());
        for (Task task : tasks) {
            long least = task.essential ? leastBeats : leastBeatsIfSlow;
            // An interrupt means that the node is closing.
            if (beat % (task.slowerWhenIdle.getAsBoolean() ? Math.max(task.beats, least) : task.beats) == 0
                    && !Thread.currentThread().isInterrupted()) {
                task.body.run();
            }
        }
    }

    /** Returns a divisor of {@link #IDLE_BEATS}, so that a changing slowdown cannot make a task miss all its turns. */
    private long beatsOfSlowNode() {
        double factor = slowdown.getAsDouble();
        return factor > 3 ? IDLE_BEATS : factor > 1 ? IDLE_BEATS / 2 : 1;
    }
}
