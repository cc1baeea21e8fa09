package io.elastickv.embedded.internal.command.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.LeaseCommand;

/**
 * A request for permits of a lock or semaphore. The ticket exists for as long as it waits for or holds the permits.
 *
 * @param id a random nonzero ID
 * @param capacity the total number of permits
 * @param owner the name of the requesting node
 */
public record Ticket(long id, int permits, int capacity, long leaseMillis, String owner) implements Writable {
    /** A status code that is returned instead of a fencing token if the request is waiting in the queue. */
    public static final long WAITING = 0;

    /**
     * A status code that is returned instead of a fencing token if the request is not in the lock's queue. There are
     * three possible reasons: the request never entered the queue, the request was released, or the request's lease has
     * expired.
     */
    public static final long ABSENT = -1;

    /**
     * A status code that is returned instead of a fencing token if the other requests in the queue specify a different
     * total number of permits.
     */
    public static final long OTHER_CAPACITY = -2;

    /** A status code that is returned instead of a fencing token if the queue has reached its maximum length. */
    public static final long QUEUE_FULL = -3;

    /**
     * A status code that tells the caller to repeat its lock request in the newer format,
     * {@link CoordinationCommand.Acquire}. In the older format, {@link LeaseCommand}, each request has its own lease,
     * whereas newer requests share the lease of a session. A shard rejects an old-style request if the lock already has
     * new-style requests. The newer format requires cluster version 3, so this code also tells the caller that version
     * 3 is active.
     */
    public static final long SESSION_REQUIRED = -4;

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(id)
                .putVarint(permits)
                .putVarint(capacity)
                .putVarint(leaseMillis)
                .putBytes(owner.getBytes(UTF_8));
    }

    public static Ticket read(ByteReader in) {
        return new Ticket(
                in.getLong(),
                in.getVarint(Integer.MAX_VALUE),
                in.getVarint(Integer.MAX_VALUE),
                in.getVarint(),
                Fields.owner(in));
    }
}
