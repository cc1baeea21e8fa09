package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import io.elastickv.embedded.internal.queue.state.Receipt;
import io.elastickv.embedded.internal.queue.state.StoredMessage;
import io.elastickv.embedded.internal.queue.state.StoredQueue;
import io.elastickv.embedded.internal.transaction.TransactionalQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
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
    private final StoredMessage stored;
    private final @Nullable String deadLetterReason;
    private volatile @Nullable T value;

    StoreMessage(StoreQueue<T> queue, QueueDelivery delivery, Holder holder, @Nullable String deadLetterReason) {
        this.queue = queue;
        this.holder = holder;
        this.receipt = delivery.receipt();
        this.stored = StoredMessage.decode(receipt.id(), delivery.message());
        this.deadLetterReason = deadLetterReason;
    }

    @Override
    public long id() {
        return receipt.id();
    }

    @Override
    public T value() {
        T decoded = value;
        if (decoded == null) {
            decoded = Decoding.decode(queue.codec, bytes(), this::toString);
            value = decoded;
        }
        return decoded;
    }

    @Override
    public Bytes bytes() {
        return stored.contents();
    }

    Map<String, String> headers() {
        return stored.headers();
    }

    @Override
    public Optional<Instant> enqueuedAt() {
        return stored.enqueuedAt();
    }

    @Override
    public Optional<String> deadLetterReason() {
        return Optional.ofNullable(deadLetterReason);
    }

    @Override
    public int deliveries() {
        return receipt.deliveries();
    }

    /** Returns a future that completes on any thread. */
    CompletableFuture<Boolean> settle(Action action, long millis) {
        return send(new Settlement(action, receipt, millis), false);
    }

    private CompletableFuture<Boolean> send(Settlement settlement, boolean blocking) {
        return holder.send(
                settlement.action(),
                settlement.millis(),
                () -> queue.node.settle(queue.keys, settlement, queue.node.store.deadlineNanos(), blocking));
    }

    /** Rejects the message with the queue's retry delay. The future completes on any thread. */
    CompletableFuture<Boolean> retryLater(String reason) {
        return send(queue.rejection(receipt, queue.retryMillis(receipt), reason), false);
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
        return await(new Settlement(action, receipt, millis));
    }

    private boolean await(Settlement settlement) {
        return queue.node.store.await(true, here -> send(settlement, true));
    }

    /** Tells the holder that the application wants a rejection, and returns that rejection. */
    private Settlement askForRejection(Duration delay, @Nullable String reason) {
        // The wish counts even if the delay turns out to be invalid.
        holder.rejectionAsked(() -> retryLater("the handler called reject with an invalid argument"));
        Settlement rejection = queue.rejection(receipt, StoreQueue.delayMillis(delay), reason);
        holder.rejectionAsked(() -> send(rejection, false));
        return rejection;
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
        return await(askForRejection(delay, null));
    }

    @Override
    public boolean reject(Duration delay, String reason) {
        return await(askForRejection(delay, reason));
    }

    @Override
    public CompletableFuture<Boolean> rejectAsync(Duration delay) {
        return queue.node.async(() -> send(askForRejection(delay, null), false));
    }

    @Override
    public CompletableFuture<Boolean> rejectAsync(Duration delay, String reason) {
        return queue.node.async(() -> send(askForRejection(delay, reason), false));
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
