package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.ThirdVersion;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Action;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Demand;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.client.txn.TransactionalQueue;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link DistributedQueue}: validates the arguments, and passes the operations to {@link NodeQueues}. */
final class StoreQueue<T> implements TransactionalQueue<T> {
    /** Longer times are shortened to this value, so that adding them to a clock cannot overflow. */
    static final Duration FOREVER = Duration.ofDays(100 * 365);

    private static final Logger LOG = LoggerFactory.getLogger(StoreQueue.class);
    private static final int MAX_CONCURRENCY = 10_000;
    private static final int MAX_RETRY_DOUBLINGS = 6;

    final NodeQueues node;
    final QueueKeys keys;
    final Codec<T> codec;
    private final Store store;
    private final Settings settings;

    /** The settings of one view of a queue. They are not stored in the cluster. */
    private record Settings(long visibilityMillis, int maxDeliveries, long retryMillis, long maxHandlingMillis) {}

    StoreQueue(NodeQueues node, QueueKeys keys, Codec<T> codec) {
        this(node, keys, codec, new Settings(30_000, 10, 1_000, 3_600_000));
    }

    private StoreQueue(NodeQueues node, QueueKeys keys, Codec<T> codec, Settings settings) {
        this.node = node;
        this.store = node.store;
        this.keys = keys;
        this.codec = codec;
        this.settings = settings;
    }

    private StoreQueue<T> with(Settings changed) {
        return new StoreQueue<>(node, keys, codec, changed);
    }

    Demand demand(int maxMessages) {
        return new Demand(
                Math.min(maxMessages, StoredQueue.MAX_DELIVERIES_PER_CALL),
                settings.visibilityMillis,
                settings.maxDeliveries);
    }

    long maxHandlingMillis() {
        return settings.maxHandlingMillis;
    }

    private static long nanos(Duration time) {
        return time.isNegative() ? 0 : (time.compareTo(FOREVER) > 0 ? FOREVER : time).toNanos();
    }

    /** Rounds a delay up to whole milliseconds. A negative delay counts as zero. */
    static long delayMillis(Duration delay) {
        return (nanos(delay) + 999_999) / 1_000_000;
    }

    static long visibilityMillis(Duration timeout) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0) {
            throw ApiMapping.invalid("visibility timeout = " + timeout + ": must be at least one millisecond");
        }
        return delayMillis(timeout);
    }

    /** Returns the delay after a delivery that has failed. */
    long retryMillis(Receipt failed) {
        return settings.retryMillis << Math.min(failed.deliveries() - 1, MAX_RETRY_DOUBLINGS);
    }

    @Override
    public String name() {
        return keys.name;
    }

    @Override
    public Bytes storeKey() {
        return keys.head;
    }

    @Override
    public DistributedQueue<T> withVisibilityTimeout(Duration timeout) {
        return with(new Settings(
                visibilityMillis(timeout), settings.maxDeliveries, settings.retryMillis, settings.maxHandlingMillis));
    }

    @Override
    public DistributedQueue<T> withMaxDeliveries(int deliveries) {
        if (deliveries < 1) {
            throw ApiMapping.invalid("maxDeliveries = " + deliveries + ": must be positive");
        }
        return with(
                new Settings(settings.visibilityMillis, deliveries, settings.retryMillis, settings.maxHandlingMillis));
    }

    @Override
    public DistributedQueue<T> withRetryDelay(Duration delay) {
        if (delay.isNegative()) {
            throw ApiMapping.invalid("retry delay = " + delay + ": must not be negative");
        }
        return with(new Settings(
                settings.visibilityMillis, settings.maxDeliveries, delayMillis(delay), settings.maxHandlingMillis));
    }

    @Override
    public DistributedQueue<T> withMaxHandlingTime(Duration time) {
        if (time.isNegative()) {
            throw ApiMapping.invalid("maximum handling time = " + time + ": must not be negative");
        }
        return with(new Settings(
                settings.visibilityMillis, settings.maxDeliveries, settings.retryMillis, delayMillis(time)));
    }

    private Enqueue encode(T message, Duration delay) {
        Bytes bytes = codec.encode(Objects.requireNonNull(message, "message"));
        if (bytes.length() > MAX_MESSAGE_BYTES) {
            throw ApiMapping.invalid("queue " + name() + ": The message has " + bytes.length()
                    + " bytes, but the limit is " + MAX_MESSAGE_BYTES
                    + " bytes. Store the data elsewhere, and enqueue a reference to the data.");
        }
        return new Enqueue(bytes, delayMillis(delay));
    }

    @Override
    public long enqueue(T message, Duration delay) {
        return store.await(true, here -> node.enqueue(keys, encode(message, delay), true));
    }

    @Override
    public CompletableFuture<Long> enqueueAsync(T message, Duration delay) {
        return node.async(() -> node.enqueue(keys, encode(message, delay), false));
    }

    @Override
    public long enqueueIn(Transaction transaction, T message, Duration delay) {
        if (!store.isActive(ClusterVersion.THIRD)) {
            store.await(false, ThirdVersion::await);
        }
        StoredQueue stored = new StoredQueue(store, transaction, keys);
        long id = stored.enqueue(encode(message, delay));
        stored.flush();
        return id;
    }

    /** Prepares a receive, which the caller must start. */
    <R> Receive<T, R> newReceive(
            int maxMessages, Duration timeout, Executor executor, Function<List<QueueMessage<T>>, R> toResult) {
        if (maxMessages < 1) {
            throw ApiMapping.invalid("maxMessages = " + maxMessages + ": must be positive");
        }
        return new Receive<>(this, demand(maxMessages), store.nanoTime() + nanos(timeout), executor, toResult);
    }

    @Override
    public List<QueueMessage<T>> receive(int maxMessages, Duration timeout) {
        Receive<T, List<QueueMessage<T>>> receive = newReceive(maxMessages, timeout, node.decoding, all -> all);
        try {
            return store.await(false, here -> receive.start());
        } catch (UnavailableException e) {
            // If an interrupt came too late to cancel the receive, the caller must get the messages.
            if (receive.result.isDone() && !receive.result.isCompletedExceptionally()) {
                return receive.result.join();
            }
            throw e;
        }
    }

    @Override
    public CompletableFuture<Optional<QueueMessage<T>>> receiveAsync(Duration timeout) {
        return Futures.guarded(
                () -> newReceive(1, timeout, node.callbacks, all -> all.stream().findFirst())
                        .start());
    }

    @Override
    public CompletableFuture<List<QueueMessage<T>>> receiveAsync(int maxMessages, Duration timeout) {
        return Futures.guarded(() ->
                newReceive(maxMessages, timeout, node.callbacks, all -> all).start());
    }

    @Override
    public Listener listen(int concurrency, Consumer<QueueMessage<T>> handler) {
        if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
            throw ApiMapping.invalid("concurrency = " + concurrency + ": must be within 1-" + MAX_CONCURRENCY);
        }
        return QueueListener.start(this, concurrency, Objects.requireNonNull(handler, "handler"));
    }

    @Override
    public Counts counts() {
        return store.await(false, here -> QueueReads.count(here, keys));
    }

    private Iterator<Map.Entry<Bytes, MessageTimer>> currentDeadLetters() {
        long nowMillis = store.await(false, here -> QueueReads.leaderMillis(here, keys));
        return QueueReads.deadLetters(store, keys, nowMillis).iterator();
    }

    @Override
    public List<QueueMessage<T>> deadLetters(int limit) {
        if (limit < 0) {
            throw ApiMapping.invalid("limit = " + limit + ": must not be negative");
        }
        List<QueueMessage<T>> found = new ArrayList<>();
        Iterator<Map.Entry<Bytes, MessageTimer>> timers = currentDeadLetters();
        while (found.size() < limit && timers.hasNext()) {
            List<Receipt> page = new ArrayList<>();
            long bytes = 0;
            while (bytes < StoredQueue.MAX_BYTES_PER_CALL && found.size() + page.size() < limit && timers.hasNext()) {
                MessageTimer timer = timers.next().getValue();
                bytes += timer.sizeBound();
                page.add(timer.receipt());
            }
            List<Long> ids = page.stream().map(Receipt::id).toList();
            Map<Long, Bytes> messages =
                    store.await(false, here -> MessageReader.read(here, keys, ids, ReadConsistency.linearizable()));
            for (Receipt receipt : page) {
                Bytes message = messages.get(receipt.id());
                if (message != null) {
                    found.add(new StoreMessage<>(this, new Delivery(receipt, message)));
                }
            }
        }
        return List.copyOf(found);
    }

    @Override
    public long requeueDeadLetters() {
        return settleDeadLetters(Action.REQUEUE);
    }

    @Override
    public long purgeDeadLetters() {
        return settleDeadLetters(Action.ACKNOWLEDGE);
    }

    private long settleDeadLetters(Action action) {
        long settled = 0;
        Iterator<Map.Entry<Bytes, MessageTimer>> timers = currentDeadLetters();
        while (timers.hasNext()) {
            List<Receipt> page = new ArrayList<>();
            while (page.size() < QueueCalls.MAX_OPERATIONS && timers.hasNext()) {
                page.add(timers.next().getValue().receipt());
            }
            List<Boolean> results = store.await(
                    true,
                    here -> Futures.all(page.stream().map(receipt -> node.settle(keys, action, receipt, 0, true))));
            settled += results.stream().filter(result -> result).count();
        }
        return settled;
    }

    @Override
    public void clear() {
        keys.everything(store).delete();
        // A concurrent enqueue may have created the head again, and then needs the directory entry.
        try {
            store.blocking().transact(List.of(keys.head), transaction -> {
                if (transaction.get(keys.head).isEmpty()) {
                    transaction.delete(keys.directoryEntry());
                }
                return true;
            });
        } catch (ElastickvException e) {
            LOG.debug("{} has been cleared, but keeps its directory entry, which listings ignore", this, e);
        }
    }

    @Override
    public String toString() {
        return "queue " + name();
    }
}
