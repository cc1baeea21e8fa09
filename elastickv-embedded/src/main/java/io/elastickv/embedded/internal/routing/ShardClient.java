package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandLimits;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.KeyLockQuery;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.RangeQuery;
import io.elastickv.embedded.internal.command.TransactionQuery;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's operations to one shard, and retries them until they have a result. The client runs on the event
 * loop of the local replica if there is one, so that a command for a local leader changes threads only once.
 *
 * <p>If an operation's slot moves to another shard, the operation continues there (ADR 0014). A command that may have
 * been applied keeps its session and sequence number, because the new owner has a copy of the session's results. Such a
 * command stays in the session's window until it ends, so that no other command acknowledges it. A command that has
 * certainly not been applied gets a new number at the new shard.
 */
final class ShardClient implements EventLoop.Ticker, Attempts.Outcomes {

    private static final Logger LOG = LoggerFactory.getLogger(ShardClient.class);
    private static final byte[] NO_ENVELOPE = {};
    private static final long ATTEMPT_TIMEOUT_NANOS = 2_000_000_000L;

    /**
     * The pause between the attempts of a large write that waits for a lock, in which other large writes can be sent.
     */
    private static final long LARGE_WRITE_PAUSE_NANOS = 20_000_000L;

    /** After this many failed attempts to reach the leader, a transaction continues without its key locks. */
    private static final int KEY_LOCK_ATTEMPTS = 6;

    private final String self;
    private final ShardRoute route;
    private final EventLoop loop;
    private final Admission admission;
    private final Routes routes;
    private final Backoff backoff;
    private final Attempts attempts;
    private final PendingOperations pending;
    private final ClientSession session;
    private final Failures failures;
    private boolean retired;
    private boolean closed;
    private volatile boolean left;

    ShardClient(
            String self,
            ShardRoute route,
            EventLoop loop,
            Attempts.Calls calls,
            Admission admission,
            Routes routes,
            Backoff backoff,
            @Nullable ShardEndpoint local) {
        this.self = self;
        this.route = route;
        this.loop = loop;
        this.admission = admission;
        this.routes = routes;
        this.backoff = backoff;
        this.attempts = new Attempts(self, route, loop, calls, routes, this, local);
        this.pending = new PendingOperations(loop, this);
        this.session = new ClientSession(self, route, loop, this);
        this.failures = new Failures(self, route);
    }

    EventLoop loop() {
        return loop;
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

    boolean isClosed() {
        return closed;
    }

    /** Returns whether the shard no longer owns any slots. */
    boolean isRetired() {
        return retired;
    }

    /** Starts an operation, or continues an operation from another shard. Must be called on the event loop. */
    void take(ShardOperation operation) {
        if (closed) {
            admission.release(operation);
            operation.done = true;
            boolean maybeApplied = operation instanceof ShardOperation.Write write && write.maybeApplied;
            operation.fail(Failures.of(maybeApplied, "node " + self + " is closed"));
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
        } else {
            attempt(operation);
        }
    }

    /** Makes one attempt of an operation that this client holds. Must be called on the event loop. */
    void attempt(ShardOperation operation) {
        ShardClient owner = ownerOf(operation);
        if (owner != this) {
            move(operation, owner);
            return;
        }
        long now = loop.nowNanos();
        if (now - operation.deadlineNanos >= 0) {
            expire(operation); // The caller has stopped waiting, so an attempt would only add load.
            return;
        }
        if (operation instanceof ShardOperation.Write write) {
            if (!admission.maySend(write)) {
                write.overloaded = true;
                write.lastProblem = "the write was waiting for other large writes from this node";
                retryIn(write, backoff.afterAttempt(1, true));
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
        operation.attemptDeadlineNanos = now + ATTEMPT_TIMEOUT_NANOS;
        long timeoutNanos = Math.max(1, Math.min(ATTEMPT_TIMEOUT_NANOS, operation.deadlineNanos - now));
        if (operation instanceof ShardOperation.Write write) {
            attempts.write(write, envelope, timeoutNanos);
        } else {
            attempts.read((ShardOperation.Read) operation, timeoutNanos);
        }
    }

    // ---- operations whose slot has moved

    private ShardClient ownerOf(ShardOperation operation) {
        if (operation.slot == ShardOperation.NO_SLOT) {
            return this;
        }
        RouteTable table = routes.table();
        ShardClient owner = table == null ? null : table.ofSlot(operation.slot).client();
        return owner == null ? this : owner;
    }

    private static boolean isDivided(ShardOperation operation) {
        return operation instanceof ShardOperation.Read read && read.dividedBy != null;
    }

    private void move(ShardOperation operation, ShardClient owner) {
        pending.remove(operation);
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
            boolean maybeApplied = operation instanceof ShardOperation.Write write && write.maybeApplied;
            operation.done = true;
            admission.release(operation);
            operation.fail(Failures.of(maybeApplied, "node " + self + " is closed"));
        }
        session.admitWaiting();
        leaveIfDone();
    }

    private void onWrongShard(ShardOperation operation) {
        if (isDivided(operation)) {
            if (routes.table() != ((ShardOperation.Read) operation).dividedBy) {
                divideAgain((ShardOperation.Read) operation);
                return;
            }
        } else {
            ShardClient owner = ownerOf(operation);
            if (owner != this) {
                move(operation, owner);
                return;
            }
        }
        operation.misses++;
        operation.lastProblem = "the slot has moved to another shard, and its new owner is not known yet";
        routes.isStale(operation.slot);
        retryIn(operation, backoff.afterMiss(operation.misses));
    }

    private void divideAgain(ShardOperation.Read read) {
        finish(read);
        read.completion.success(new QueryResult.WrongShard(route.ownershipEpoch()));
    }

    /**
     * Moves the operations whose slots now belong to other shards. An operation with a pending attempt stays until the
     * attempt ends, because the answer usually shows whether the operation had an effect. Must be called on the event
     * loop.
     */
    void routesChanged() {
        for (ShardOperation operation : pending.all()) {
            if (operation.done || operation.holder != this || operation.attemptPending) {
                continue;
            }
            if (isDivided(operation)) {
                if (retired || operation.misses > 0) {
                    divideAgain((ShardOperation.Read) operation);
                }
            } else {
                ShardClient owner = ownerOf(operation);
                if (owner != this) {
                    move(operation, owner);
                }
            }
        }
    }

    /**
     * Moves current and future operations to other shards, because this shard no longer owns any slots. Must be called
     * on the event loop.
     */
    void retire() {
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

    // ---- answers

    @Override
    public void onWriteAnswer(
            ShardOperation.Write write,
            int attempt,
            Status status,
            @Nullable String hint,
            @Nullable CommandResult result) {
        if (write.holder != this) {
            return; // The command has moved to another shard, which treats this attempt as unknown.
        }
        if (status == Status.UNKNOWN) {
            write.maybeApplied = true;
        }
        boolean misses = result instanceof CommandResult.WrongShard && write.slot != ShardOperation.NO_SLOT;
        if (write.done || (attempt != write.currentAttempt && (result == null || misses))) {
            return;
        }
        write.attemptPending = false;
        if (misses || status == Status.WRONG_SHARD) {
            onWrongShard(write);
        } else if (result == null) {
            retry(write, status, hint);
        } else if (result instanceof CommandResult.SessionUnknown) {
            onSessionUnknown(write);
        } else if (result instanceof CommandResult.OutcomeForgotten) {
            finish(write);
            write.fail(new OutcomeUnknownException(
                    failures.where() + ": the write was retried, but the shard has discarded its result;"
                            + " read the data to find out whether the write took effect"));
        } else {
            finish(write);
            succeed(write, write.completion, result);
        }
    }

    @Override
    public void onStillWaiting(ShardOperation operation, int attempt, long ticket) {
        if (!isStillAt(operation, attempt)) {
            return;
        }
        operation.attemptPending = false;
        operation.attemptsHere = 0;
        operation.ticket = ticket;
        failures.note(operation, Status.WAITING, attempts.lastAsked());
        if (ticket == WaitTerms.NO_TICKET) {
            // Another attempt might not be answered before the deadline, which would make the outcome unknown.
            retryIn(operation, operation.deadlineNanos - loop.nowNanos());
        } else {
            boolean large = operation instanceof ShardOperation.Write write && write.sendingBytes > 0;
            retryIn(operation, large ? LARGE_WRITE_PAUSE_NANOS : 0);
        }
    }

    @Override
    public void onConflict(ShardOperation.Write write, int attempt, Blocker blocker) {
        if (!isStillAt(write, attempt)) {
            return;
        }
        write.attemptPending = false;
        if (write.maybeApplied) {
            write.needsResultFromLog = true;
            attempt(write);
        } else {
            finish(write);
            succeed(write, write.completion, new CommandResult.Blocked(blocker));
        }
    }

    /** Handles the answer that the shard does not know the command's session. */
    private void onSessionUnknown(ShardOperation.Write write) {
        session.unknown(write.sessionId);
        if (write.maybeApplied) {
            // An earlier attempt may have taken effect before the session was forgotten.
            finish(write);
            write.fail(new OutcomeUnknownException(
                    failures.where() + ": the client session expired while the write was being retried;"
                            + " read the data to find out whether the write took effect"));
        } else {
            session.giveBack(write);
            attempt(write);
        }
        session.admitWaiting();
    }

    @Override
    public void onReadAnswer(
            ShardOperation.Read read, int attempt, Status status, @Nullable String hint, @Nullable QueryResult result) {
        if (read.holder != this || read.done || (attempt != read.currentAttempt && result == null)) {
            return;
        }
        boolean misses = status == Status.WRONG_SHARD
                || (result instanceof QueryResult.WrongShard
                        && (read.slot != ShardOperation.NO_SLOT || isDivided(read)));
        if (misses && attempt != read.currentAttempt) {
            return;
        }
        read.attemptPending = false;
        if (misses) {
            onWrongShard(read);
        } else if (result == null && read.query instanceof KeyLockQuery && read.attemptsHere >= KEY_LOCK_ATTEMPTS) {
            finish(read);
            succeed(read, read.completion, new QueryResult.Locked(true, true));
        } else if (result == null) {
            retry(read, status, hint);
        } else if (result instanceof QueryResult.Blocked && !read.atLeader) {
            read.atLeader = true;
            attempt(read);
        } else if (result instanceof QueryResult.NeedsTime needsTime) {
            advanceTime(read, needsTime.millis());
        } else {
            finish(read);
            succeed(read, read.completion, result);
        }
    }

    /**
     * Delivers a result. If that fails, for example for lack of memory, the operation fails so that its caller does not
     * wait forever.
     */
    private <T> void succeed(ShardOperation operation, Completion<T> completion, T result) {
        try {
            completion.success(result);
        } catch (RuntimeException | Error e) {
            LOG.error("{}: could not deliver a result to the caller", failures.where(), e);
            operation.fail(Failures.of(
                    operation instanceof ShardOperation.Write,
                    failures.where() + ": could not deliver the result to the caller: " + e));
        }
    }

    /**
     * Records an expiry in the log and then repeats the query. The query has found a key that has expired by the
     * leader's clock but not by the log time. Without the log entry, a replica with a slower clock could still return
     * the key later.
     */
    private void advanceTime(ShardOperation.Read read, long millis) {
        int asked = read.currentAttempt;
        take(new ShardOperation.Write(
                ShardOperation.NO_SLOT,
                new Command.AdvanceTime(millis),
                loop.nowNanos(),
                read.deadlineNanos,
                new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        if (isStillAt(read, asked)) {
                            if (read.query instanceof RangeQuery.InSlot range) {
                                read.query = range.asOf(millis);
                            } else if (read.query instanceof TransactionQuery.Read snapshot) {
                                read.query = snapshot.asOf(millis);
                            }
                            attempt(read);
                        }
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        if (isStillAt(read, asked)) {
                            finish(read);
                            read.fail(new UnavailableException(failures.where()
                                    + ": the read found an expired key, but could not record the expiry in the log: "
                                    + failure.getMessage()));
                        }
                    }
                }));
    }

    private boolean isStillAt(ShardOperation operation, int attempt) {
        return operation.holder == this && !operation.done && operation.currentAttempt == attempt;
    }

    private void retry(ShardOperation operation, Status status, @Nullable String hint) {
        failures.note(operation, status, attempts.lastAsked());
        String leader = route.leader();
        // Retry immediately only if another node has named the leader. An overloaded leader names itself.
        boolean better = (status == Status.NOT_LEADER || status == Status.NOT_HERE)
                && hint != null
                && hint.equals(leader)
                && operation.attemptsHere <= 3;
        if (better || ownerOf(operation) != this) {
            attempt(operation);
        } else {
            retryIn(operation, backoff.afterAttempt(operation.attemptsHere, operation.overloaded));
        }
    }

    private void retryIn(ShardOperation operation, long nanos) {
        if (operation instanceof ShardOperation.Write write) {
            admission.sent(write);
            if (write.home == session && !write.maybeApplied) {
                session.giveBack(write);
                session.admitWaiting();
            }
        }
        pending.retryIn(operation, nanos);
    }

    private void finish(ShardOperation operation) {
        operation.done = true;
        admission.release(operation);
        pending.remove(operation);
        if (operation instanceof ShardOperation.Write write) {
            session.ended(write);
        }
        session.admitWaiting();
        leaveIfDone();
    }

    @Override
    public void tick(long nowNanos) {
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
            } else {
                if (operation.attemptPending && operation instanceof ShardOperation.Write write) {
                    write.maybeApplied = true;
                }
                attempt(operation);
            }
        }
        session.forgetEnded();
    }

    private void expire(ShardOperation operation) {
        ElastickvException failure = failures.timedOut(operation, session.isOpen());
        finish(operation);
        operation.fail(failure);
    }

    /**
     * Lets the attempts at the former leader, which may be dead or cut off, time out early. Sessions make the retries
     * safe. May be called from any thread.
     */
    void leaderLearned() {
        loop.executeUnlessEnded(() -> pending.leaderChanged(route.leader()));
    }

    /** Starts using a local replica. Must be called on the event loop. */
    void localAdded(ShardEndpoint endpoint) {
        attempts.local(endpoint);
    }

    /** Stops using the local replica. Must be called on the event loop. */
    void localGone() {
        attempts.local(null);
        route.forget(self);
    }

    /** Fails all operations in progress. Must be called on the event loop. */
    void close(String reason) {
        closed = true;
        for (ShardOperation operation : pending.all()) {
            if (operation.done) {
                continue;
            }
            boolean maybeApplied = operation instanceof ShardOperation.Write write
                    && (write.maybeApplied || (write.attemptPending && write.attempts > 0));
            operation.done = true;
            admission.release(operation);
            operation.fail(Failures.of(maybeApplied, failures.where() + ": " + reason));
        }
        pending.clear();
        session.clear();
    }
}
