package io.elastickv.embedded.internal.queue.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;

/**
 * Identifies one delivery of a message.
 *
 * @param token the random number that the message's timer holds until the delivery becomes stale
 * @param dueMillis the end of the visibility timeout before any extension, which is part of the timer's key
 * @param last whether the message has reached the delivery limit
 */
public record Receipt(long id, long token, long dueMillis, boolean last, int deliveries) implements Writable {
    static final int MIN_BYTES = 2 * Long.BYTES + 3;

    static Receipt read(ByteReader in) {
        return new Receipt(
                in.getLong(), in.getLong(), in.getVarint(), in.getBoolean(), in.getVarint(Integer.MAX_VALUE));
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(id).putLong(token).putVarint(dueMillis).putBoolean(last).putVarint(deliveries);
    }
}
