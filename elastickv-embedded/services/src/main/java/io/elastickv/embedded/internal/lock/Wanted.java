package io.elastickv.embedded.internal.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.Ticket;
import java.time.Duration;

/**
 * Describes a request for the permits of a lock, semaphore or election.
 *
 * @param capacity the total number of permits
 * @param value the value of a candidate in an election, otherwise empty
 */
record Wanted(String name, int permits, int capacity, Duration lease, Bytes value) {
    /** The number of permits of a lock. A writer takes all permits, and a reader takes one. */
    static final int LOCK_PERMITS = Integer.MAX_VALUE;

    byte[] encodedName() {
        return name.getBytes(UTF_8);
    }

    int slot() {
        return KeySlot.of(encodedName());
    }

    Wanted withPermits(int count) {
        return new Wanted(name, count, capacity, lease, value);
    }

    Ticket ticket(long id, String node) {
        return new Ticket(id, permits, capacity, lease.toMillis(), node);
    }

    String description() {
        return "its grant of " + name + " (a lock, permit or leadership)";
    }
}
