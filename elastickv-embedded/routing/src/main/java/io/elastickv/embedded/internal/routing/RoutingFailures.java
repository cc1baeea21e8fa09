package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import java.time.Duration;

/** Builds the exceptions for failed operations, which name the shard, the cause and the possible effect. */
public final class RoutingFailures {

    private static final Duration RETRY_AFTER = Duration.ofMillis(20);

    private final String self;
    private final ShardRoute route;
    private final Routes routes;

    RoutingFailures(String self, ShardRoute route, Routes routes) {
        this.routes = routes;
        this.self = self;
        this.route = route;
    }

    public static ElastickvException of(boolean maybeApplied, String message) {
        return maybeApplied ? new OutcomeUnknownException(message) : new UnavailableException(message);
    }

    /** Describes the shard, this node and the leader, for the beginning of a message. */
    String where() {
        String leader = route.leader();
        return GroupName.of(route.id()) + " via node " + self + " (leader " + (leader == null ? "unknown" : leader)
                + ")";
    }

    /** Records why an attempt failed, for the error message in case no later attempt succeeds. */
    void note(ShardOperation operation, Status status, String lastAsked) {
        operation.overloaded = status == Status.OVERLOADED;
        switch (status) {
            case NOT_LEADER -> operation.lastProblem = "no leader is known; the last request went to " + lastAsked;
            case OVERLOADED ->
                operation.lastProblem =
                        "the leader has too many pending requests, or its log is waiting for the disk, for free"
                                + " space or for a file descriptor,"
                                + " or it is a disposable node that is stopping or must first reach its meeting place";
            case UNKNOWN -> {
                if (operation.lastProblem.isEmpty()) {
                    operation.lastProblem = "the leader was lost while the request was in progress";
                }
            }
            case NOT_HERE -> operation.lastProblem = "the request reached a node that has no replica";
            case WAITING -> {
                // If a transaction times out while waiting for its key locks, report an overload, because the cause is
                // contention.
                operation.overloaded =
                        operation instanceof ShardOperation.Read read && read.query.execution() == Execution.LOCK_TABLE;
                operation.lastProblem = "a key is locked by a transaction that was not committed or aborted in time;"
                        + " check that all shards are available, and retry";
            }
            case FAILED, MALFORMED, OK, WRONG_SHARD, CONFLICT -> {
                // The caller has already set lastProblem if the cause is known.
            }
        }
    }

    OverloadedException backlogTooLong() {
        return new OverloadedException(
                where() + ": more operations are waiting than the shard can serve within the timeout;"
                        + " retry later, or start fewer operations at a time",
                RETRY_AFTER);
    }

    /** Returns the exception for an operation that has reached its deadline. */
    ElastickvException timedOut(ShardOperation operation, boolean hasSession) {
        boolean maybeApplied = operation.mayHaveTakenEffect();
        if (operation.lastProblem.isEmpty()) {
            boolean busy = operation.attempts == 0 && hasSession;
            operation.overloaded = busy;
            operation.lastProblem = busy
                    ? "this node was too busy to send the request"
                    : route.leader() == null ? "no leader is known" : "the leader has not answered";
        }
        long millis = (operation.deadlineNanos - operation.startNanos) / 1_000_000;
        String message = where() + ": no answer within " + millis + " ms (" + operation.attempts + " attempts; "
                + routes.obstacle().orElse(operation.lastProblem) + ")";
        String trouble = route.trouble();
        if (trouble != null) {
            message += "; " + trouble;
        }
        return operation.overloaded && !maybeApplied
                ? new OverloadedException(message, RETRY_AFTER)
                : of(maybeApplied, message);
    }
}
