package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.ClearLog;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueAnswer;
import io.elastickv.embedded.internal.queue.state.QueueHead;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Demand;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import io.elastickv.embedded.internal.queue.state.Receipt;
import io.elastickv.embedded.internal.queue.state.StoredQueue;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import io.elastickv.embedded.internal.transaction.Bookkeeping;
import io.elastickv.embedded.internal.transaction.TransactionalQueue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link DistributedQueue}: validates the arguments, and passes the operations to {@link NodeQueues}. */
final class StoreQueue<T> implements TransactionalQueue<T> {
    /** Longer times are shortened to this value, so that adding them to a clock cannot overflow. */
    static final Duration FOREVER = Duration.ofDays(100 * 365);

    private static final Logger LOG = LoggerFactory.getLogger(StoreQueue.class);
    private static final int MAX_CONCURRENCY = 10_000;
    private static final int MAX_RETRY_DOUBLINGS = 6;
    private static final int MAX_REASON_LENGTH = 500;
    private static final Duration PAUSE_WHEN_FULL = Duration.ofMillis(100);

    final NodeQueues node;
    final QueueKeys keys;
    final Codec<T> codec;
    private final Store store;
    private final Settings settings;

    /** The settings of one view of a queue. They are not stored in the cluster. */
    private record Settings(
            long visibilityMillis, int maxDeliveries, long retryMillis, long maxHandlingMillis, long maxSize) {

        Settings withVisibilityMillis(long other) {
            return new Settings(other, maxDeliveries, retryMillis, maxHandlingMillis, maxSize);
        }

        Settings withMaxDeliveries(int other) {
            return new Settings(visibilityMillis, other, retryMillis, maxHandlingMillis, maxSize);
        }

        Settings withRetryMillis(long other) {
            return new Settings(visibilityMillis, maxDeliveries, other, maxHandlingMillis, maxSize);
        }

        Settings withMaxHandlingMillis(long other) {
            return new Settings(visibilityMillis, maxDeliveries, retryMillis, other, maxSize);
        }

        Settings withMaxSize(long other) {
            return new Settings(visibilityMillis, maxDeliveries, retryMillis, maxHandlingMillis, other);
        }
    }

    StoreQueue(NodeQueues node, QueueKeys keys, Codec<T> codec) {
        this(node, keys, codec, new Settings(30_000, 10, 1_000, 3_600_000, 0));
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

    /** Returns a rejection, which includes the reason only if the queue will store the reason. */
    Settlement rejection(Receipt receipt, long delayMillis, @Nullable String reason) {
        boolean stored = receipt.last() && store.isActive(ClusterFeature.EXTENDED_QUEUES);
        return new Settlement(Action.REJECT, receipt, delayMillis, stored && reason != null ? shorten(reason) : null);
    }

    private static String shorten(String reason) {
        if (reason.length() <= MAX_REASON_LENGTH) {
            return reason;
        }
        return reason.substring(
                0, MAX_REASON_LENGTH - (Character.isLowSurrogate(reason.charAt(MAX_REASON_LENGTH)) ? 1 : 0));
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
        return with(settings.withVisibilityMillis(visibilityMillis(timeout)));
    }

    @Override
    public DistributedQueue<T> withMaxDeliveries(int deliveries) {
        if (deliveries < 1) {
            throw ApiMapping.invalid("maxDeliveries = " + deliveries + ": must be positive");
        }
        return with(settings.withMaxDeliveries(deliveries));
    }

    @Override
    public DistributedQueue<T> withRetryDelay(Duration delay) {
        if (delay.isNegative()) {
            throw ApiMapping.invalid("retry delay = " + delay + ": must not be negative");
        }
        return with(settings.withRetryMillis(delayMillis(delay)));
    }

    @Override
    public DistributedQueue<T> withMaxHandlingTime(Duration time) {
        if (time.isNegative()) {
            throw ApiMapping.invalid("maximum handling time = " + time + ": must not be negative");
        }
        return with(settings.withMaxHandlingMillis(delayMillis(time)));
    }

    @Override
    public DistributedQueue<T> withMaxSize(long messages) {
        if (messages < 1) {
            throw ApiMapping.invalid("maxSize = " + messages + ": must be positive");
        }
        return with(settings.withMaxSize(messages));
    }

    private Enqueue encode(T message, EnqueueOptions options) {
        Bytes bytes = codec.encode(Objects.requireNonNull(message, "message"));
        if (bytes.length() > MAX_MESSAGE_BYTES) {
            throw ApiMapping.invalid("queue " + name() + ": The message has " + bytes.length()
                    + " bytes, but the limit is " + MAX_MESSAGE_BYTES
                    + " bytes. Store the data elsewhere, and enqueue a reference to the data.");
        }
        return new Enqueue(
                bytes,
                delayMillis(options.delay()),
                options.deduplicationKey().orElse(null),
                delayMillis(options.deduplicationWindow().orElse(Duration.ZERO)),
                settings.maxSize,
                // A message must not wait for an upgrade merely because of its trace.
                store.isActive(ClusterFeature.TRACED_MESSAGES) ? TraceHeaders.current() : Map.of());
    }

    /** Converts an element of {@link QueueAnswer#ids}. */
    private Enqueued toEnqueued(long answer) {
        if (answer == QueueAnswer.QUEUE_FULL) {
            throw new OverloadedException(
                    this + " has reached its size limit of " + settings.maxSize + " messages, which includes the dead"
                            + " letters. Retry when the consumers have caught up, or raise the limit.",
                    PAUSE_WHEN_FULL);
        }
        return answer < 0 ? new Enqueued(QueueAnswer.duplicateOf(answer), true) : new Enqueued(answer, false);
    }

    /** Returns a future that completes on any thread. */
    private CompletableFuture<Enqueued> send(Enqueue enqueue, boolean blocking) {
        long deadlineNanos = store.deadlineNanos();
        // During an upgrade, an enqueue that needs the next cluster version must not hold up the other operations. On a
        // node that has only just started, all operations wait together, which keeps their order.
        ClusterFeature feature = enqueue.feature();
        CompletableFuture<Long> answer = store.isActive(feature) || !store.isActive(ClusterFeature.QUEUES)
                ? node.enqueue(keys, enqueue, deadlineNanos, blocking)
                : Prerequisites.sendAfter(
                        node.direct,
                        node.direct.whenActive(feature),
                        deadlineNanos,
                        () -> node.enqueue(keys, enqueue, deadlineNanos, blocking));
        return answer.thenApply(this::toEnqueued);
    }

    @Override
    public long enqueue(T message, Duration delay) {
        return enqueue(message, EnqueueOptions.defaults().delay(delay)).id();
    }

    @Override
    public Enqueued enqueue(T message, EnqueueOptions options) {
        return store.await(true, here -> send(encode(message, options), true));
    }

    @Override
    public CompletableFuture<Long> enqueueAsync(T message, Duration delay) {
        return node.async(() -> send(encode(message, EnqueueOptions.defaults().delay(delay)), false)
                .thenApply(Enqueued::id));
    }

    @Override
    public CompletableFuture<Enqueued> enqueueAsync(T message, EnqueueOptions options) {
        return node.async(() -> send(encode(message, options), false));
    }

    @Override
    public Enqueued enqueueIn(Transaction transaction, T message, EnqueueOptions options) {
        Enqueue enqueue = encode(message, options);
        if (!store.isActive(enqueue.feature())) {
            store.await(false, here -> here.whenActive(enqueue.feature()));
        }
        StoredQueue stored = new StoredQueue(store, transaction, keys);
        long answer = stored.enqueue(enqueue);
        stored.flush();
        return toEnqueued(answer);
    }

    /** Returns a future that completes on any thread. */
    private CompletableFuture<Boolean> settleById(Action action, long id, boolean blocking) {
        long deadlineNanos = store.deadlineNanos();
        return Prerequisites.sendAfter(
                node.direct,
                Prerequisites.ofLookup(node, keys, id, deadlineNanos),
                deadlineNanos,
                () -> node.settle(keys, Settlement.byId(action, id), deadlineNanos, blocking));
    }

    @Override
    public boolean cancel(long id) {
        return store.await(true, here -> settleById(Action.CANCEL_BY_ID, id, true));
    }

    @Override
    public CompletableFuture<Boolean> cancelAsync(long id) {
        return node.async(() -> settleById(Action.CANCEL_BY_ID, id, false));
    }

    @Override
    public boolean cancelIn(Transaction transaction, long id) {
        if (QueueHead.isLegacy(id) || !store.isActive(ClusterFeature.EXTENDED_QUEUES)) {
            store.await(false, here -> Prerequisites.ofLookup(node, keys, id, Bookkeeping.deadlineNanos(transaction)));
        }
        StoredQueue stored = new StoredQueue(store, transaction, keys);
        boolean cancelled = stored.settle(Settlement.byId(Action.CANCEL_BY_ID, id));
        stored.flush();
        return cancelled;
    }

    @Override
    public boolean requeueDeadLetter(long id) {
        return store.await(true, here -> settleById(Action.REQUEUE_BY_ID, id, true));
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

    @Override
    public List<QueueMessage<T>> deadLetters(int limit) {
        if (limit < 0) {
            throw ApiMapping.invalid("limit = " + limit + ": must not be negative");
        }
        return DeadLetterPages.list(this, limit);
    }

    @Override
    public long requeueDeadLetters() {
        return DeadLetterPages.settleAll(this, Action.REQUEUE);
    }

    @Override
    public long purgeDeadLetters() {
        return DeadLetterPages.settleAll(this, Action.ACKNOWLEDGE);
    }

    @Override
    public void clear() {
        new ClearLog().report("the queue \"" + name() + "\"");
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
