package io.elastickv.embedded.internal.lock.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.lock.state.StoredTicket.State;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** The in-memory index of the session tickets of one lock or semaphore. */
final class TicketIndex {
    /** The name of a lock. Names are ordered by slot first. */
    record Name(int slot, byte[] bytes) implements Comparable<Name> {
        static Name of(byte[] bytes) {
            return new Name(KeySlot.of(bytes), bytes);
        }

        static Name before(int slot) {
            return new Name(slot, new byte[0]);
        }

        @Override
        public int compareTo(Name other) {
            return slot != other.slot ? Integer.compare(slot, other.slot) : Arrays.compareUnsigned(bytes, other.bytes);
        }
    }

    final Name name;

    /** The waiters by their position in the queue. */
    final NavigableMap<Long, StoredTicket> waiters = new TreeMap<>();

    /** The holders by their fencing token. Any thread may read this map. */
    final NavigableMap<Long, StoredTicket> holders = new ConcurrentSkipListMap<>();

    /**
     * The former holders whose permits cannot be granted to anyone else yet, by fencing token. A transaction can make
     * its commit conditional on a holder's fencing token. If the holder releases the lock while such a transaction is
     * prepared, the holder stays in this map until the transaction has finished.
     */
    final NavigableMap<Long, StoredTicket> draining = new TreeMap<>();

    private long heldPermits;
    private long drainingPermits;

    TicketIndex(Name name) {
        this.name = name;
    }

    void add(StoredTicket ticket) {
        mapOf(ticket).put(ticket.number(), ticket);
        count(ticket, 1);
    }

    void remove(StoredTicket ticket) {
        mapOf(ticket).remove(ticket.number());
        count(ticket, -1);
    }

    private NavigableMap<Long, StoredTicket> mapOf(StoredTicket ticket) {
        return ticket.state() == State.WAITING ? waiters : ticket.state().isHeld() ? holders : draining;
    }

    private void count(StoredTicket ticket, long sign) {
        if (ticket.state().isHeld()) {
            heldPermits += sign * ticket.request().permits();
        } else if (ticket.state() == State.DRAINING) {
            drainingPermits += sign * ticket.request().permits();
        }
    }

    long heldPermits() {
        return heldPermits;
    }

    long occupiedPermits() {
        return heldPermits + drainingPermits;
    }

    /** Returns the oldest holder, or the first waiter if there is no holder. */
    @Nullable
    StoredTicket first() {
        NavigableMap<Long, StoredTicket> tickets = holders.isEmpty() ? waiters : holders;
        return tickets.isEmpty() ? null : tickets.firstEntry().getValue();
    }

    boolean isEmpty() {
        return waiters.isEmpty() && holders.isEmpty() && draining.isEmpty();
    }
}
