package io.elastickv.embedded.internal.node.base;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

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

    private record Task(long beats, BooleanSupplier slowerWhenIdle, Runnable body) {}

    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final BooleanSupplier idle;
    private long beat;
    private long idleBeats;

    /**
     * Creates an empty set of tasks. {@code idle} returns whether all shards of the node are quiescent. A quiescent
     * shard is unused and has stopped sending heartbeats.
     */
    PeriodicTasks(BooleanSupplier idle) {
        this.idle = idle;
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
        long beats = (millis + BEAT_MILLIS - 1) / BEAT_MILLIS;
        tasks.add(new Task(beats, slowerWhenIdle, task));
    }

    /** Advances the timer by one tick and runs the tasks that are due. */
    void beat() {
        beat++;
        idleBeats = idle.getAsBoolean() ? idleBeats + 1 : 0;
        long leastBeats = idleBeats > REST_AFTER_BEATS ? REST_BEATS : idleBeats > 0 ? IDLE_BEATS : 1;
        for (Task task : tasks) {
            // An interrupt means that the node is closing.
            if (beat % (task.slowerWhenIdle.getAsBoolean() ? Math.max(task.beats, leastBeats) : task.beats) == 0
                    && !Thread.currentThread().isInterrupted()) {
                task.body.run();
            }
        }
    }
}
