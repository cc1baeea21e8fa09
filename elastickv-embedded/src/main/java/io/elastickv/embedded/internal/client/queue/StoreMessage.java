package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Action;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Settlement;
import io.elastickv.embedded.internal.client.txn.TransactionalQueue;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements {@link QueueMessage}. Thread-safe. */
final class StoreMessage<T> implements TransactionalQueue.Message<T> {
    private final StoreQueue<T> queue;
    private final Receipt receipt;
    private final Bytes bytes;
    private volatile @Nullable T value;

    StoreMessage(StoreQueue<T> queue, Delivery delivery) {
        this.queue = queue;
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
            decoded = decode();
            value = decoded;
        }
        return decoded;
    }

    private T decode() {
        try {
            return Objects.requireNonNull(queue.codec.decode(bytes));
        } catch (Exception | LinkageError | StackOverflowError e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new CodecException(this + " cannot be read as " + queue.codec.typeName() + " (" + bytes.length()
                    + " bytes, " + cause.getClass().getSimpleName() + ")");
        }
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
        return queue.node.settle(queue.keys, action, receipt, millis, false);
    }

    /** Rejects the message with the queue's retry delay. The future completes on any thread. */
    CompletableFuture<Boolean> retryLater() {
        return settle(Action.REJECT, queue.retryMillis(receipt));
    }

    private boolean await(Action action, long millis) {
        return queue.node.store.await(true, here -> queue.node.settle(queue.keys, action, receipt, millis, true));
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
        return new StoredQueue(queue.node.store, transaction, queue.keys)
                .settle(new Settlement(Action.ACKNOWLEDGE, receipt, 0));
    }

    @Override
    public boolean reject(Duration delay) {
        return await(Action.REJECT, StoreQueue.delayMillis(delay));
    }

    @Override
    public CompletableFuture<Boolean> rejectAsync(Duration delay) {
        return queue.node.async(() -> settle(Action.REJECT, StoreQueue.delayMillis(delay)));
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
