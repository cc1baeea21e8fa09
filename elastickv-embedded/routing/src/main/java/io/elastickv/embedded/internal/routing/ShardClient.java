package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's operations to one shard, and retries each operation until there is a result.
 *
 * <p>If this node has a replica of the shard, the client runs on that replica's event loop. A command for a local
 * leader then needs only one handoff between threads.
 *
 * <p>If an operation's slot moves to another shard, the operation continues at the new shard (ADR 0014). Each command
 * carries a session ID and a sequence number, by which a shard detects duplicates. A command that the old shard has
 * certainly not applied cannot be a duplicate, so it is numbered afresh in this node's session with the new shard.
 *
 * <p>If a command may already have been applied, the command goes to the new shard with its old session and sequence
 * number. The new shard has a copy of the session's results, so it recognizes a duplicate.
 *
 * <p>A command that is redirected from shard A to shard B with its original sequence number stays registered as
 * unanswered in this node's session with A. The session regularly reports which commands have been answered, and a
 * shard then discards their stored results. If the session reported the redirected command too early, a retry of that
 * command would no longer find its result.
 */
public final class ShardClient implements EventLoop.Ticker {

    private static final byte[] NO_ENVELOPE = {};
    static final long ATTEMPT_TIMEOUT_NANOS = 2_000_000_000L;

    /** A large write gets more time, because each repetition puts another copy into the log of every replica. */
    private static final long NANOS_PER_MIB = 500_000_000L;

    /** How long the answer to an attempt is accepted, even if the request has been repeated meanwhile. */
    private static final long LATE_ANSWER_NANOS = 16_000_000_000L;

    private final String self;
    private final ShardRoute route;
    private final EventLoop loop;
    private final Admission admission;
    private final Routes routes;
    private final LongUnaryOperator jitter;
    private final Attempts attempts;
    private final PendingOperations pending;
    private final SendWindow window;
    // The budgets are separate, because a shard may serve reads while it refuses writes.
    private final RetryBudget readRetries;
    private final RetryBudget writeRetries;
    private final Increments increments;
    private final ClientSession session;
    private final RoutingFailures failures;
    private final WaitProbe probe;
    private long leaderTerm;
    private boolean retired;
    private boolean closed;
    private @Nullable String shedding;
    private volatile boolean left;

    ShardClient(
            String self,
            ShardRoute route,
            EventLoop loop,
            Rpc rpc,
            Admission admission,
            Routes routes,
            LongUnaryOperator jitter,
            @Nullable ShardEndpoint local) {
        this.self = self;
        this.route = route;
        this.loop = loop;
        this.admission = admission;
        this.routes = routes;
        this.jitter = jitter;
        this.failures = new RoutingFailures(self, route, routes);
        this.attempts = new Attempts(
                self, route, loop, rpc, routes, new AnswerHandler(this, failures, jitter), admission, local);
        this.probe = new WaitProbe(self, this, rpc, routes.slowCalls());
        this.pending = new PendingOperations(loop, this, probe::overdue);
        this.window = new SendWindow(loop, admission, this::attempt);
        this.readRetries = new RetryBudget(loop.nowNanos(), loop.slowdown());
        this.writeRetries = new RetryBudget(loop.nowNanos(), loop.slowdown());
        this.increments = new Increments(this, admission);
        this.session = new ClientSession(self, route, loop, this);
    }

    EventLoop loop() {
        return loop;
    }

    WaitProbe probe() {
        return probe;
    }

    ShardRoute route() {
        return route;
    }

    @Nullable
    ShardEndpoint local() {
        return attempts.local();
    }

    /** Returns this node's session at the shard. Only the event loop may use the session. */
    ClientSession session() {
        return session;
    }

    /** Returns the node that was tried last, for error messages. */
    String lastAsked() {
        return attempts.lastAsked();
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns whether the shard no longer owns any slots. */
    boolean isRetired() {
        return retired;
    }

    /** Returns the exception for a new call that has no chance, or null. May be called from any thread. */
    @Nullable
    OverloadedException refusal(ShardOperation operation) {
        return window.refuses(operation) ? failures.backlogTooLong() : null;
    }

    /** Returns the exception for a new call that an outage stops. May be called from any thread. */
    UnavailableException outageRefusal() {
        return new UnavailableException(failures.where() + ": " + outageReason());
    }

    private String outageReason() {
        String cause = routes.obstacle().orElse(route.trouble());
        return "the shard has not answered for several seconds, so the call has failed without waiting for its timeout"
                + (cause == null ? "" : "; " + cause);
    }

    /** Starts an operation, or continues an operation from another shard. Must be called on the event loop. */
    public void take(ShardOperation operation) {
        loop.assertInLoop();
        if (closed
                || retired
                || !(operation instanceof ShardOperation.Write write && increments.accept(write, pending.size()))) {
            begin(operation);
        }
    }

    /** Like {@link #take}, but never combines the operation with other operations. */
    void begin(ShardOperation operation) {
        if (closed) {
            failAsClosed(operation);
            return;
        }
        operation.holder = this;
        operation.attemptsHere = 0;
        operation.misses = 0;
        operation.ticket = WaitTerms.NO_TICKET;
        pending.add(operation);
        if (retired && isDivided(operation)) {
            divideAgain((ShardOperation.Read) operation);
        } else if (retired && operation.slot == ShardOperation.NO_SLOT) {
            finish(operation);
            operation.fail(new UnavailableException(failures.where() + ": the shard has been removed"));
        } else if (operation.patient && shedding != null) {
            shed(operation, shedding);
        } else if (operation.isStoppedBy(route.outage())) {
            shed(operation, outageReason());
        } else {
            window.offer(operation);
        }
    }

    /**
     * Fails the current and future operations for which a thread is waiting, until the reason is null again. Must be
     * called on the event loop.
     */
    void shedCallers(@Nullable String reason) {
        loop.assertInLoop();
        shedding = reason;
        if (reason != null) {
            increments.flush();
        }
        for (ShardOperation operation : pending.all()) {
            if (reason != null && operation.patient && !operation.done && operation.holder == this) {
                shed(operation, reason);
            }
        }
    }

    /** Fails the operations that do not wait for the end of the shard's outage. Must be called on the event loop. */
    void failStoppedCalls() {
        loop.assertInLoop();
        for (ShardOperation operation : pending.all()) {
            if (operation.isStoppedBy(route.outage()) && !operation.done && operation.holder == this) {
                shed(operation, outageReason());
            }
        }
    }

    private void failAsClosed(ShardOperation operation) {
        operation.done = true;
        admission.release(operation);
        operation.fail(RoutingFailures.of(operation.mayHaveTakenEffect(), "node " + self + " is closed"));
    }

    private void shed(ShardOperation operation, String reason) {
        boolean maybeApplied = operation.mayHaveTakenEffect();
        finish(operation);
        operation.fail(RoutingFailures.of(maybeApplied, failures.where() + ": " + reason));
    }

    /** Makes one attempt of an operation that this client holds. Must be called on the event loop. */
    void attempt(ShardOperation operation) {
        loop.assertInLoop();
        if (moveToOwner(operation)) {
            return;
        }
        long now = loop.nowNanos();
        if (now - operation.deadlineNanos >= 0) {
            expire(operation); // The caller has stopped waiting, so an attempt would only add load.
            return;
        }
        if (!budgetOf(operation).allows(operation, pending.size(), now)) {
            retryIn(operation, Backoff.STANDARD.jitteredNanos(0, jitter));
            return;
        }
        if (operation instanceof ShardOperation.Write write) {
            if (HeapBudget.JVM.delays(Math.max(write.admittedBytes, write.reservedBytes), write.deadlineNanos - now)) {
                write.lastProblem = "the write was waiting for a garbage collection on this node";
                retryIn(write, Backoff.QUICK.jitteredNanos(1, jitter));
                return;
            }
            if (!admission.maySend(write)) {
                write.overloaded = true;
                write.lastProblem = "the write was waiting for other large writes from this node";
                retryIn(write, Backoff.BUSY.jitteredNanos(1, jitter));
                return;
            }
            if (!session.number(write)) {
                admission.sent(write);
                return;
            }
        }
        byte[] envelope = operation instanceof ShardOperation.Write write ? session.encode(write) : NO_ENVELOPE;
        if (envelope.length > CommandLimits.MAX_COMMAND_BYTES && operation.attempts == 0) {
            // An entry of this size could never be replicated.
            finish(operation);
            operation.fail(new InvalidRequestException(
                    Reason.INVALID_ARGUMENT,
                    "encoded size of the keys and values = " + envelope.length + " bytes: must be at most "
                            + CommandLimits.MAX_COMMAND_BYTES));
            return;
        }
        operation.retryAtNanos = Long.MIN_VALUE;
        admission.countAttempt(operation.attempts == 0);
        operation.attempts++;
        operation.attemptsHere++;
        operation.currentAttempt++;
        operation.attemptPending = true;
        operation.target = null;
        operation.attemptStartNanos = now;
        long attemptNanos = ATTEMPT_TIMEOUT_NANOS + (envelope.length >> 20) * NANOS_PER_MIB;
        operation.attemptDeadlineNanos = now + attemptNanos;
        // An open request keeps its command in memory, even after a repetition has ended the operation.
        boolean large = operation instanceof ShardOperation.Write write && write.sendingBytes > 0;
        long timeoutNanos =
                Math.max(1, Math.min(large ? attemptNanos : LATE_ANSWER_NANOS, operation.deadlineNanos - now));
        if (operation instanceof ShardOperation.Write write) {
            attempts.write(write, envelope, timeoutNanos);
        } else {
            attempts.read((ShardOperation.Read) operation, timeoutNanos);
        }
    }

    private RetryBudget budgetOf(ShardOperation operation) {
        return operation instanceof ShardOperation.Write ? writeRetries : readRetries;
    }

    /** Records that the shard has served an attempt, which lifts the limit on retries. */
    void served(ShardOperation operation) {
        budgetOf(operation).served(loop.nowNanos());
        boolean write = operation instanceof ShardOperation.Write;
        if (write || operation.awaited != null) {
            route.answered(write, loop.nowNanos());
        }
    }

    ShardClient ownerOf(ShardOperation operation) {
        if (operation.slot == ShardOperation.NO_SLOT) {
            return this;
        }
        RouteTable table = routes.table();
        ShardClient owner = table == null ? null : table.ofSlot(operation.slot).client();
        return owner == null ? this : owner;
    }

    static boolean isDivided(ShardOperation operation) {
        return operation instanceof ShardOperation.Read read && read.dividedBy != null;
    }

    /** Moves the operation and returns true if another shard owns its slot. */
    private boolean moveToOwner(ShardOperation operation) {
        ShardClient owner = ownerOf(operation);
        if (owner != this) {
            move(operation, owner);
        }
        return owner != this;
    }

    private void move(ShardOperation operation, ShardClient owner) {
        operation.stopAwaitingShard();
        pending.remove(operation);
        window.remove(operation);
        if (operation instanceof ShardOperation.Write write) {
            admission.sent(write);
            write.maybeApplied |= write.attemptPending;
            session.sendAway(write);
        }
        operation.attemptPending = false;
        operation.currentAttempt++;
        operation.retryAtNanos = Long.MIN_VALUE;
        operation.holder = null;
        try {
            owner.loop.execute(() -> owner.take(operation));
        } catch (RejectedExecutionException e) {
            // The node is closing, and so are all its clients.
            failAsClosed(operation);
        }
        session.admitWaiting();
        leaveIfDone();
    }

    void onWrongShard(ShardOperation operation) {
        if (isDivided(operation)) {
            if (routes.table() != ((ShardOperation.Read) operation).dividedBy) {
                divideAgain((ShardOperation.Read) operation);
                return;
            }
        } else if (moveToOwner(operation)) {
            return;
        }
        operation.misses++;
        operation.lastProblem = "the slot has moved to another shard, and its new owner is not known yet";
        routes.isStale(operation.slot);
        retryIn(operation, Backoff.MOVED.jitteredNanos(operation.misses, jitter));
    }

    private void divideAgain(ShardOperation.Read read) {
        finish(read);
        read.completion.success(new QueryResult.WrongShard(route.ownershipEpoch()));
    }

    /**
     * Moves operations to other shards if their slots have moved. An operation that is waiting for an answer from this
     * shard is moved only after that attempt has ended. The answer is worth waiting for, because it usually shows
     * whether the operation had an effect. Must be called on the event loop.
     */
    void routesChanged() {
        loop.assertInLoop();
        for (ShardOperation operation : pending.all()) {
            if (operation.done || operation.holder != this || operation.attemptPending) {
                continue;
            }
            if (isDivided(operation)) {
                if (retired || operation.misses > 0) {
                    divideAgain((ShardOperation.Read) operation);
                }
            } else {
                moveToOwner(operation);
            }
        }
        increments.flush();
    }

    /**
     * Moves current and future operations to other shards, because this shard no longer owns any slots. Must be called
     * on the event loop.
     */
    void retire() {
        loop.assertInLoop();
        retired = true;
        routesChanged();
        leaveIfDone();
    }

    private void leaveIfDone() {
        if (retired && pending.isEmpty()) {
            left = true;
        }
    }

    /** Returns whether the client is retired and its operations have ended. May be called from any thread. */
    boolean hasLeft() {
        return left;
    }

    void retryIn(ShardOperation operation, long nanos) {
        window.remove(operation);
        if (operation instanceof ShardOperation.Write write) {
            admission.sent(write);
            if (write.home == session && !write.maybeApplied) {
                session.giveBack(write);
                session.admitWaiting();
            }
        }
        pending.retryIn(operation, nanos);
    }

    void finish(ShardOperation operation) {
        operation.done = true;
        admission.release(operation);
        pending.remove(operation);
        window.ended(operation);
        probe.ended(operation);
        if (operation instanceof ShardOperation.Write write) {
            session.ended(write);
        }
        session.admitWaiting();
        leaveIfDone();
    }

    @Override
    public void tick(long nowNanos) {
        window.checkProgress(nowNanos);
        List<ShardOperation> due = pending.due(nowNanos);
        if (due.isEmpty()) {
            return;
        }
        for (ShardOperation operation : due) {
            if (operation.holder != this || operation.done) {
                continue;
            }
            if (nowNanos - operation.deadlineNanos >= 0) {
                expire(operation);
            } else if (!operation.attemptPending) {
                attempt(operation);
            } else if (attempts.isProbablyQueued(operation)) {
                operation.attemptDeadlineNanos = nowNanos + ATTEMPT_TIMEOUT_NANOS / 4;
            } else {
                attempts.abandon(operation);
                attempt(operation);
            }
        }
        session.forgetEnded();
    }

    private void expire(ShardOperation operation) {
        if (operation.awaited != null) {
            operation.awaited.timedOut(loop.nowNanos());
        } else if (operation instanceof ShardOperation.Write write && write.completion instanceof IncrementSum) {
            route.writes.timedOut(loop.nowNanos());
        }
        ElastickvException failure = failures.timedOut(operation, session.isOpen());
        finish(operation);
        operation.fail(failure);
    }

    /**
     * Shortens the timeout of the attempts that were sent to the former leader, which may be dead or cut off. Retrying
     * early is safe, because client sessions detect duplicates. May be called from any thread.
     */
    public void leaderLearned() {
        loop.executeUnlessEnded(() -> {
            pending.leaderChanged(route.leader());
            if (route.term() > leaderTerm) {
                leaderTerm = route.term();
                readRetries.served(loop.nowNanos());
                writeRetries.served(loop.nowNanos());
                // The silence of the former leader says nothing about the new leader.
                route.answered(false, loop.nowNanos());
                route.answered(true, loop.nowNanos());
            }
        });
    }

    /** Starts using a local replica. Must be called on the event loop. */
    void localAdded(ShardEndpoint endpoint) {
        loop.assertInLoop();
        attempts.local(endpoint);
    }

    /** Stops using the local replica. Must be called on the event loop. */
    void localGone() {
        loop.assertInLoop();
        attempts.local(null);
        route.forget(self);
    }

    /** Fails all operations in progress. Must be called on the event loop. */
    void close(String reason) {
        closed = true;
        increments.flush();
        for (ShardOperation operation : pending.all()) {
            if (operation.done) {
                continue;
            }
            boolean maybeApplied = operation.mayHaveTakenEffect();
            operation.done = true;
            admission.release(operation);
            window.remove(operation);
            operation.fail(RoutingFailures.of(maybeApplied, failures.where() + ": " + reason));
        }
        pending.clear();
        session.clear();
    }
}
