package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandResult;
import org.jspecify.annotations.Nullable;

/**
 * The results of one client session, stored in a ring buffer that is indexed by sequence number and starts at
 * {@link #floor}. Not thread-safe.
 */
final class SessionResults {

    private static final int MIN_RING = 16;
    /** A ring of up to this length is never shrunk, even if it is empty. */
    private static final int KEEP_RING = 64;

    // Heap sizes on a 64-bit JVM with compressed references. These values must never change, because they determine
    // which results are discarded, and all replicas must discard the same results.
    private static final int SESSION_BYTES = 400;
    private static final int SEQUENCE_BYTES = 8;
    private static final int RESULT_BYTES = 32;

    /** A result that carries values, with its position among all such results in the session table. */
    private record WithValues(CommandResult result, long order) {}

    /** Receives results. */
    @FunctionalInterface
    interface Visitor {
        /** Receives one result. {@code payloadOrder} is 0 if the result carries no values. */
        void visit(long sequence, CommandResult result, long payloadOrder);
    }

    /** The capture period in which this instance was created or copied. See {@link SessionStore}. */
    final int period;

    long lastUseMillis;
    /** The results of smaller sequence numbers have been discarded. */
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
    SessionResults(int period, long lastUseMillis, long floor, long last) {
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

    /** Returns the result for a sequence number, which must not be below the floor, or null if there is no result. */
    @Nullable
    CommandResult get(long sequence) {
        return sequence <= last ? resultOf(ring[indexOf(sequence)]) : null;
    }

    /** Stores the result for a sequence number, which must not be below the floor. */
    void put(long sequence, CommandResult result, long payloadOrder) {
        widenTo(sequence);
        last = Math.max(last, sequence);
        count += ring[indexOf(sequence)] == null ? 1 : 0;
        ring[indexOf(sequence)] = payloadOrder > 0 ? new WithValues(result, payloadOrder) : result;
    }

    /** Discards the results below {@code newFloor} and passes them to the visitor. The floor must not decrease. */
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
     * Returns the approximate heap size, excluding the values in the results. The estimate depends only on the retained
     * results, not on the ring's actual capacity.
     */
    long heapBytes() {
        return SESSION_BYTES + SEQUENCE_BYTES * (last - floor + 1) + (long) RESULT_BYTES * count;
    }

    /** Returns the number of sequence numbers from the floor to the last one, including those without a result. */
    long span() {
        return last - floor + 1;
    }

    /** Visits all results in the order of their sequence numbers. */
    void forEach(Visitor visitor) {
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
}
