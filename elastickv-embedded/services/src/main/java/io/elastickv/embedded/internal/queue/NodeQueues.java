package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Codec;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.function.NodeFunctions;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.hidden.StoreInternals;
import io.elastickv.embedded.internal.queue.state.QueueAnswer;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueRequest;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import io.elastickv.embedded.internal.queue.state.Receipt;
import io.elastickv.embedded.internal.queue.state.StoredQueue;
import io.elastickv.embedded.internal.routing.SlowCalls;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The work queues of one node. Thread-safe. */
public final class NodeQueues {
    private static final String FUNCTION = "ekv:queue";

    /** The estimated heap memory of a waiting enqueue, in addition to the message. */
    private static final int ENQUEUE_OVERHEAD_BYTES = 256;

    /** How long a closing node waits for the running handlers, and then for the answers to its last requests. */
    private static final long CLOSE_STEP_NANOS = 2_000_000_000L;

    /** A listener or a receive operation, which must give up its messages when the node closes. */
    interface Receiver {
        /**
         * Stops receiving, and starts to return the messages that have not reached the application. The future
         * completes when the running handlers have ended, except for a handler that has called this method.
         */
        CompletableFuture<?> stop();
    }

    /** Completes futures on the application's callback executor. */
    final Store store;

    /** Completes futures on any thread. */
    final Store direct;

    final NodeInternals internals;
    final Executor callbacks;
    final Executor decoding;
    final Executor handlers;
    final Settlements settlements;
    final LegacyTimers legacyTimers;

    private final NodeFunctions functions;
    private final Map<String, QueueCalls> callsByName = new ConcurrentHashMap<>();
    private final HeapAccount pendingBytes = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.pendingBytes());

    @GuardedBy("this")
    private final Set<Receiver> receivers = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean closing;

    /**
     * Creates the queues of a node, and registers the function that changes queues.
     *
     * @param decoding decodes messages for blocked callers, and must not be the application's executor
     * @param handlers runs the handlers of listeners, which may block
     */
    public NodeQueues(Store store, NodeFunctions functions, Executor decoding, Executor handlers) {
        this.store = store;
        this.direct = store.direct().patient();
        this.functions = functions;
        this.internals = new StoreInternals(direct, functions);
        this.callbacks = store::callback;
        this.decoding = decoding;
        this.handlers = handlers;
        this.settlements = new Settlements(direct);
        this.legacyTimers = new LegacyTimers(direct);
        functions.registerTransaction(FUNCTION, (transaction, keys, argument) -> {
            QueueRequest request =
                    ByteReader.decode("a queue request", UnsafeBytes.array(argument), QueueRequest::read);
            QueueAnswer answer =
                    new StoredQueue(store, transaction, QueueKeys.of(keys.get(0)), request.feature()).apply(request);
            return UnsafeBytes.wrap(ByteWriter.encode(answer));
        });
    }

    /** Implements {@link io.elastickv.api.ElastickvNode#queue}. */
    public <T> DistributedQueue<T> queue(String name, Codec<T> codec) {
        return new StoreQueue<>(this, new QueueKeys(name), Objects.requireNonNull(codec, "codec"));
    }

    /** Counts the messages of a queue without writing to the log. */
    public static CompletableFuture<DistributedQueue.Counts> count(Store store, String name) {
        return QueueReads.count(store, new QueueKeys(name));
    }

    static UnavailableException closed() {
        return new UnavailableException("the node is closed or has stopped serving");
    }

    /** @param blocking whether a thread waits for the result, in which case a busy node does not refuse the message */
    CompletableFuture<Long> enqueue(QueueKeys keys, Enqueue enqueue, long deadlineNanos, boolean blocking) {
        if (!blocking && pendingBytes.isExceeded()) {
            return CompletableFuture.failedFuture(new OverloadedException(
                    "too many messages are waiting to be enqueued on this node; wait for earlier futures, then retry",
                    Duration.ofMillis(10)));
        }
        long bytes = (long) ENQUEUE_OVERHEAD_BYTES + enqueue.size();
        pendingBytes.add(bytes);
        PendingOperation<Enqueue, Long> pending =
                new PendingOperation<>(enqueue, deadlineNanos, blocking, new CompletableFuture<>());
        add(keys, calls -> calls.addEnqueue(pending));
        CompletableFuture<Long> released = pending.result().whenComplete((id, failure) -> pendingBytes.add(-bytes));
        // An interrupted caller cancels the returned future, which must not prevent the release of the bytes.
        return store.slowCalls().begin("an enqueue", SlowCalls.ANY_SLOT).endWith(released);
    }

    /** @param blocking whether a thread waits for the result */
    CompletableFuture<Boolean> settle(QueueKeys keys, Action action, Receipt receipt, long millis, boolean blocking) {
        return settle(keys, new Settlement(action, receipt, millis), store.deadlineNanos(), blocking);
    }

    CompletableFuture<Boolean> settle(QueueKeys keys, Settlement settlement, long deadlineNanos, boolean blocking) {
        PendingOperation<Settlement, Boolean> pending =
                new PendingOperation<>(settlement, deadlineNanos, blocking, new CompletableFuture<>());
        add(keys, calls -> calls.addSettlement(pending));
        return pending.result();
    }

    /** Settles a message that no consumer has accepted, and repeats the request until the queue answers. */
    void settleInBackground(QueueKeys keys, Action action, Receipt receipt) {
        Futures.ignore(
                settlements.repeat(keys, () -> settle(keys, action, receipt, 0, false)),
                "settling a message that no consumer has accepted");
    }

    /** Makes {@link #closeAsync} stop the receiver. If the node is already closing, stops the receiver at once. */
    void register(Receiver receiver) {
        synchronized (this) {
            if (!closing) {
                receivers.add(receiver);
                return;
            }
        }
        Futures.ignore(receiver.stop(), "stopping a consumer of a closing node");
    }

    synchronized void unregister(Receiver receiver) {
        receivers.remove(receiver);
    }

    /**
     * Returns a future that completes when the settlements that this node has started for a queue have ended. The
     * future also waits for the call in flight, and for the return of the messages that this call has received for
     * consumers that no longer wait.
     */
    CompletableFuture<Boolean> awaitSettled(QueueKeys keys) {
        return awaitSettled(Stream.ofNullable(callsByName.get(keys.name)), keys.name::equals);
    }

    private CompletableFuture<Boolean> awaitSettled(Stream<QueueCalls> calls, Predicate<String> queues) {
        return Futures.all(calls.map(QueueCalls::awaitCurrent)).thenCompose(ended -> settlements.awaitCurrent(queues));
    }

    /**
     * Stops all listeners and receives, and returns the messages that have not reached the application. Must be called
     * while the node can still reach the cluster. The future completes within four seconds and never fails.
     *
     * @return whether all handlers and requests have ended in time
     */
    public CompletableFuture<Boolean> closeAsync() {
        List<Receiver> open;
        synchronized (this) {
            closing = true;
            open = List.copyOf(receivers);
        }
        return inTime(CompletableFuture.allOf(open.stream().map(Receiver::stop).toArray(CompletableFuture<?>[]::new)))
                .thenCompose(handled -> inTime(awaitSettled(callsByName.values().stream(), name -> true))
                        .thenApply(settled -> handled && settled));
    }

    private CompletableFuture<Boolean> inTime(CompletableFuture<?> step) {
        return Timeouts.succeedsWithin(store, CLOSE_STEP_NANOS, step);
    }

    void receive(QueueKeys keys, WaitingConsumer waiter) {
        add(keys, calls -> calls.addWaiter(waiter));
    }

    private void add(QueueKeys keys, Function<QueueCalls, @Nullable Runnable> addition) {
        Runnable start = null;
        while (start == null) {
            start = addition.apply(callsByName.computeIfAbsent(keys.name, name -> new QueueCalls(this, keys)));
        }
        start.run();
    }

    void forget(QueueKeys keys, QueueCalls retired) {
        callsByName.remove(keys.name, retired);
    }

    /** Calls the queue function once the cluster supports the request. The future completes on any thread. */
    CompletableFuture<QueueAnswer> call(QueueKeys keys, QueueRequest request, long deadlineNanos) {
        return direct.until(deadlineNanos)
                .whenActive(request.feature())
                .thenCompose(active -> functions.callDirectly(
                        FUNCTION,
                        List.of(keys.head),
                        UnsafeBytes.wrap(ByteWriter.encode(request)),
                        Duration.ofNanos(Math.max(1, deadlineNanos - store.nanoTime()))))
                .thenApply(answer -> ByteReader.decode("a queue answer", UnsafeBytes.array(answer), QueueAnswer::read));
    }

    /** Runs an operation, and returns a future that completes on the application's callback executor. */
    <R> CompletableFuture<R> async(Supplier<CompletableFuture<R>> operation) {
        return Futures.guarded(operation).whenCompleteAsync((result, failure) -> {}, callbacks);
    }
}
