package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.KeyRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.MessageTimer;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The queries on a queue. They write nothing to the log. */
final class QueueReads {

    private QueueReads() {}

    /** Returns the time of the leader of the queue's shard. */
    static CompletableFuture<Long> leaderMillis(Store store, QueueKeys keys) {
        long deadlineNanos = store.deadlineNanos();
        TransactionQuery.Read query =
                TransactionQuery.Read.ofMetadata(keys.slot, List.of(UnsafeBytes.array(keys.head)));
        return store.whenActive(ClusterFeature.QUEUES)
                .thenCompose(active -> store.until(deadlineNanos).read(query, TransactionAnswer.Found.class))
                .thenApply(TransactionAnswer.Found::nowMillis);
    }

    static CompletableFuture<DistributedQueue.Counts> count(Store store, QueueKeys keys) {
        long deadlineNanos = store.deadlineNanos();
        return leaderMillis(store, keys).thenCompose(nowMillis -> {
            Store rest = store.until(deadlineNanos);
            Bytes end = QueueKeys.endOfDue(nowMillis);
            Stream<KeyRange<Bytes, ?>> ranges = Stream.of(
                    keys.messages(rest),
                    keys.timers(rest, Index.SCHEDULED).from(end),
                    keys.timers(rest, Index.RECEIVED).from(end),
                    keys.timers(rest, Index.LAST_DELIVERY).from(end),
                    deadLetters(rest, keys, nowMillis));
            return Futures.all(ranges.map(range -> range.async().count())).thenApply(counts -> {
                long delayed = counts.get(1);
                long inFlight = counts.get(2) + counts.get(3);
                long dead = counts.get(4);
                long ready = Math.max(0, counts.get(0) - delayed - inFlight - dead);
                return new DistributedQueue.Counts(ready, delayed, inFlight, dead);
            });
        });
    }

    /** Returns the timers of the messages that are dead letters at the given time. */
    static KeyRange<Bytes, MessageTimer> deadLetters(Store store, QueueKeys keys, long nowMillis) {
        return keys.timers(store, Index.LAST_DELIVERY).before(QueueKeys.endOfDue(nowMillis));
    }
}
