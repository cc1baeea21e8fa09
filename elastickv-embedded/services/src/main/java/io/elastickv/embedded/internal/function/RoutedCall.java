package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.SlowCalls;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.elastickv.embedded.internal.transaction.CallId;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Sends one function call to the node that should run the function, and sends the call again if that node fails. Each
 * transmission is called a <em>copy</em>. All copies carry the same ID, so the function takes effect at most once. A
 * copy that arrives after the function has taken effect returns the stored result. Thread-safe.
 *
 * <p>Until cluster version 3 is active, a call has no ID. A call without an ID is never sent again once it may have
 * reached the other node.
 */
final class RoutedCall {

    private static final long LEADER_CHECK_NANOS = 250_000_000L;

    /**
     * The parts of a node that all its calls use.
     *
     * @param store completes futures and runs timers directly, without the application's executor
     */
    record Context(
            String self, Store store, Rpc peers, FunctionRoutes routes, FunctionRunner runner, CallChannels channels) {}

    /** Completes on any thread, including an event loop. */
    final CompletableFuture<Bytes> result = new CompletableFuture<>();

    private final Context node;
    private final Store store;
    private final FunctionRequest request;
    private final boolean blocking;
    private final int slot;
    private final long beganNanos;
    private final long deadlineNanos;
    private final SlowCalls.Measurement measurement;

    // A call may be sent several times. Only the latest attempt changes these fields, and the steps of that attempt
    // never run concurrently.
    private final AtomicInteger latestCopy = new AtomicInteger();
    private volatile @Nullable CallId id;

    /** Whether an earlier attempt to send the call got no definite answer, and may therefore still take effect. */
    private volatile boolean inDoubt;

    /** Whether the result is stored in the cluster. */
    private volatile boolean recorded;

    /**
     * One future for each time that the call was sent. The future completes when the answer or the failure of that
     * attempt has been handled.
     */
    private final List<CompletableFuture<Boolean>> sentCopies = new CopyOnWriteArrayList<>();

    private volatile Runnable cancelTimer = () -> {};

    /** @param blocking whether a thread waits for the result */
    RoutedCall(Context node, FunctionRequest request, long deadlineNanos, boolean blocking) {
        this.node = node;
        this.store = node.store;
        this.request = request;
        this.blocking = blocking;
        this.slot = node.routes.slotFor(request);
        this.beganNanos = store.nanoTime();
        this.deadlineNanos = deadlineNanos;
        this.measurement = store.slowCalls().begin("a function call", slot);
    }

    /** @param failed the node on which the previous copy failed, or null */
    void route(@Nullable String failed) {
        if (result.isDone()) {
            return;
        }
        String leader = node.routes.leaderOf(slot);
        boolean canSend = !request.transactional() || store.isActive(ClusterFeature.TRANSACTION_FUNCTIONS);
        boolean usable = leader != null && !leader.equals(failed) && node.peers.reaches(leader);
        if (node.self.equals(leader) || !canSend || (!usable && node.runner.canRun(request))) {
            runHere();
        } else if (leader != null) {
            send(leader);
        } else {
            retryOrFail(latestCopy.get(), null, unreachable());
        }
    }

    private static FunctionAnswer noAnswer(String target) {
        return FunctionAnswer.of(FunctionAnswer.Outcome.UNKNOWN, "node " + target + " did not answer");
    }

    private FunctionAnswer unreachable() {
        return FunctionAnswer.of(
                FunctionAnswer.Outcome.UNAVAILABLE,
                "function " + request.name() + ": the leader of the key's shard cannot be reached, and"
                        + " the function is not registered on this node");
    }

    private FunctionRequest nextCopy(boolean withId) {
        CallId current = id;
        if (withId && current == null) {
            CallChannels.Registration registration =
                    node.channels.begin(request.keys().get(0));
            Futures.consume(
                    result, value -> end(registration, recorded ? value.length() : 0), failure -> end(registration, 0));
            current = registration.id;
            id = current;
        }
        CallId sent = current != null && inDoubt ? current.asRepeated() : current;
        return request.copy(deadlineNanos - store.nanoTime(), withId ? sent : null);
    }

    private void end(CallChannels.Registration registration, int storedBytes) {
        node.channels.end(registration, storedBytes).forEach(node.runner::trim);
    }

    void runHere() {
        if (!node.runner.canRun(request)) {
            fail(ApiMapping.invalid("no function " + request.name() + " is registered on node " + node.self
                    + " or on the leader of the key's shard; register the function on every node"));
            return;
        }
        // Attach a call ID, which keeps the function from taking effect twice, only if the call was sent to another
        // node earlier and may still run there. A call that runs only on this node needs no ID. Its commit is an
        // ordinary write, and the shard already recognizes retries of ordinary writes.
        Futures.consume(node.runner.run(nextCopy(inDoubt), blocking), this::finish, this::fail);
    }

    private void send(String target) {
        int copy = latestCopy.get();
        FunctionRequest sent = nextCopy(store.isActive(ClusterFeature.CALL_IDS));
        if (sent.id() != null) {
            watchLeader(copy, target, SlowCalls.OVERDUE_NANOS);
        }
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        sentCopies.add(ended);
        byte[] payload = ByteWriter.encode(sent);
        node.peers.call(target, RpcMethods.CALL_FUNCTION, payload, Math.max(1, sent.timeoutNanos()), new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                answered(copy, target, ByteReader.decode("an answer", answer, FunctionAnswer::read));
                ended.complete(true);
            }

            @Override
            public void failure(RpcFailure failure) {
                retryOrFail(copy, target, failure == RpcFailure.NO_ANSWER ? noAnswer(target) : unreachable());
                ended.complete(true);
            }
        });
    }

    /**
     * Monitors the node {@code target} to which the call was sent. If that node loses its leadership or becomes
     * unreachable, the call is sent again without waiting for the timeout.
     */
    private void watchLeader(int copy, String target, long delayNanos) {
        cancelTimer = store.after(delayNanos, () -> {
            if (result.isDone() || latestCopy.get() != copy || !mayRepeat()) {
                return;
            }
            String leader = node.routes.leaderOf(slot);
            // The first, early check only looks for the cause of the delay. A former leader may still answer.
            if (delayNanos < LEADER_CHECK_NANOS
                    || ((leader == null || leader.equals(target)) && node.peers.reaches(target))) {
                measurement.overdue();
                watchLeader(copy, target, LEADER_CHECK_NANOS);
            } else {
                retryOrFail(copy, target, noAnswer(target));
            }
        });
    }

    private void answered(int copy, String target, FunctionAnswer answer) {
        if (answer.recorded()) {
            finish(answer); // This outcome is final, whichever copy reports it.
        } else if (answer.outcome() == FunctionAnswer.Outcome.UNKNOWN
                || answer.outcome() == FunctionAnswer.Outcome.UNAVAILABLE) {
            retryOrFail(copy, target, answer);
        } else if (endCopy(copy)) {
            if (answer.outcome() == FunctionAnswer.Outcome.NOT_REGISTERED) {
                runHere();
            } else {
                finish(answer);
            }
        }
    }

    /** Returns false if the copy has already been given up. */
    private boolean endCopy(int copy) {
        boolean latest = latestCopy.compareAndSet(copy, copy + 1);
        if (latest) {
            cancelTimer.run();
        }
        return latest;
    }

    private boolean mayRepeat() {
        long nowNanos = store.nanoTime();
        return !store.hasEnded()
                && deadlineNanos - nowNanos > Backoff.RESEND.firstNanos() + (deadlineNanos - beganNanos) / 10
                && nowNanos - beganNanos < CallId.REPEAT_WINDOW.toNanos();
    }

    private void retryOrFail(int copy, @Nullable String target, FunctionAnswer problem) {
        if (!endCopy(copy)) {
            return;
        }
        boolean unknown = problem.outcome() == FunctionAnswer.Outcome.UNKNOWN;
        if ((unknown && id == null) || !mayRepeat()) {
            finish(problem);
            return;
        }
        inDoubt |= unknown;
        store.after(node.runner.canRun(request) ? 0 : Backoff.RESEND.firstNanos(), () -> route(target));
    }

    private void finish(FunctionAnswer answer) {
        measurement.end(latestCopy.get() > 1 || inDoubt ? WaitCause.LEADER : WaitCause.OTHER);
        cancelTimer.run();
        if (answer.contended()) {
            node.routes.noteContention(request.name());
        }
        if (answer.outcome() == FunctionAnswer.Outcome.DONE) {
            recorded = answer.recorded();
            result.complete(answer.body());
        } else if (answer.recorded() && answer.outcome() == FunctionAnswer.Outcome.UNKNOWN) {
            // This answer to a retry says that the function has already run, but that its result was too large to be
            // stored. Only the response to the original request contains the result, and that response may merely be
            // slow. Fail the call only after all requests that were sent for it have ended.
            Runnable giveUp = () -> result.completeExceptionally(answer.toException(request.name()));
            Futures.ignore(Futures.all(sentCopies.stream()).thenRun(giveUp), "waiting for an earlier copy of a call");
        } else if (answer.recorded()) {
            result.completeExceptionally(answer.toException(request.name()));
        } else {
            fail(answer.toException(request.name()));
        }
    }

    private void fail(Throwable failure) {
        if (failure instanceof ElastickvException known) {
            node.routes.noteFailure(known, beganNanos);
        }
        result.completeExceptionally(
                inDoubt && !(failure instanceof OutcomeUnknownException)
                        ? new OutcomeUnknownException(
                                "function " + request.name() + " may have taken effect on a node that did not answer,"
                                        + " and repeating the call failed: " + failure.getMessage(),
                                failure)
                        : failure);
    }
}
