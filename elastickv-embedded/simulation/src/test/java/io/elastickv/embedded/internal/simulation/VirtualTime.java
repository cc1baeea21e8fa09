package io.elastickv.embedded.internal.simulation;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The virtual clock and the queue of future events. Events that are due at the same time run in scheduling order. */
public final class VirtualTime {

    public static final long MICRO = 1_000;
    public static final long MILLI = 1_000_000;
    public static final long SECOND = 1_000_000_000;

    private long[] at = new long[256];
    private long[] order = new long[256];
    private @Nullable Runnable[] actions = new @Nullable Runnable[256];
    private int size;
    private long nextOrder;

    private long nowNanos;
    private long eventsRun;

    /** Returns the nanoseconds since the start of the simulation. */
    public long now() {
        return nowNanos;
    }

    public long eventsRun() {
        return eventsRun;
    }

    public void after(long delayNanos, Runnable action) {
        at(nowNanos + delayNanos, action);
    }

    public void at(long nanos, Runnable action) {
        if (size == at.length) {
            at = Arrays.copyOf(at, 2 * size);
            order = Arrays.copyOf(order, 2 * size);
            actions = Arrays.copyOf(actions, 2 * size);
        }
        int i = size++;
        long mine = nextOrder++;
        while (i > 0) {
            int parent = (i - 1) >>> 1;
            if (at[parent] <= nanos) {
                break; // For equal times, the parent was scheduled first.
            }
            move(parent, i);
            i = parent;
        }
        set(i, nanos, mine, action);
    }

    /**
     * Runs the next event and returns true if that event is due by {@code endNanos}. Otherwise, advances the clock to
     * {@code endNanos} and returns false.
     */
    public boolean runNext(long endNanos) {
        if (size == 0 || at[0] > endNanos) {
            nowNanos = Math.max(nowNanos, endNanos);
            return false;
        }
        nowNanos = Math.max(nowNanos, at[0]);
        Runnable action = Objects.requireNonNull(actions[0]);
        removeFirst();
        eventsRun++;
        action.run();
        return true;
    }

    private void removeFirst() {
        size--;
        long nanos = at[size];
        long mine = order[size];
        Runnable action = actions[size];
        actions[size] = null;
        if (size == 0) {
            return;
        }
        int i = 0;
        while (true) {
            int child = 2 * i + 1;
            if (child >= size) {
                break;
            }
            if (child + 1 < size && before(child + 1, at[child], order[child])) {
                child++;
            }
            if (!before(child, nanos, mine)) {
                break;
            }
            move(child, i);
            i = child;
        }
        set(i, nanos, mine, action);
    }

    private boolean before(int i, long nanos, long mine) {
        return at[i] < nanos || (at[i] == nanos && order[i] < mine);
    }

    private void move(int from, int to) {
        set(to, at[from], order[from], actions[from]);
    }

    private void set(int i, long nanos, long mine, @Nullable Runnable action) {
        at[i] = nanos;
        order[i] = mine;
        actions[i] = action;
    }
}
