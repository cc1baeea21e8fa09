package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.DistributedQueue;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.Wrapper;
import java.util.Objects;

/** The operations that a transaction needs from a work queue. */
public interface TransactionalQueue<T> extends DistributedQueue<T> {

    /** The operations that a transaction needs from a received message. */
    interface Message<T> extends QueueMessage<T> {

        /** Returns the message as this interface, or throws if the message did not come from a node's queue. */
        static Message<?> of(QueueMessage<?> message) {
            if (Wrapper.unwrap(Objects.requireNonNull(message, "message")) instanceof Message<?> own) {
                return own;
            }
            throw new IllegalArgumentException(
                    "the message was not created by an Elastickv node; pass a message received from a queue");
        }

        /** Implements {@link Transaction#acknowledge}. */
        boolean acknowledgeIn(Transaction transaction);
    }

    /** Returns the queue as this interface, or throws if a node did not create the queue. */
    static <T> TransactionalQueue<T> of(DistributedQueue<T> queue) {
        if (Wrapper.unwrap(queue) instanceof TransactionalQueue<T> own) {
            return own;
        }
        throw new IllegalArgumentException(
                "queue " + queue.name() + " was not created by an Elastickv node; pass a queue obtained from the node");
    }

    /** Implements {@link Transaction#enqueue(DistributedQueue, Object, EnqueueOptions)}. */
    Enqueued enqueueIn(Transaction transaction, T message, EnqueueOptions options);

    /** Implements {@link Transaction#cancel}. */
    boolean cancelIn(Transaction transaction, long id);
}
