package io.elastickv.embedded.internal.queue.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of the function that runs a queue's operations at the leader. The cluster stores a function's result in
 * order to answer a retry of the call, and limits the size of stored results. This result always fits that limit,
 * because it identifies the delivered messages but does not include their contents.
 *
 * @param ids for each enqueue, the ID of the new message, {@link #QUEUE_FULL} or the result of {@link #duplicateOf}
 * @param settled for each settlement, whether it has changed the message
 * @param deliveries the receipts for the first demands. The remaining demands got no message.
 * @param empty says when to try again if a demand got nothing because no message was available, and is null otherwise
 */
public record QueueAnswer(
        List<Long> ids,
        List<Boolean> settled,
        List<List<Receipt>> deliveries,
        @Nullable Empty empty) implements Writable {

    /** Takes the place of an ID if the queue has reached the size limit. IDs are never negative. */
    public static final long QUEUE_FULL = -1;

    private static final int FORMAT = 1;

    /**
     * The events after which an empty queue may have a message again.
     *
     * @param headVersion the version of the queue's head, or 0 if the head is absent or its version is not known yet
     * @param dueInMillis the time until the next timer is due, or 0 if there is no timer
     */
    public record Empty(long headVersion, long dueInMillis) {}

    /**
     * Returns the negative number that reports a duplicate of the message with the given ID. Applying this method to
     * that number returns the ID.
     */
    public static long duplicateOf(long id) {
        return ~id;
    }

    public static QueueAnswer read(ByteReader in) {
        in.expectVersion(FORMAT);
        return new QueueAnswer(
                in.getList(in.getCount(Long.BYTES), in::getLong),
                in.getList(in.getCount(1), in::getBoolean),
                in.getList(in.getCount(1), () -> in.getList(in.getCount(Receipt.MIN_BYTES), () -> Receipt.read(in))),
                in.getBoolean() ? new Empty(in.getLong(), in.getVarint()) : null);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(FORMAT).putVarint(ids.size()).putEach(ids, out::putLong);
        out.putVarint(settled.size()).putEach(settled, out::putBoolean);
        out.putVarint(deliveries.size());
        deliveries.forEach(receipts -> out.putVarint(receipts.size()).putEach(receipts, out::put));
        out.putBoolean(empty != null);
        if (empty != null) {
            out.putLong(empty.headVersion).putVarint(empty.dueInMillis);
        }
    }
}
