package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.MessageTimer;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.Receipt;
import io.elastickv.embedded.internal.queue.state.StoredQueue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/** The blocking operations that page through the dead letters of a queue. */
final class DeadLetterPages {

    private DeadLetterPages() {}

    private static Iterator<Map.Entry<Bytes, MessageTimer>> current(Store store, QueueKeys keys) {
        long nowMillis = store.await(false, here -> QueueReads.leaderMillis(here, keys));
        return QueueReads.deadLetters(store, keys, nowMillis).iterator();
    }

    static <T> List<QueueMessage<T>> list(StoreQueue<T> queue, int limit) {
        Store store = queue.node.store;
        List<QueueMessage<T>> found = new ArrayList<>();
        Iterator<Map.Entry<Bytes, MessageTimer>> timers = current(store, queue.keys);
        while (found.size() < limit && timers.hasNext()) {
            List<MessageTimer> page = new ArrayList<>();
            long bytes = 0;
            while (bytes < StoredQueue.MAX_BYTES_PER_CALL && found.size() + page.size() < limit && timers.hasNext()) {
                MessageTimer timer = timers.next().getValue();
                bytes += timer.sizeBound();
                page.add(timer);
            }
            List<Long> ids = page.stream().map(MessageTimer::id).toList();
            Map<Long, Bytes> messages = store.await(
                    false, here -> MessageReader.read(here, queue.keys, ids, ReadConsistency.linearizable()));
            for (MessageTimer timer : page) {
                Bytes message = messages.get(timer.id());
                if (message != null) {
                    found.add(new StoreMessage<>(
                            queue,
                            new QueueDelivery(timer.receipt(), message),
                            StoreMessage.Holder.NONE,
                            timer.reason()));
                }
            }
        }
        return List.copyOf(found);
    }

    /** Applies an action to the current dead letters, and returns the number of messages that the action changed. */
    static long settleAll(StoreQueue<?> queue, Action action) {
        NodeQueues node = queue.node;
        long settled = 0;
        Iterator<Map.Entry<Bytes, MessageTimer>> timers = current(node.store, queue.keys);
        while (timers.hasNext()) {
            List<Receipt> page = new ArrayList<>();
            while (page.size() < QueueCalls.MAX_OPERATIONS && timers.hasNext()) {
                page.add(timers.next().getValue().receipt());
            }
            List<Boolean> results = node.store.await(
                    true,
                    here -> Futures.all(
                            page.stream().map(receipt -> node.settle(queue.keys, action, receipt, 0, true))));
            settled += results.stream().filter(result -> result).count();
        }
        return settled;
    }
}
