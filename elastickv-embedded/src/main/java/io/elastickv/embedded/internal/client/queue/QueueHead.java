package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * The counters of a queue, which are stored in the queue's head entry. Messages without a delay get consecutive even
 * IDs, and delayed messages get odd IDs. The undelayed messages that await their first delivery are therefore simply
 * the even IDs from {@link #firstNewId} up to, but not including, {@link #nextId}. Not thread-safe.
 */
final class QueueHead {
    private static final int FORMAT = 1;

    /** The first even ID that has not been delivered. */
    long firstNewId;

    long nextId;
    long nextDelayedId;

    /** No even ID above this one belongs to a large message. */
    long lastLargeId;

    /** The number of due timers that have been delivered in a row while new messages were waiting. */
    int overtakings;

    /**
     * No message can be received through a timer before this time, so an earlier receive need not read the timers. The
     * earliest timer may be much later than this time.
     */
    long nothingDueBeforeMillis;

    private QueueHead() {}

    /**
     * Creates the head of an empty queue. The IDs start at a random number, so that a queue does not reuse the IDs that
     * it had before it was cleared.
     */
    static QueueHead create(long random) {
        QueueHead head = new QueueHead();
        head.firstNewId = (random >>> 3) * 2;
        head.nextId = head.firstNewId;
        head.nextDelayedId = head.firstNewId + 1;
        return head;
    }

    static QueueHead decode(Bytes value) {
        return ByteReader.decode("the head of a queue", UnsafeBytes.array(value), in -> {
            QueueHead head = new QueueHead();
            head.firstNewId = in.expectVersion(FORMAT).getLong();
            head.nextId = in.getLong();
            head.nextDelayedId = in.getLong();
            head.lastLargeId = in.getLong();
            head.overtakings = in.getVarint(Integer.MAX_VALUE);
            head.nothingDueBeforeMillis = in.getVarint();
            return head;
        });
    }

    Bytes encode() {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> out.putByte(FORMAT)
                .putLong(firstNewId)
                .putLong(nextId)
                .putLong(nextDelayedId)
                .putLong(lastLargeId)
                .putVarint(overtakings)
                .putVarint(nothingDueBeforeMillis)));
    }

    boolean hasNewMessages() {
        return firstNewId < nextId;
    }
}
