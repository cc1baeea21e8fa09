package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Action;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Settlement;
import io.elastickv.embedded.internal.client.txn.TransactionalQueue;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link QueueMessage}. Thread-safe. */
final class StoreMessage<T> implements TransactionalQueue.Message<T> {
    private static final Logger LOG = LoggerFactory.getLogger(StoreMessage.class);

    /** Follows the requests for a message. A listener needs to know what its handler has done with the message. */
    interface Holder {
        Holder NONE = new Holder() {};

        /** Sends a request for the message. */
        default CompletableFuture<Boolean> send(
                Action action, long millis, Supplier<CompletableFuture<Boolean>> request) {
            return request.get();
        }

        /**
         * Records that the application wants the message to be rejected.
         *
         * @param attempt sends the rejection once more
         */
        default void rejectionAsked(Supplier<CompletableFuture<Boolean>> attempt) {}

        default void acknowledgedInTransaction() {}
    }

    private final StoreQueue<T> queue;
    private final Holder holder;
    private final Receipt receipt;
    private final Bytes bytes;
    private volatile @Nullable T value;

    StoreMessage(StoreQueue<T> queue, Delivery delivery) {
        this(queue, delivery, Holder.NONE);
    }

    StoreMessage(StoreQueue<T> queue, Delivery delivery, Holder holder) {
        this.queue = queue;
        this.holder = holder;
        this.receipt = delivery.receipt();
        this.bytes = delivery.message();
    }

    @Override
    public long id() {
        return receipt.id();
    }

    @Override
    public T value() {
        T decoded = value;
        if (decoded == null) {
            decoded = Decoding.decode(queue.codec, bytes, this::toString);
            value = decoded;
        }
        return decoded;
    }

    @Override
    public Bytes bytes() {
        return bytes;
    }

    @Override
    public int deliveries() {
        return receipt.deliveries();
    }

    /** Returns a future that completes on any thread. */
    CompletableFuture<Boolean> settle(Action action, long millis) {
        return send(action, millis, false);
    }

    private CompletableFuture<Boolean> send(Action action, long millis, boolean blocking) {
        return holder.send(action, millis, () -> queue.node.settle(queue.keys, action, receipt, millis, blocking));
    }

    /** Rejects the message with the queue's retry delay. The future completes on any thread. */
    CompletableFuture<Boolean> retryLater(String reason) {
        return settle(Action.REJECT, queue.retryMillis(receipt));
    }

    /** Rejects a message that cannot be decoded, and repeats the request until the queue answers. */
    void rejectUnreadable(CodecException failure) {
        String reason = String.valueOf(failure.getMessage());
        Futures.ignore(
                queue.node.settlements.repeat(queue.keys, () -> retryLater(reason)),
                "rejecting a message that cannot be decoded");
        LOG.warn(
                "{}. Delivery {} of the message is rejected. At the delivery limit, the message becomes a dead letter.",
                reason,
                deliveries());
    }

    /** Returns a message that has not reached the application to the queue, without using up a delivery. */
    void giveBack() {
        queue.node.settleInBackground(queue.keys, Action.RETURN, receipt);
    }

    private boolean await(Action action, long millis) {
        return queue.node.store.await(true, here -> send(action, millis, true));
    }

    /** Tells the holder that the application wants a rejection, and returns the delay in milliseconds. */
    private long askForRejection(Duration delay) {
        // The wish counts even if the delay turns out to be invalid.
        holder.rejectionAsked(() -> retryLater("the handler called reject with an invalid argument"));
        long millis = StoreQueue.delayMillis(delay);
        holder.rejectionAsked(() -> settle(Action.REJECT, millis));
        return millis;
    }

    @Override
    public boolean acknowledge() {
        return await(Action.ACKNOWLEDGE, 0);
    }

    @Override
    public CompletableFuture<Boolean> acknowledgeAsync() {
        return queue.node.async(() -> settle(Action.ACKNOWLEDGE, 0));
    }

    @Override
    public boolean acknowledgeIn(Transaction transaction) {
        holder.acknowledgedInTransaction();
        return new StoredQueue(queue.node.store, transaction, queue.keys)
                .settle(new Settlement(Action.ACKNOWLEDGE, receipt, 0));
    }

    @Override
    public boolean reject(Duration delay) {
        return await(Action.REJECT, askForRejection(delay));
    }

    @Override
    public CompletableFuture<Boolean> rejectAsync(Duration delay) {
        return queue.node.async(() -> settle(Action.REJECT, askForRejection(delay)));
    }

    @Override
    public boolean extend(Duration timeout) {
        return await(Action.EXTEND, StoreQueue.visibilityMillis(timeout));
    }

    @Override
    public CompletableFuture<Boolean> extendAsync(Duration timeout) {
        return queue.node.async(() -> settle(Action.EXTEND, StoreQueue.visibilityMillis(timeout)));
    }

    @Override
    public String toString() {
        return "message " + id() + " of " + queue;
    }
}
