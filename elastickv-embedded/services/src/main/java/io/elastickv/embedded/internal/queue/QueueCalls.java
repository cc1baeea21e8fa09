package io.elastickv.embedded.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Batcher;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.queue.state.QueueAnswer;
import io.elastickv.embedded.internal.queue.state.QueueKeys;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import io.elastickv.embedded.internal.queue.state.Receipt;
import io.elastickv.embedded.internal.queue.state.StoredQueue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Combines the operations of one node on one queue into calls of the queue function. Only one call is in flight at a
 * time, and the operations that arrive meanwhile share the next call. An instance exists only while it has work.
 * Thread-safe. Futures complete on any thread, but never while this object's lock is held.
 *
 * <p>Every call to the leader also tries to receive messages for the consumers that are waiting on this node. If the
 * queue is empty, this class does not poll. It makes the next call for these consumers when the queue's head entry
 * changes, for example because of an enqueue, or when the delay or the visibility timeout of a message ends.
 */
public final class QueueCalls extends Batcher<PendingOperation<Enqueue, Long>, CombinedCall> {
    /** With this many enqueues and this many settlements, a call's result stays below the limit for stored results. */
    public static final int MAX_OPERATIONS = 512;

    private static final int MAX_ENQUEUED_BYTES = 512 << 10;
    private static final long MAX_GATHERING_NANOS = 2_000_000L;

    /** A distant timer is checked again after this time, in case the leader's clock has been corrected. */
    private static final long MAX_SLEEP_MILLIS = 60_000;

    private final NodeQueues node;
    private final Store store;
    private final QueueKeys keys;

    /** Settlements are kept apart from the pending enqueues, so that a backlog of enqueues does not delay them. */
    @GuardedBy("this")
    private final Deque<PendingOperation<Settlement, Boolean>> settlements = new ArrayDeque<>();

    /** The results of the operations that were too close to their deadline. They fail once the lock is released. */
    @GuardedBy("this")
    private final List<CompletableFuture<?>> late = new ArrayList<>();

    @GuardedBy("this")
    private final Set<WaitingConsumer> waiters = new LinkedHashSet<>();

    /** The waiters for which no call has confirmed yet that the queue is empty. Their timeout cannot end the wait. */
    @GuardedBy("this")
    private final Set<WaitingConsumer> unchecked = new LinkedHashSet<>();

    /** The number of waiters that have been added. */
    @GuardedBy("this")
    private long arrivals;

    @GuardedBy("this")
    private boolean mayHaveMessages;

    @GuardedBy("this")
    private boolean skipEnqueues;

    @GuardedBy("this")
    private boolean retired;

    /** Completes when the call in flight has ended and its messages are handed over. Null if there is no call. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Boolean> calling;

    /** The failure of the latest call, or null if that call succeeded. */
    @GuardedBy("this")
    private @Nullable Throwable lastFailure;

    /** The value of {@link #arrivals} at the last failure. A waiter that arrived later gets a call of its own. */
    @GuardedBy("this")
    private long arrivalsBeforeFailure;

    private volatile Runnable stopSleeping = () -> {};

    QueueCalls(NodeQueues node, QueueKeys keys) {
        super(1, Overtaking.NEVER, 0, node.direct::after, Runnable::run);
        this.node = node;
        this.store = node.direct;
        this.keys = keys;
    }

    // The three methods that add an operation return an action that the caller must run, or null if this instance has
    // retired.

    synchronized @Nullable Runnable addEnqueue(PendingOperation<Enqueue, Long> enqueue) {
        return retired ? null : add(enqueue);
    }

    synchronized @Nullable Runnable addSettlement(PendingOperation<Settlement, Boolean> settlement) {
        if (retired) {
            return null;
        }
        settlements.add(settlement);
        return countArrival();
    }

    synchronized @Nullable Runnable addWaiter(WaitingConsumer waiter) {
        if (retired) {
            return null;
        }
        waiter.arrival = ++arrivals;
        mayHaveMessages = true;
        waiters.add(waiter);
        unchecked.add(waiter);
        Runnable start = countArrival();
        return () -> {
            watch(waiter);
            start.run();
        };
    }

    /** Returns a future that completes when the call in flight and the current settlements have ended in any way. */
    synchronized CompletableFuture<Boolean> awaitCurrent() {
        Stream<CompletableFuture<Boolean>> waiting = settlements.stream().map(PendingOperation::result);
        return Futures.all(Stream.concat(Stream.ofNullable(calling), waiting)).handle((answers, failure) -> true);
    }

    /** Starts the timeout of a waiter that has been added. */
    private void watch(WaitingConsumer waiter) {
        Runnable cancelTimer = store.after(Math.max(0, waiter.deadlineNanos - store.nanoTime()), () -> timeOut(waiter));
        Runnable ended = () -> {
            cancelTimer.run();
            synchronized (this) {
                waiters.remove(waiter);
                unchecked.remove(waiter);
            }
            advance();
        };
        Futures.consume(waiter.result, deliveries -> ended.run(), failure -> ended.run());
    }

    private void timeOut(WaitingConsumer waiter) {
        Throwable failure = store.hasEnded() ? NodeQueues.closed() : null;
        synchronized (this) {
            if (failure == null && unchecked.contains(waiter)) {
                failure = waiter.arrival <= arrivalsBeforeFailure ? lastFailure : null;
                if (failure == null) {
                    waiter.overdue = true;
                    return;
                }
            }
        }
        if (failure == null) {
            waiter.result.complete(List.of());
        } else {
            waiter.result.completeExceptionally(failure);
        }
    }

    @Override
    protected void onNothingToSend() {
        failLateOperations();
        if (isRetired()) {
            stopSleeping.run();
        }
    }

    private synchronized boolean isRetired() {
        return retired;
    }

    private void failLateOperations() {
        List<CompletableFuture<?>> results;
        synchronized (this) {
            results = List.copyOf(late);
            late.clear();
        }
        results.forEach(result -> result.completeExceptionally(new UnavailableException("queue " + keys.name
                + ": the operation had no effect. It timed out behind earlier operations, because the queue's shard is"
                + " slow or unavailable.")));
    }

    /** Collects the next call without the {@link #late} operations. Retires this instance if it has no work left. */
    @Override
    @GuardedBy("this")
    protected @Nullable CombinedCall takeBatch() {
        long nowNanos = store.nanoTime();
        long timeoutNanos = store.timeout().toNanos();
        long deadlineNanos = nextDeadlineNanos(nowNanos);
        if (pending.isEmpty() && settlements.isEmpty() && (waiters.isEmpty() || !mayHaveMessages)) {
            if (waiters.isEmpty()) {
                retired = true;
                node.forget(keys, this);
            }
            return null;
        }
        // All operations in one call share the call's deadline, which is the earliest of their own deadlines. An
        // operation whose own deadline is much later is left for another call, because this call could otherwise make
        // the operation time out far too early.
        long latestNanos = deadlineNanos + timeoutNanos / 4;
        CombinedCall call = new CombinedCall(
                skipEnqueues ? List.of() : take(pending, latestNanos, Enqueue::size),
                take(settlements, latestNanos, settlement -> 0),
                waiters.stream()
                        .filter(waiter -> !waiter.result.isDone())
                        .limit(StoredQueue.MAX_DELIVERIES_PER_CALL)
                        .toList(),
                arrivals,
                nowNanos,
                deadlineNanos);
        skipEnqueues = false;
        mayHaveMessages = false;
        calling = new CompletableFuture<>();
        return call;
    }

    /**
     * Moves the operations that are too close to their deadline to {@link #late}. Returns the deadline for a request
     * that starts now, so that no other waiting operation outlasts its own deadline.
     */
    private synchronized long nextDeadlineNanos(long nowNanos) {
        long timeoutNanos = store.timeout().toNanos();
        long deadlineNanos = nowNanos + timeoutNanos;
        for (Deque<? extends PendingOperation<?, ?>> operations : List.of(pending, settlements)) {
            while (!operations.isEmpty() && operations.getFirst().deadlineNanos() - nowNanos < timeoutNanos / 10) {
                late.add(operations.removeFirst().result());
            }
            if (!operations.isEmpty() && operations.getFirst().deadlineNanos() - deadlineNanos < 0) {
                deadlineNanos = operations.getFirst().deadlineNanos();
            }
        }
        return deadlineNanos;
    }

    private static <O, R> List<PendingOperation<O, R>> take(
            Deque<PendingOperation<O, R>> operations, long latestNanos, ToIntFunction<O> size) {
        List<PendingOperation<O, R>> taken = new ArrayList<>();
        long bytes = 0;
        while (!operations.isEmpty()
                && taken.size() < MAX_OPERATIONS
                // A large message gets a call of its own, because a refusal fails the whole call.
                && (taken.isEmpty()
                        || bytes + size.applyAsInt(operations.getFirst().operation()) <= MAX_ENQUEUED_BYTES)
                && operations.getFirst().deadlineNanos() - latestNanos <= 0) {
            bytes += size.applyAsInt(operations.getFirst().operation());
            taken.add(operations.removeFirst());
        }
        return taken;
    }

    @Override
    protected void send(CombinedCall call, Flight flight) {
        failLateOperations();
        Futures.consume(
                node.call(keys, call.request(), call.deadlineNanos()),
                answer -> answered(call, flight, answer),
                failure -> failed(call, flight, failure));
    }

    private void answered(CombinedCall call, Flight flight, QueueAnswer answer) {
        synchronized (this) {
            lastFailure = null;
        }
        flight.gather(call.enqueues().size()
                + call.settlements().size()
                + answer.deliveries().size());
        for (int i = 0; i < call.enqueues().size(); i++) {
            call.enqueues().get(i).result().complete(answer.ids().get(i));
        }
        for (int i = 0; i < call.settlements().size(); i++) {
            call.settlements().get(i).result().complete(answer.settled().get(i));
        }
        List<Receipt> receipts =
                answer.deliveries().stream().flatMap(List::stream).toList();
        long visibilityMillis = call.waiters().stream()
                .mapToLong(waiter -> waiter.demand.visibilityMillis())
                .min()
                .orElse(0);
        Store reading = store.until(nextDeadlineNanos(store.nanoTime()));
        failLateOperations();
        Futures.consume(
                Futures.guarded(() -> MessageReader.read(
                        reading,
                        keys,
                        receipts.stream().map(Receipt::id).toList(),
                        call.beganNanos() + TimeUnit.MILLISECONDS.toNanos(visibilityMillis))),
                messages -> {
                    for (int i = 0; i < answer.deliveries().size(); i++) {
                        call.waiters().get(i).callBeganNanos = call.beganNanos();
                        handOver(call.waiters().get(i), answer.deliveries().get(i), messages);
                    }
                    continueWaiting(call, answer.empty());
                    endCall(call, flight, !call.wakesThreads(answer));
                },
                failure -> {
                    receipts.forEach(receipt -> node.settleInBackground(keys, Action.RETURN, receipt));
                    pauseWaiters(failure);
                    endCall(call, flight, false);
                });
    }

    private void handOver(WaitingConsumer waiter, List<Receipt> receipts, Map<Long, Bytes> messages) {
        List<QueueDelivery> deliveries = new ArrayList<>();
        for (Receipt receipt : receipts) {
            Bytes message = messages.get(receipt.id());
            if (message != null) {
                deliveries.add(new QueueDelivery(receipt, message));
            } else {
                // The message has been deleted since the call. Remove its timer, in case the timer still exists.
                node.settleInBackground(keys, Action.ACKNOWLEDGE, receipt);
            }
        }
        if (!deliveries.isEmpty() && !waiter.result.complete(deliveries)) {
            deliveries.forEach(delivery -> node.settleInBackground(keys, Action.RETURN, delivery.receipt()));
        }
    }

    /** Decides when the next call for the remaining waiters is made. */
    private void continueWaiting(CombinedCall call, QueueAnswer.@Nullable Empty empty) {
        List<WaitingConsumer> overdue = new ArrayList<>();
        boolean sleep;
        synchronized (this) {
            // Every call serves the waiters. If other operations need a call anyway, there is no need to sleep.
            mayHaveMessages |= empty == null || !pending.isEmpty() || !settlements.isEmpty();
            for (Iterator<WaitingConsumer> each = unchecked.iterator(); empty != null && each.hasNext(); ) {
                WaitingConsumer waiter = each.next();
                if (waiter.arrival > call.lastArrival()) {
                    break;
                }
                each.remove();
                if (waiter.overdue) {
                    overdue.add(waiter);
                }
            }
            sleep = !mayHaveMessages && waiters.size() > overdue.size();
        }
        overdue.forEach(waiter -> waiter.result.complete(List.of()));
        stopSleeping.run();
        if (sleep && empty != null) {
            sleep(empty);
        }
    }

    private void sleep(QueueAnswer.Empty empty) {
        long sleepNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(MAX_SLEEP_MILLIS, empty.dueInMillis()));
        Runnable cancelTimer = sleepNanos == 0 ? () -> {} : store.after(sleepNanos, this::wake);
        CompletableFuture<@Nullable Void> change = node.internals.awaitChange(keys.head, empty.headVersion());
        stopSleeping = () -> {
            cancelTimer.run();
            change.cancel(false);
        };
        Futures.ignore(
                change.whenComplete((changed, failure) -> {
                            if (!change.isCancelled()) {
                                wake();
                            }
                        })
                        .exceptionally(failure -> null),
                "waking the consumers of a queue");
    }

    private void wake() {
        synchronized (this) {
            mayHaveMessages = true;
        }
        advance();
    }

    private void failed(CombinedCall call, Flight flight, Throwable failure) {
        call.enqueues().forEach(enqueue -> enqueue.result().completeExceptionally(failure));
        if (failure instanceof OverloadedException && !call.enqueues().isEmpty()) {
            // A full node refuses new messages but accepts the other operations, so repeat those operations alone.
            synchronized (this) {
                for (int i = call.settlements().size() - 1; i >= 0; i--) {
                    settlements.addFirst(call.settlements().get(i));
                }
                skipEnqueues = !settlements.isEmpty() || !waiters.isEmpty();
                mayHaveMessages = true;
            }
        } else {
            call.settlements().forEach(settlement -> settlement.result().completeExceptionally(failure));
            pauseWaiters(failure);
        }
        endCall(call, flight, false);
    }

    /** Fails the waiters that cannot wait for another call, and schedules that call for the other waiters. */
    private void pauseWaiters(Throwable failure) {
        boolean permanent = store.hasEnded() || failure instanceof InvalidRequestException;
        List<WaitingConsumer> failing;
        synchronized (this) {
            lastFailure = failure;
            arrivalsBeforeFailure = arrivals;
            failing = permanent
                    ? List.copyOf(waiters)
                    : unchecked.stream().filter(waiter -> waiter.overdue).toList();
        }
        failing.forEach(waiter -> waiter.result.completeExceptionally(failure));
        stopSleeping.run();
        if (!permanent) {
            stopSleeping = store.after(Backoff.PATIENT.firstNanos(), this::wake);
        }
    }

    /**
     * Starts the next call, after a short wait for the next operations of the callers that have just been answered.
     *
     * @param onlyCallbacks whether all answered callers continue in callbacks. Once those callbacks have run, the
     *     callers have had their chance to submit operations, and a longer wait would only leave the queue idle.
     */
    private void endCall(CombinedCall call, Flight flight, boolean onlyCallbacks) {
        CompletableFuture<Boolean> ended;
        synchronized (this) {
            ended = Objects.requireNonNull(calling);
            calling = null;
        }
        boolean gathering = flight.end(Math.min(MAX_GATHERING_NANOS, (store.nanoTime() - call.beganNanos()) / 2));
        if (gathering && onlyCallbacks) {
            node.store.callback(flight::startNext);
        }
        ended.complete(true);
    }
}
