package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what follows an attempt of a {@link ShardClient}: the operation ends, is sent again, or moves to another
 * shard. Must be used on the client's event loop.
 */
final class AnswerHandler {

    private static final Logger LOG = LoggerFactory.getLogger(AnswerHandler.class);

    /** After this many failed attempts to reach the leader, a transaction continues without its key locks. */
    private static final int KEY_LOCK_ATTEMPTS = 6;

    /** The replication factor of most shards. */
    private static final int TYPICAL_REPLICAS = 3;

    private final ShardClient client;
    private final RoutingFailures failures;
    private final LongUnaryOperator jitter;

    AnswerHandler(ShardClient client, RoutingFailures failures, LongUnaryOperator jitter) {
        this.client = client;
        this.failures = failures;
        this.jitter = jitter;
    }

    /** Called when an attempt of a command has ended. The result is null unless the status is OK. */
    void onWriteAnswer(
            ShardOperation.Write write,
            int attempt,
            Status status,
            @Nullable String hint,
            @Nullable CommandResult result) {
        if (write.holder != client) {
            return; // The command has moved to another shard, which treats this attempt as unknown.
        }
        if (result != null) {
            client.served(write);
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
            client.onWrongShard(write);
        } else if (result == null) {
            retry(write, status, hint);
        } else if (result instanceof CommandResult.SessionUnknown) {
            onSessionUnknown(write);
        } else if (result instanceof CommandResult.OutcomeForgotten) {
            client.finish(write);
            write.fail(new OutcomeUnknownException(
                    failures.where() + ": the write was retried, but the shard has discarded its result;"
                            + " read the data to find out whether the write took effect"));
        } else {
            client.finish(write);
            succeed(write, write.completion, result);
        }
    }

    /**
     * Called if the request is still in the leader's queue after the maximum waiting time of one attempt (see
     * {@link WaitTerms}).
     */
    void onStillWaiting(ShardOperation operation, int attempt, long ticket) {
        if (!isCurrent(operation, attempt)) {
            return;
        }
        operation.attemptPending = false;
        operation.attemptsHere = 0;
        client.served(operation);
        operation.ticket = ticket;
        operation.ownCause = WaitCause.LOCK;
        failures.note(operation, Status.WAITING, client.lastAsked());
        if (ticket == WaitTerms.NO_TICKET) {
            // The operation is still blocked, and the leader has dropped it from the wait queue because its deadline is
            // near. Wait for the deadline without sending the operation again, so that it fails with a known outcome.
            // Another attempt could still be unanswered at the deadline, and the caller would then not know whether the
            // operation had an effect.
            client.retryIn(operation, operation.deadlineNanos - client.loop().nowNanos());
        } else {
            // A large write pauses while it waits for a lock, so that this node can send other large writes.
            boolean large = operation instanceof ShardOperation.Write write && write.sendingBytes > 0;
            client.retryIn(operation, large ? Backoff.QUICK.firstNanos() : 0);
        }
    }

    /**
     * Called if the leader has not proposed the command, because the command's transaction must give up in favor of
     * another transaction.
     */
    void onConflict(ShardOperation.Write write, int attempt, Blocker blocker) {
        if (!isCurrent(write, attempt)) {
            return;
        }
        write.attemptPending = false;
        client.served(write);
        if (write.maybeApplied) {
            write.needsResultFromLog = true;
            client.attempt(write);
        } else {
            client.finish(write);
            succeed(write, write.completion, new CommandResult.Blocked(blocker));
        }
    }

    /** Handles the answer that the shard does not know the command's session. */
    private void onSessionUnknown(ShardOperation.Write write) {
        client.session().unknown(write.sessionId);
        if (write.maybeApplied) {
            // An earlier attempt may have taken effect before the session was forgotten.
            client.finish(write);
            write.fail(new OutcomeUnknownException(
                    failures.where() + ": the client session expired while the write was being retried;"
                            + " read the data to find out whether the write took effect"));
        } else {
            client.session().giveBack(write);
            client.attempt(write);
        }
        client.session().admitWaiting();
    }

    /** Called when an attempt of a query has ended. The result is null unless the status is OK. */
    void onReadAnswer(
            ShardOperation.Read read, int attempt, Status status, @Nullable String hint, @Nullable QueryResult result) {
        if (read.holder != client || read.done || (attempt != read.currentAttempt && result == null)) {
            return;
        }
        boolean misses = status == Status.WRONG_SHARD
                || (result instanceof QueryResult.WrongShard
                        && (read.slot != ShardOperation.NO_SLOT || ShardClient.isDivided(read)));
        if (misses && attempt != read.currentAttempt) {
            return;
        }
        read.attemptPending = false;
        if (result != null && (read.maxStalenessNanos == 0 || read.attemptsHere > 1)) {
            client.served(read);
        }
        if (misses) {
            client.onWrongShard(read);
        } else if (result == null
                && read.query.execution() == Execution.LOCK_TABLE
                && read.attemptsHere >= KEY_LOCK_ATTEMPTS) {
            client.finish(read);
            succeed(read, read.completion, new QueryResult.Locked(true, true));
        } else if (result == null) {
            retry(read, status, hint);
        } else if (result instanceof QueryResult.Blocked && !read.atLeader) {
            read.atLeader = true;
            client.attempt(read);
        } else if (result instanceof QueryResult.NeedsTime needsTime) {
            advanceTime(read, needsTime.millis());
        } else {
            client.finish(read);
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
            operation.fail(RoutingFailures.of(
                    operation instanceof ShardOperation.Write,
                    failures.where() + ": could not deliver the result to the caller: " + e));
        }
    }

    /**
     * Writes a timestamp to the shard's log so that a key counts as expired on all replicas, and then repeats the query
     * that found the key.
     *
     * <p>A query may report a key as expired only after the shard's log has a timestamp at or after the expiry time.
     * The leader's clock alone is not enough. A replica with a slower clock could otherwise return the key after a
     * client had already seen it expire.
     */
    private void advanceTime(ShardOperation.Read read, long millis) {
        int asked = read.currentAttempt;
        client.take(new ShardOperation.Write(
                ShardOperation.NO_SLOT,
                new Command.AdvanceTime(millis),
                client.loop().nowNanos(),
                read.deadlineNanos,
                new Completion<>() {
                    @Override
                    public void success(CommandResult result) {
                        if (isCurrent(read, asked)) {
                            read.query = read.query.asOf(millis);
                            client.attempt(read);
                        }
                    }

                    @Override
                    public void failure(ElastickvException failure) {
                        if (isCurrent(read, asked)) {
                            client.finish(read);
                            read.fail(new UnavailableException(failures.where()
                                    + ": the read found an expired key, but could not record the expiry in the log: "
                                    + failure.getMessage()));
                        }
                    }
                }));
    }

    /** Returns whether the operation is still at this shard, and has neither ended nor begun another attempt. */
    boolean isCurrent(ShardOperation operation, int attempt) {
        return operation.holder == client && !operation.done && operation.currentAttempt == attempt;
    }

    private void retry(ShardOperation operation, Status status, @Nullable String hint) {
        failures.note(operation, status, client.lastAsked());
        operation.ownCause = WaitCause.OTHER;
        String leader = client.route().leader();
        // Retry immediately only if the responding node has named a different node as the leader. A node that names
        // itself is an overloaded leader.
        boolean better = (status == Status.NOT_LEADER || status == Status.NOT_HERE)
                && hint != null
                && hint.equals(leader)
                && operation.attemptsHere <= 3;
        if (better || client.ownerOf(operation) != client) {
            client.attempt(operation);
        } else {
            // Unless the leader is overloaded, the delay doubles only after every replica has been tried once, because
            // the last replica may be the only one that knows the leader.
            long delayNanos = operation.overloaded
                    ? Backoff.BUSY.jitteredNanos(operation.attemptsHere, jitter)
                    : Backoff.NO_LEADER.jitteredNanos(operation.attemptsHere / TYPICAL_REPLICAS, jitter);
            client.retryIn(operation, delayNanos);
        }
    }
}
