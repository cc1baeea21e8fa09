package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.util.List;

/**
 * The argument of the queue function: the operations that one node has collected for one queue. The function applies
 * the three lists in order.
 */
record QueueRequest(List<Enqueue> enqueues, List<Settlement> settlements, List<Demand> demands) implements Writable {
    private static final int FORMAT = 1;

    /** A message to add. */
    record Enqueue(Bytes message, long delayMillis) {}

    /** The things that can be done with a received message. The order of the constants is part of the format. */
    enum Action {
        ACKNOWLEDGE,
        REJECT,
        EXTEND,
        /** Undoes a delivery that never reached the application. */
        RETURN,
        /** Makes a dead letter available again. */
        REQUEUE;

        private static final List<Action> ALL = List.of(values());
    }

    /**
     * An action on a received message.
     *
     * @param millis the delay of a rejection or the new visibility timeout, and 0 for the other actions
     */
    record Settlement(Action action, Receipt receipt, long millis) {}

    /** The request of one consumer for messages. */
    record Demand(int maxMessages, long visibilityMillis, int maxDeliveries) {}

    static QueueRequest read(ByteReader in) {
        in.expectVersion(FORMAT);
        return new QueueRequest(
                in.getList(
                        in.getCount(2),
                        () -> new Enqueue(
                                UnsafeBytes.wrap(in.getBytes(DistributedQueue.MAX_MESSAGE_BYTES)), in.getVarint())),
                in.getList(
                        in.getCount(Receipt.MIN_BYTES),
                        () -> new Settlement(in.getOneOf(Action.ALL), Receipt.read(in), in.getVarint())),
                in.getList(
                        in.getCount(3),
                        () -> new Demand(
                                in.getVarint(StoredQueue.MAX_DELIVERIES_PER_CALL),
                                in.getVarint(),
                                in.getVarint(Integer.MAX_VALUE))));
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(FORMAT).putVarint(enqueues.size());
        enqueues.forEach(each -> out.putBytes(UnsafeBytes.array(each.message)).putVarint(each.delayMillis));
        out.putVarint(settlements.size());
        settlements.forEach(each ->
                out.putByte(Action.ALL.indexOf(each.action)).put(each.receipt).putVarint(each.millis));
        out.putVarint(demands.size());
        demands.forEach(each ->
                out.putVarint(each.maxMessages).putVarint(each.visibilityMillis).putVarint(each.maxDeliveries));
    }
}
