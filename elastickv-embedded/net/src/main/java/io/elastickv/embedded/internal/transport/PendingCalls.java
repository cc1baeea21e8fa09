package io.elastickv.embedded.internal.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The RPCs to one peer that are waiting for a reply. Thread-safe.
 *
 * <p>The RPCs are stored in an array, and an RPC's position is computed from its id. Ids increase and are never reused.
 * If the position for the next id is occupied, that id is skipped. Two RPCs thus never share a position, and a lookup
 * takes one array access.
 *
 * <p>The RPCs are not sorted by deadline. Instead, this class keeps a time before which no RPC expires,
 * {@link #earliestDeadlineNanos}. Only when that time is reached does this class scan all pending RPCs for timeouts. If
 * the RPCs have similar timeouts, the cost is one scan per timeout period, with no timer work per RPC.
 */
public final class PendingCalls {
    private Call[] slots = new Call[64];
    private int size;
    private long nextId = 1;
    private long earliest = Long.MAX_VALUE;

    /** One pending RPC. */
    public static final class Call {
        /**
         * The value that {@link #frame} has until the request has been put into an outgoing frame (batch of messages).
         * For a large request that is sent in chunks, {@code frame} keeps this value until the last chunk has been
         * sent.
         */
        public static final long NOT_IN_A_FRAME = Long.MAX_VALUE;

        public final RpcCallback callback;
        public final long deadlineNanos;
        long id;

        /**
         * The number of the outgoing frame that carries the request. Written under the lock of the peer's
         * {@link Outbox}.
         */
        volatile long frame = NOT_IN_A_FRAME;

        public Call(RpcCallback callback, long deadlineNanos) {
            this.callback = callback;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** Adds an RPC and returns its id. */
    public long add(RpcCallback callback, long deadlineNanos) {
        Call call = new Call(callback, deadlineNanos);
        add(call);
        return call.id;
    }

    public synchronized void add(Call call) {
        if (size >= slots.length - (slots.length >> 2)) {
            grow();
        }
        int mask = slots.length - 1;
        while (slots[(int) nextId & mask] != null) {
            nextId++;
        }
        call.id = nextId++;
        slots[(int) call.id & mask] = call;
        size++;
        earliest = Math.min(earliest, call.deadlineNanos);
    }

    private void grow() {
        Call[] old = slots;
        slots = new Call[old.length * 2];
        for (Call call : old) {
            if (call != null) {
                // No collision is possible, because ids that have different positions in the smaller array also have
                // different positions in the array of twice the size.
                slots[(int) call.id & (slots.length - 1)] = call;
            }
        }
    }

    /** Removes and returns the RPC with the given id, or returns null if there is none. */
    public synchronized @Nullable Call remove(long id) {
        int slot = (int) id & (slots.length - 1);
        Call call = slots[slot];
        if (call == null || call.id != id) {
            return null;
        }
        slots[slot] = null;
        size--;
        return call;
    }

    /** Removes and returns the RPCs that satisfy a condition. */
    public synchronized List<Call> removeIf(Predicate<Call> condition) {
        List<Call> removed = new ArrayList<>();
        long min = Long.MAX_VALUE;
        for (int i = 0; i < slots.length && size > 0; i++) {
            Call call = slots[i];
            if (call == null) {
                continue;
            }
            if (condition.test(call)) {
                slots[i] = null;
                size--;
                removed.add(call);
            } else {
                min = Math.min(min, call.deadlineNanos);
            }
        }
        earliest = min;
        return removed;
    }

    /** Removes and returns the RPCs whose deadline is at or before {@code nowNanos}. */
    public synchronized List<Call> expire(long nowNanos) {
        return earliest > nowNanos ? List.of() : removeIf(call -> call.deadlineNanos <= nowNanos);
    }

    /**
     * Returns a lower bound for the deadlines of all pending RPCs, which may be {@link Long#MAX_VALUE} if there are
     * none.
     */
    public synchronized long earliestDeadlineNanos() {
        return earliest;
    }

    /** Returns the number of pending RPCs. */
    public synchronized int size() {
        return size;
    }
}
