package io.elastickv.embedded.internal.routing.leader;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns two numbers to each request of a {@link LockTable}: the request's position in the queue, and a ticket with
 * which a retry can take over that position. Not thread-safe.
 *
 * <p>Requests wait in arrival order, except that a transaction's lock request is placed as if it had arrived when the
 * transaction began. The exception shortens the time for which locks are held. Suppose that a transaction has locked
 * keys in shard A and now needs a key in shard B. If it had to wait at the back of B's queue, it would keep the keys in
 * A locked all that time.
 */
final class QueueOrder {
    private final NavigableMap<Long, LockRequest> bySequence = new TreeMap<>();
    private final Map<Long, LockRequest> byTicket = new HashMap<>();
    private final long originNanos;
    private long lastArrival;
    private long nextTicket = WaitTerms.NO_TICKET + 1;

    QueueOrder(long nowNanos) {
        this.originNanos = nowNanos;
    }

    boolean isEmpty() {
        return bySequence.isEmpty();
    }

    /** Returns a view of the requests in queue order. */
    Collection<LockRequest> all() {
        return bySequence.values();
    }

    @Nullable
    LockRequest find(long ticket) {
        return byTicket.get(ticket);
    }

    void add(LockRequest request, long nowNanos) {
        lastArrival = Math.max(lastArrival + 1, nowNanos - originNanos);
        long sequence = lastArrival - request.ageNanos;
        while (bySequence.containsKey(sequence)) {
            sequence--;
        }
        put(request, sequence, nextTicket++, nowNanos);
    }

    /** Adds the next attempt of a request. The previous attempt must have been removed. */
    void addInPlaceOf(LockRequest request, LockRequest previous) {
        put(request, previous.sequence, previous.ticket, previous.arrivalNanos);
    }

    private void put(LockRequest request, long sequence, long ticket, long arrivalNanos) {
        request.sequence = sequence;
        request.ticket = ticket;
        request.arrivalNanos = arrivalNanos;
        bySequence.put(sequence, request);
        byTicket.put(ticket, request);
    }

    void remove(LockRequest request) {
        bySequence.remove(request.sequence);
        byTicket.remove(request.ticket);
    }

    void skipTicketsBelow(long ticket) {
        nextTicket = Math.max(nextTicket, ticket);
    }
}
