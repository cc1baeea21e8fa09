package io.elastickv.embedded.internal.routing;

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

    /** A call with a shorter timeout gets a head start of a quarter of the difference. */
    private static final long USUAL_TIMEOUT_NANOS = 5_000_000_000L;

    /** A place in the queue. */
    public static final class Entry<T> implements Comparable<Entry<T>> {
        private final T work;
        private final long turnNanos;
        private final long lateNanos;
        private final long arrival;
        private boolean late;

        private Entry(T work, long turnNanos, long lateNanos, long arrival) {
            this.work = work;
            this.turnNanos = turnNanos;
            this.lateNanos = lateNanos;
            this.arrival = arrival;
        }

        public T work() {
            return work;
        }

        @Override
        public int compareTo(Entry<T> other) {
            if (late != other.late) {
                return late ? 1 : -1;
            }
            int order = Long.signum(turnNanos - other.turnNanos);
            order = order != 0 ? order : Long.compare(arrival, other.arrival);
            return late ? -order : order;
        }
    }

    private final NavigableSet<Entry<T>> entries = new TreeSet<>();
    private long arrivals;
    private volatile int size;

    /**
     * Adds one step of a call.
     *
     * @param callStartNanos when the call began
     * @param startNanos when this step began to wait
     */
    public Entry<T> add(T work, long callStartNanos, long startNanos, long deadlineNanos) {
        long turnNanos = callStartNanos + Math.min(deadlineNanos - callStartNanos, USUAL_TIMEOUT_NANOS) / 4;
        Entry<T> entry = new Entry<>(work, turnNanos, startNanos + (deadlineNanos - startNanos) / 2, arrivals++);
        entries.add(entry);
        size = entries.size();
        return entry;
    }

    /** Moves the late work at the head of the queue to the back. */
    public void postponeLate(long nowNanos) {
        for (Entry<T> head = peek(); head != null && !head.late && nowNanos - head.lateNanos > 0; head = peek()) {
            entries.remove(head);
            head.late = true;
            entries.add(head);
        }
    }

    /** Returns the entry whose turn it is, or null if the queue is empty. */
    public @Nullable Entry<T> peek() {
        return entries.isEmpty() ? null : entries.first();
    }

    /** Returns the one of two entries whose turn comes first. The entries may belong to different queues. */
    public static <T> @Nullable Entry<T> earlier(@Nullable Entry<T> a, @Nullable Entry<T> b) {
        return a == null || (b != null && b.compareTo(a) < 0) ? b : a;
    }

    /** Removes an entry, unless the entry has already left the queue. */
    public void remove(Entry<T> entry) {
        entries.remove(entry);
        size = entries.size();
    }

    /** Removes and returns the matching work. */
    List<T> removeIf(Predicate<T> filter) {
        List<T> removed = new ArrayList<>();
        entries.removeIf(entry -> filter.test(entry.work) && removed.add(entry.work));
        size = entries.size();
        return removed;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }
}
