package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * A request for permits, for as long as it waits or holds them.
 *
 * @param id random, and not 0
 * @param capacity how many permits there are
 * @param owner the name of its node
 */
public record Ticket(long id, int permits, int capacity, long leaseMillis, String owner) implements Writable {
    /** In the place of a token: the ticket is in the queue. */
    public static final long WAITING = 0;

    /** Likewise: it was not admitted, was given back, or its lease is over. */
    public static final long ABSENT = -1;

    /** Likewise: the others in the queue have another capacity. */
    public static final long OTHER_CAPACITY = -2;

    /** Likewise: there are too many. */
    public static final long QUEUE_FULL = -3;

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
