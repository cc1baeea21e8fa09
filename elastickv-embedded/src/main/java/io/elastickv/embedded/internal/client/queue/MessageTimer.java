package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.queue.QueueKeys.Index;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * The stored state of a message that is delayed or has been received. A message that is waiting for its first delivery
 * without a delay has no timer.
 *
 * @param dueMillis the time at which the message can be received, or at which the message becomes a dead letter
 * @param token a random number that identifies the current delivery, or 0 if the message is scheduled
 * @param deliveries the number of deliveries so far
 * @param sizeBound an upper bound for the message's size in bytes
 * @param extended whether a consumer has changed the time, so that the message also has an extension entry
 */
record MessageTimer(Index index, long dueMillis, long id, long token, int deliveries, int sizeBound, boolean extended) {

    private static final int FORMAT = 1;

    static MessageTimer scheduled(long dueMillis, long id, int deliveries, int sizeBound) {
        return new MessageTimer(Index.SCHEDULED, dueMillis, id, 0, deliveries, sizeBound, false);
    }

    /** Decodes a timer. The first three arguments come from the timer's key. */
    static MessageTimer decode(Index index, long dueMillis, long id, Bytes value) {
        return ByteReader.decode(
                "the timer of a message",
                UnsafeBytes.array(value),
                in -> new MessageTimer(
                        index,
                        dueMillis,
                        id,
                        in.expectVersion(FORMAT).getLong(),
                        in.getVarint(Integer.MAX_VALUE),
                        in.getVarint(Integer.MAX_VALUE),
                        in.getBoolean()));
    }

    Bytes encode() {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> out.putByte(FORMAT)
                .putLong(token)
                .putVarint(deliveries)
                .putVarint(sizeBound)
                .putBoolean(extended)));
    }

    Receipt receipt() {
        return new Receipt(id, token, dueMillis, index == Index.LAST_DELIVERY, deliveries);
    }
}
