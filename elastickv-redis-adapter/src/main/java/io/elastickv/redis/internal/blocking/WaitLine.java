package io.elastickv.redis.internal.blocking;

import io.elastickv.api.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The commands that wait for the same kind of data in one key, in order of arrival. A line is either asleep or awake. A
 * sleeping line waits for the key to change. In a line that is awake, the first command attempts to get data.
 */
final class WaitLine {

    /** Identifies a line by the store key and by the {@linkplain BlockingRequest#demand() demand} of its commands. */
    record Id(Bytes key, String demand) {}

    final Id id;
    final NavigableSet<Waiter> waiters = new TreeSet<>(Comparator.comparingLong(waiter -> waiter.arrival));
    /**
     * The new commands that arrived while the commands in this line were being served. A new command does not run until
     * the line has become empty or has gone back to waiting. Otherwise, the new command could take an element ahead of
     * the commands that have waited longer.
     */
    final List<Waiter> newcomers = new ArrayList<>();

    /** The key change or the timer that will wake the line, or null if the line is awake. */
    @Nullable
    volatile Future<?> wakeUp;

    /** The number of consecutive failures of the store, which determines the pause before the next attempt. */
    int failures;

    WaitLine(Id id) {
        this.id = id;
    }

    boolean isAwake() {
        return wakeUp == null;
    }

    void cancelWakeUp() {
        Future<?> pending = wakeUp;
        wakeUp = null;
        if (pending != null) {
            pending.cancel(false);
        }
    }
}
