package io.elastickv.embedded.internal.shard.session;

import io.elastickv.embedded.internal.command.CommandResult;
import org.jspecify.annotations.Nullable;

/**
 * The command results that a shard retains for one client session. The results are stored in a ring buffer that is
 * indexed by sequence number and starts at the lowest retained sequence number, {@link #floor}. Not thread-safe.
 */
public final class SessionResults {

    private static final int MIN_RING = 16;
    /** A ring buffer of at most this length is never shrunk, even when the buffer is empty. */
    private static final int KEEP_RING = 64;

    // Estimated heap sizes on a 64-bit JVM with compressed references. A shard discards results when their estimated
    // size exceeds a limit, and all replicas must discard the same results. These values must therefore never change.
    private static final int SESSION_BYTES = 400;
    private static final int SEQUENCE_BYTES = 8;
    private static final int RESULT_BYTES = 32;

    /**
     * A command result that carries values read from the store. {@code order} is the result's position, in log order,
     * among all of the shard's results that carry values.
     */
    private record WithValues(CommandResult result, long order) {}

    /** Receives results. */
    @FunctionalInterface
    public interface Visitor {
        /** Receives one result. {@code payloadOrder} is 0 if the result carries no values. */
        void visit(long sequence, CommandResult result, long payloadOrder);
    }

    /**
     * The number of snapshots that the {@link SessionStore} had taken when this instance was created. The number
     * implements copy-on-write. If the store has taken more snapshots by now, a snapshot may refer to this instance.
     * The store must then copy the instance before modifying it.
     */
    final int period;

    long lastUseMillis;
    /**
     * The lowest sequence number whose result may still be retained. The results of smaller sequence numbers have been
     * discarded.
     */
    long floor;
    /** The largest sequence number seen. */
    long last;

    /** Each element is a {@link CommandResult}, a {@link WithValues} or null. */
    private @Nullable Object[] ring;

    /** The number of results in the ring. */
    private int count;

    SessionResults(int period, long nowMillis) {
        this(period, nowMillis, 0, 0);
    }

    /** Creates an empty instance with room for the sequence numbers from {@code floor} to {@code last}. */
    public SessionResults(int period, long lastUseMillis, long floor, long last) {
        this.period = period;
        this.lastUseMillis = lastUseMillis;
        this.floor = floor;
        this.last = last;
        this.ring = new @Nullable Object[lengthFor(last - floor + 1)];
    }

    private SessionResults(int period, SessionResults from) {
        this.period = period;
        this.lastUseMillis = from.lastUseMillis;
        this.floor = from.floor;
        this.last = from.last;
        this.ring = from.ring.clone();
        this.count = from.count;
    }

    SessionResults copy(int newPeriod) {
        return new SessionResults(newPeriod, this);
    }

    /**
     * Returns the result for a sequence number, or null if there is no result. The sequence number must be at least
     * {@link #floor}, below which results have been discarded.
     */
    @Nullable
    CommandResult get(long sequence) {
        return sequence <= last ? resultOf(ring[indexOf(sequence)]) : null;
    }

    /**
     * Stores the result for a sequence number. The sequence number must be at least {@link #floor}, below which results
     * have been discarded.
     */
    public void put(long sequence, CommandResult result, long payloadOrder) {
        widenTo(sequence);
        last = Math.max(last, sequence);
        count += ring[indexOf(sequence)] == null ? 1 : 0;
        ring[indexOf(sequence)] = payloadOrder > 0 ? new WithValues(result, payloadOrder) : result;
    }

    /**
     * Discards the results of all sequence numbers below {@code newFloor}, and passes them to the visitor.
     * {@code newFloor} must not be lower than the current {@link #floor}.
     */
    void raiseFloor(long newFloor, Visitor forgotten) {
        long end = Math.min(newFloor, last + 1);
        for (long sequence = floor; sequence < end; sequence++) {
            int i = indexOf(sequence);
            visitIfPresent(sequence, ring[i], forgotten);
            count -= ring[i] == null ? 0 : 1;
            ring[i] = null;
        }
        floor = newFloor;
        last = Math.max(last, newFloor - 1);
        long span = last - floor + 1;
        if (ring.length > KEEP_RING && span < ring.length / 4) {
            resize(lengthFor(2 * span));
        }
    }

    /**
     * Returns the approximate heap size of this instance, excluding the stored values that the results carry. The
     * estimate depends only on the retained results, not on the capacity of the ring buffer that holds them.
     */
    long heapBytes() {
        return SESSION_BYTES + SEQUENCE_BYTES * (last - floor + 1) + (long) RESULT_BYTES * count;
    }

    /**
     * Returns the number of sequence numbers from the lowest retained one to the highest one seen, including those
     * without a result.
     */
    long span() {
        return last - floor + 1;
    }

    /** Visits all results in the order of their sequence numbers. */
    public void forEach(Visitor visitor) {
        for (long sequence = floor; sequence <= last; sequence++) {
            visitIfPresent(sequence, ring[indexOf(sequence)], visitor);
        }
    }

    private static void visitIfPresent(long sequence, @Nullable Object kept, Visitor visitor) {
        CommandResult result = resultOf(kept);
        if (result != null) {
            visitor.visit(sequence, result, kept instanceof WithValues with ? with.order() : 0);
        }
    }

    private static @Nullable CommandResult resultOf(@Nullable Object kept) {
        return kept instanceof WithValues with ? with.result() : (CommandResult) kept;
    }

    private int indexOf(long sequence) {
        return (int) sequence & (ring.length - 1);
    }

    private void widenTo(long sequence) {
        if (sequence - floor >= ring.length) {
            resize(lengthFor(sequence - floor + 1));
        }
    }

    private static int lengthFor(long span) {
        int length = MIN_RING;
        while (length < span) {
            length *= 2;
        }
        return length;
    }

    private void resize(int length) {
        @Nullable Object[] other = new @Nullable Object[length];
        for (long s = floor; s <= last; s++) {
            other[(int) s & (length - 1)] = ring[indexOf(s)];
        }
        ring = other;
    }

    public long lastUseMillis() {
        return lastUseMillis;
    }

    public long floor() {
        return floor;
    }

    public long last() {
        return last;
    }
}
