package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The argument of the queue function: the operations that one node has collected for one queue. The function applies
 * the three lists in order.
 */
public record QueueRequest(List<Enqueue> enqueues, List<Settlement> settlements, List<Demand> demands)
        implements Writable {
    private static final int LEGACY_FORMAT = 1;
    private static final int FORMAT = 2;
    private static final int TRACED_FORMAT = 3;

    /**
     * A message to add.
     *
     * @param windowMillis the time for which the message holds its deduplication key, or 0 for as long as the message
     *     is in the queue
     * @param maxSize the number of messages at which the queue refuses this message, or 0 for no limit
     * @param headers the headers of the current trace
     */
    public record Enqueue(
            Bytes message,
            long delayMillis,
            @Nullable String deduplicationKey,
            long windowMillis,
            long maxSize,
            Map<String, String> headers) {

        /** Returns the approximate number of bytes in the message and its headers. */
        public int size() {
            return message.length() + TraceHeaders.length(headers);
        }

        /** Returns the feature that this operation needs. */
        public ClusterFeature feature() {
            if (!headers.isEmpty()) {
                return ClusterFeature.TRACED_MESSAGES;
            }
            return deduplicationKey == null && maxSize == 0 ? ClusterFeature.QUEUES : ClusterFeature.EXTENDED_QUEUES;
        }
    }

    /** The things that can be done with a message. The order of the constants is part of the format. */
    public enum Action {
        ACKNOWLEDGE,
        REJECT,
        EXTEND,
        /** Undoes a delivery that never reached the application. */
        RETURN,
        /** Makes a dead letter available again. */
        REQUEUE,
        /** Deletes a message in any state. */
        CANCEL_BY_ID,
        /** Makes a message available again if the message is a dead letter. */
        REQUEUE_BY_ID;

        private static final List<Action> ALL = List.of(values());

        /** Returns whether the action ignores everything in the receipt except the message's ID. */
        boolean isById() {
            return this == CANCEL_BY_ID || this == REQUEUE_BY_ID;
        }
    }

    /**
     * An action on a message.
     *
     * @param millis the delay of a rejection or the new visibility timeout, and 0 for the other actions
     * @param reason the reason for a rejection that makes the message a dead letter, or null
     */
    public record Settlement(
            Action action,
            Receipt receipt,
            long millis,
            @Nullable String reason) {
        public Settlement(Action action, Receipt receipt, long millis) {
            this(action, receipt, millis, null);
        }

        public static Settlement byId(Action action, long id) {
            return new Settlement(action, new Receipt(id, 0, 0, false, 0), 0);
        }
    }

    /** The request of one consumer for messages. */
    public record Demand(int maxMessages, long visibilityMillis, int maxDeliveries) {}

    /** Returns the feature that this request needs. */
    public ClusterFeature feature() {
        if (enqueues.stream().anyMatch(each -> !each.headers.isEmpty())) {
            return ClusterFeature.TRACED_MESSAGES;
        }
        return enqueues.stream().allMatch(each -> each.feature() == ClusterFeature.QUEUES)
                        && settlements.stream().allMatch(each -> each.reason == null && !each.action.isById())
                ? ClusterFeature.QUEUES
                : ClusterFeature.EXTENDED_QUEUES;
    }

    public static QueueRequest read(ByteReader in) {
        int format = in.getVersion(LEGACY_FORMAT, TRACED_FORMAT);
        boolean legacy = format == LEGACY_FORMAT;
        return new QueueRequest(
                in.getList(
                        in.getCount(2),
                        () -> new Enqueue(
                                UnsafeBytes.wrap(in.getBytes(DistributedQueue.MAX_MESSAGE_BYTES)),
                                in.getVarint(),
                                legacy ? null : in.getOptionalText(),
                                legacy ? 0 : in.getVarint(),
                                legacy ? 0 : in.getVarint(),
                                format == TRACED_FORMAT ? in.getPairs() : Map.of())),
                in.getList(
                        in.getCount(Receipt.MIN_BYTES),
                        () -> new Settlement(
                                in.getOneOf(Action.ALL),
                                Receipt.read(in),
                                in.getVarint(),
                                legacy ? null : in.getOptionalText())),
                in.getList(
                        in.getCount(3),
                        () -> new Demand(
                                in.getVarint(StoredQueue.MAX_DELIVERIES_PER_CALL),
                                in.getVarint(),
                                in.getVarint(Integer.MAX_VALUE))));
    }

    @Override
    public void writeTo(ByteWriter out) {
        ClusterFeature feature = feature();
        boolean legacy = feature == ClusterFeature.QUEUES;
        boolean traced = feature == ClusterFeature.TRACED_MESSAGES;
        out.putByte(legacy ? LEGACY_FORMAT : traced ? TRACED_FORMAT : FORMAT).putVarint(enqueues.size());
        for (Enqueue each : enqueues) {
            out.putBytes(UnsafeBytes.array(each.message)).putVarint(each.delayMillis);
            if (!legacy) {
                out.putOptionalText(each.deduplicationKey)
                        .putVarint(each.windowMillis)
                        .putVarint(each.maxSize);
            }
            if (traced) {
                out.putPairs(each.headers);
            }
        }
        out.putVarint(settlements.size());
        for (Settlement each : settlements) {
            out.putByte(Action.ALL.indexOf(each.action)).put(each.receipt).putVarint(each.millis);
            if (!legacy) {
                out.putOptionalText(each.reason);
            }
        }
        out.putVarint(demands.size());
        demands.forEach(each ->
                out.putVarint(each.maxMessages).putVarint(each.visibilityMillis).putVarint(each.maxDeliveries));
    }
}
