package io.elastickv.embedded.internal.routing.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue of work that waits for capacity, in an order that lets calls succeed under overload (ADR 0085).
 *
 * <p>The oldest call goes first, so the next step of a call overtakes the calls that have not begun. Work that has
 * waited for half of its time is <em>late</em>. Late work runs only when nothing else waits, and then the newest goes
 * first. Otherwise, lasting overload would make all work start just before its deadline.
 *
 * <p>Any thread may call {@link #isEmpty} and {@link #size}. The other methods need a lock or a single thread.
 */
public final class Backlog<T> {

    /** A place in the queue. */
    public static final class Entry<T> implements Comparable<Entry<T>> {
        private final T work;
        private final long callStartNanos;
        private final long lateNanos;
        private final long arrival;

        private Entry(T work, long callStartNanos, long lateNanos, long arrival) {
            this.work = work;
            this.callStartNanos = callStartNanos;
            this.lateNanos = lateNanos;
            this.arrival = arrival;
        }

        public T work() {
            return work;
        }

        @Override
        public int compareTo(Entry<T> other) {
            int order = Long.signum(callStartNanos - other.callStartNanos);
            return order != 0 ? order : Long.compare(arrival, other.arrival);
        }
    }

    private final NavigableSet<Entry<T>> timely = new TreeSet<>();
    private final NavigableSet<Entry<T>> late = new TreeSet<>();
    private long arrivals;
    private volatile int size;

    /**
     * Adds one step of a call.
     *
     * @param callStartNanos when the call began
     * @param startNanos when this step began to wait
     */
    public Entry<T> add(T work, long callStartNanos, long startNanos, long deadlineNanos) {
        Entry<T> entry = new Entry<>(work, callStartNanos, startNanos + (deadlineNanos - startNanos) / 2, arrivals++);
        timely.add(entry);
        count();
        return entry;
    }

    /** Moves the late work at the head of the queue to the back. */
    public void postponeLate(long nowNanos) {
        while (!timely.isEmpty() && nowNanos - timely.first().lateNanos > 0) {
            late.add(timely.pollFirst());
        }
    }

    /** Returns the entry whose turn it is, or null if the queue is empty. */
    public @Nullable Entry<T> peek() {
        if (!timely.isEmpty()) {
            return timely.first();
        }
        return late.isEmpty() ? null : late.last();
    }

    /** Removes an entry, and returns whether the entry was still in the queue. */
    public boolean remove(Entry<T> entry) {
        boolean removed = timely.remove(entry) || late.remove(entry);
        count();
        return removed;
    }

    /** Removes and returns the matching work. */
    List<T> removeIf(Predicate<T> filter) {
        List<T> removed = new ArrayList<>();
        for (NavigableSet<Entry<T>> entries : List.of(timely, late)) {
            entries.removeIf(entry -> filter.test(entry.work) && removed.add(entry.work));
        }
        count();
        return removed;
    }

    private void count() {
        size = timely.size() + late.size();
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }
}
