package io.elastickv.embedded.internal.node.base;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * Runs a node's periodic tasks on one timer, as waking a thread costs more than most of them. Tasks are added by any
 * thread, and run by one.
 */
final class PeriodicTasks {

    static final long BEAT_MILLIS = 100;

    /** How often an idle node runs the tasks that look after its replicas. */
    private static final long IDLE_BEATS = 10;

    private record Task(long beats, long idleBeats, Runnable body) {}

    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final BooleanSupplier idle;
    private long beat;

    /** {@code idle} says whether all shards of the node are quiescent. */
    PeriodicTasks(BooleanSupplier idle) {
        this.idle = idle;
    }

    /** Adds one that runs every so many milliseconds, rounded up to beats; it must not throw. */
    void add(long millis, boolean slowerWhenIdle, Runnable task) {
        long beats = (millis + BEAT_MILLIS - 1) / BEAT_MILLIS;
        tasks.add(new Task(beats, slowerWhenIdle ? Math.max(beats, IDLE_BEATS) : beats, task));
    }

    /** Runs those that are due. */
    void beat() {
        beat++;
        boolean isIdle = idle.getAsBoolean();
        for (Task task : tasks) {
            // An interrupt says that the node is closing.
            if (beat % (isIdle ? task.idleBeats : task.beats) == 0
                    && !Thread.currentThread().isInterrupted()) {
                task.body.run();
            }
        }
    }
}
