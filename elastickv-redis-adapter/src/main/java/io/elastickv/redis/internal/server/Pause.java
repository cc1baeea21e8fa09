package io.elastickv.redis.internal.server;

import io.elastickv.redis.internal.command.CommandSpec;
import io.netty.util.concurrent.EventExecutorGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Delays the commands of this adapter's clients for {@code CLIENT PAUSE}. Thread-safe. */
final class Pause {

    /** The longest pause, which exceeds any practical need but cannot overflow when converted to nanoseconds. */
    private static final long MAX_MILLIS = Duration.ofDays(10_000).toMillis();

    private final EventExecutorGroup timers;
    private final List<Runnable> waiting = new ArrayList<>();
    private @Nullable ScheduledFuture<?> end;
    private long endNanos;
    private volatile boolean active;
    private boolean everything;

    Pause(EventExecutorGroup timers) {
        this.timers = timers;
    }

    /** Starts a pause. As in Redis, overlapping pauses combine to the later end time and the stricter mode. */
    synchronized void begin(long millis, boolean all) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(millis, MAX_MILLIS));
        everything = all || (active && everything);
        if (!active || until - endNanos > 0) {
            endNanos = until;
        }
        active = true;
        if (end != null) {
            end.cancel(false);
        }
        end = timers.schedule(this::timeIsUp, endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    private void timeIsUp() {
        end(false);
    }

    /** Ends the pause immediately and resumes the waiting commands. */
    void end() {
        end(true);
    }

    private void end(boolean early) {
        List<Runnable> resumed;
        synchronized (this) {
            if (!early && System.nanoTime() - endNanos < 0) {
                return; // Another pause has extended the end time.
            }
            active = false;
            resumed = List.copyOf(waiting);
            waiting.clear();
        }
        resumed.forEach(Runnable::run);
    }

    /** Returns whether a command must wait. If so, {@code resume} is run when the pause ends. */
    boolean holds(@Nullable CommandSpec command, Runnable resume) {
        if (command == null) {
            return false;
        }
        synchronized (this) {
            boolean held = active && (everything ? command.pauses() : command.mayWrite());
            if (held) {
                waiting.add(resume);
            }
            return held;
        }
    }

    /** Returns whether a pause is in effect. */
    boolean active() {
        return active;
    }
}
