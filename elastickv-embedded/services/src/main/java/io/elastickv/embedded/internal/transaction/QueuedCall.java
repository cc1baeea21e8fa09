package io.elastickv.embedded.internal.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.Fence;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.SlowCalls;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of a transaction or a function, from the call's arrival until the answer. The application's code (the body)
 * may run several times for one call. Thread-safe.
 */
final class QueuedCall<T extends @Nullable Object> {

    /** The ways in which a call is run. */
    enum Kind {
        /** A transaction that does not declare its keys in advance, and is therefore not batched with other calls. */
        ALONE,
        /** A consistent read of the given keys, which runs alone. */
        SNAPSHOT,
        /** A call that is committed together with other calls that have declared one of the same keys. */
        SHARED,
        /** Like {@link #SHARED}, on a node that probably leads the keys' shard and so has their latest values. */
        SHARED_AT_LEADER;

        boolean isShared() {
            return this == SHARED || this == SHARED_AT_LEADER;
        }
    }

    final CompletableFuture<T> answer = new CompletableFuture<>();
    final Executor executor;
    final long deadlineNanos;
    final long timeoutNanos;

    /**
     * Whether a thread is blocked waiting for the answer. A busy node never rejects such a call, because the number of
     * threads already limits the number of these calls.
     */
    final boolean blocking;

    /** Whether the call fails at once during a known outage. */
    final boolean failsFast;

    /** The keys that the caller has declared, which determine the limits of the call. */
    private final List<Bytes> keysOfCaller;

    /**
     * Determines whether this call runs alone or is batched with other calls. The value can change, because batching
     * requires knowing which keys a call uses. A transaction that does not name its keys in advance starts as
     * {@code ALONE}. If it has conflicts, it may become {@code SHARED}, and {@link #keys} is then set to the keys that
     * its failed attempts used.
     */
    volatile Kind kind;

    volatile List<Bytes> keys;

    /** Whether the higher limits of internal calls apply. Set before the call is queued. */
    boolean internal;

    /** The queue to which the call was added. Guarded by the lock of the {@link CallExecutor}. */
    @Nullable
    CallQueue queue;

    /** The position in the order of arrival. Guarded by the lock of the {@link CallExecutor}. */
    long arrival;

    /** The batch that has most recently taken the call from its queue. */
    volatile @Nullable CallBatch batch;

    private final Function<DraftTransaction, T> body;
    private volatile @Nullable Run<T> lastRun;
    private volatile boolean running;
    private final SlowCalls.Measurement measurement;

    /** Whether the call was queued behind other calls for its keys, or had a conflict. */
    volatile boolean contended;

    @GuardedBy("this")
    private boolean committing;

    @GuardedBy("this")
    private boolean expired;

    /**
     * The result or exception of the application's code in the run that was committed. Null until a run has been
     * committed.
     */
    private volatile @Nullable CompletableFuture<T> confirmed;

    /** @param outcome the result or the exception of the body */
    private record Run<T extends @Nullable Object>(DraftTransaction transaction, CompletableFuture<T> outcome) {}

    /** @param executor runs the body */
    QueuedCall(
            Kind kind,
            List<Bytes> keys,
            Function<DraftTransaction, T> body,
            Executor executor,
            Store store,
            boolean blocking) {
        this.kind = kind;
        this.keys = keys;
        this.keysOfCaller = kind.isShared() ? keys : List.of();
        this.body = body;
        this.executor = executor;
        this.blocking = blocking;
        this.failsFast = store.failsFast();
        this.deadlineNanos = store.deadlineNanos();
        this.timeoutNanos = store.timeout().toNanos();
        this.measurement = store.slowCalls()
                .begin("a transaction", keys.size() == 1 ? KeySlot.of(keys.get(0)) : SlowCalls.ANY_SLOT);
    }

    long startNanos() {
        return deadlineNanos - timeoutNanos;
    }

    /**
     * Returns whether the call is queued under keys that were learned from an earlier attempt, because the caller
     * declared no keys.
     *
     * <p>A transaction that did not name its keys in advance must never see another transaction's uncommitted writes.
     * Batching could expose such writes, because the transactions of a batch run one after another and are committed
     * together only at the end. The transaction may therefore join a batch only if no earlier transaction in that batch
     * has written any of its keys.
     */
    boolean hasLearnedKeys() {
        return kind.isShared() && keysOfCaller.isEmpty();
    }

    /**
     * Returns whether a batch that takes {@code batchNanos} would end before this call's deadline. The check matters
     * because a commit that times out has an unknown outcome.
     */
    boolean hasTimeFor(long batchNanos, long nowNanos) {
        return deadlineNanos - nowNanos > Math.min(timeoutNanos / 2, timeoutNanos / 10 + 2 * batchNanos);
    }

    /**
     * Runs the application's code in the given attempt. The outcome is kept, and is passed to the caller only by
     * {@link #confirm}.
     */
    void run(TransactionAttempt attempt) {
        if (lastRun != null) {
            contended = true;
        }
        DraftTransaction transaction =
                new DraftTransaction(attempt, new CallSize(keysOfCaller, internal), deadlineNanos, hasLearnedKeys());
        CompletableFuture<T> outcome = new CompletableFuture<>();
        running = true;
        try {
            T result = body.apply(transaction);
            transaction.maps.beforeCommit(attempt);
            outcome.complete(result);
        } catch (Throwable thrown) { // Bodies written in other JVM languages can throw checked exceptions.
            transaction.discardWrites();
            outcome.completeExceptionally(thrown);
        }
        running = false;
        transaction.end();
        lastRun = new Run<>(transaction, outcome);
    }

    /** Returns the size of the result of a registered function's latest run, and 0 for any other call. */
    int resultBytes() {
        CompletableFuture<T> outcome = Objects.requireNonNull(lastRun).outcome;
        return !outcome.isCompletedExceptionally() && outcome.join() instanceof CallResult result
                ? result.value().length()
                : 0;
    }

    /**
     * Passes the result or exception of the latest run of the application's code to the caller. The reads of that run
     * must have been validated, and its writes must have been committed.
     */
    void confirm(Store store) {
        Run<T> run = Objects.requireNonNull(lastRun);
        confirmed = run.outcome;
        reportIfSlow();
        Runnable deliver = () -> Futures.consume(run.outcome, answer::complete, this::fail);
        Futures.consume(run.transaction.maps.afterCommit(store), done -> deliver.run(), failure -> deliver.run());
    }

    /**
     * Returns the outcome of the call, as far as the outcome is known. Used after an interrupt of the caller's thread
     * has cancelled the call.
     */
    synchronized CompletableFuture<T> outcomeAfterInterrupt() {
        CompletableFuture<T> outcome = confirmed;
        return outcome != null
                ? outcome
                : CompletableFuture.failedFuture(
                        unfinished(committing, "the thread was interrupted while it waited for the result"));
    }

    /** Returns the fences that the last run has required. */
    Set<Fence> fences() {
        return Objects.requireNonNull(lastRun).transaction.fences();
    }

    private void reportIfSlow() {
        if (!answer.isDone()) {
            measurement.end(contended ? WaitCause.LOCK : WaitCause.OTHER);
        }
    }

    void fail(Throwable failure) {
        reportIfSlow();
        answer.completeExceptionally(failure);
    }

    /** Returns false if the call must not be committed because the caller has stopped waiting. */
    synchronized boolean beginCommit() {
        boolean wanted = !expired && !answer.isDone();
        committing |= wanted;
        return wanted;
    }

    /**
     * Records that the commit was not applied, so the call no longer counts as committing and can run again.
     *
     * <p>If the call has already ended, for example by a timeout, this method changes nothing. The outcome of that
     * call's commit may be unknown.
     */
    synchronized void commitRefused() {
        committing &= answer.isDone();
    }

    /** Returns what the application has called, for messages. */
    String noun() {
        return kind == Kind.SHARED_AT_LEADER ? "function" : "transaction";
    }

    /** Describes what the call is waiting for at its deadline. */
    String whyTimedOut() {
        String start = "the " + noun() + " timed out while ";
        WaitCause cause = measurement.cause(WaitCause.OTHER);
        if (cause != WaitCause.OTHER) {
            return start + "it " + cause.explanation();
        } else if (running) {
            return start + "its own code was running. Shorten that code, or use withTimeout to allow more time";
        } else if (isCommitting()) {
            return start + "it waited for its commit. Check the load and the health of the cluster";
        } else if (batch == null) {
            return start + "it waited for earlier calls on the same keys. Check how long those calls take";
        }
        return start + "it waited for its shard, a thread or other calls on the same keys. Check the load, and how"
                + " long those calls take";
    }

    private synchronized boolean isCommitting() {
        return committing;
    }

    /** Fails the call, with an exception that says whether the call may have taken effect. */
    void expire(String reason) {
        fail(unfinished(markExpired(), reason));
    }

    private static ElastickvException unfinished(boolean mayHaveCommitted, String reason) {
        return mayHaveCommitted
                ? new OutcomeUnknownException("the call's changes may or may not have been written: " + reason)
                : new UnavailableException("the call had no effect: " + reason);
    }

    private synchronized boolean markExpired() {
        expired = true;
        return committing;
    }
}
