package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.QueryReply;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.ReadReply;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A query that waits at the leader because a prepared transaction has locked one of the query's keys. The query waits
 * in the {@link LockTable}, and runs again when the transaction has released the lock. While the query runs again,
 * possibly on another thread, the query keeps its place in the table.
 */
final class BlockedQuery implements LockRequest.Caller, QueryReply {
    private final LeaderQueue queue;
    private final LockTable table;
    private final EventLoop loop;
    private final ReadReply reply;
    private final Consumer<QueryReply> run;
    private final LockRequest request;
    private QueryResult.@Nullable Blocked lastResult;

    /**
     * Creates the lock table entry for a query.
     *
     * @param run runs the query again
     */
    BlockedQuery(
            LeaderQueue queue,
            LockTable table,
            EventLoop loop,
            Query query,
            WaitTerms terms,
            ReadReply reply,
            Consumer<QueryReply> run) {
        this.queue = queue;
        this.table = table;
        this.loop = loop;
        this.reply = reply;
        this.run = run;
        this.request = new LockRequest(LockRequest.Kind.READ, QueryFootprints.ofRead(query), terms, this);
    }

    /** Waits for the prepared transaction that has blocked the query. Must be called on the event loop. */
    void await(QueryResult.Blocked blocked) {
        loop.assertInLoop();
        lastResult = blocked;
        table.awaitIntent(request, blocked.blocker());
        queue.scheduleTimers();
    }

    @Override
    public void proceed(LockRequest same) {
        run.accept(this);
    }

    @Override
    public void answered(QueryResult result) {
        unlessDropped(() -> {
            // A query that is still blocked normally waits until the lock table reports that the blocking transaction
            // has ended. That report cannot come for a transaction that the table does not know. If such an unknown
            // transaction has blocked the query twice in a row, return "blocked" to the caller instead of rerunning the
            // query endlessly.
            if (result instanceof QueryResult.Blocked again
                    && (!again.equals(lastResult) || table.hasIntent(again.blocker()))) {
                await(again);
            } else {
                leave();
                reply.answered(result);
            }
        });
    }

    @Override
    public void refused(Refusal reason, @Nullable String leaderHint) {
        unlessDropped(() -> {
            leave();
            reply.refused(reason, leaderHint);
        });
    }

    private void leave() {
        table.remove(request);
        queue.scheduleTimers();
    }

    /**
     * Runs the step on the event loop. The step is skipped if the lock table has meanwhile dropped the query and
     * answered the caller.
     */
    private void unlessDropped(Runnable step) {
        if (!loop.inLoop()) {
            loop.executeUnlessEnded(() -> runUnlessDropped(step));
        } else {
            runUnlessDropped(step);
        }
    }

    private void runUnlessDropped(Runnable step) {
        if (!request.removed) {
            step.run();
        }
    }

    @Override
    public void yieldTo(Blocker blocker) {
        reply.answered(new QueryResult.Blocked(blocker));
    }

    @Override
    public boolean reserveMemory() {
        return true; // The query consists of its keys, which the table counts.
    }

    @Override
    public void stillWaiting(long ticket) {
        if (request.terms.stated()) {
            reply.stillWaiting(ticket);
        } else {
            reply.answered(Objects.requireNonNull(lastResult));
        }
    }

    @Override
    public void refused(Refusal reason) {
        reply.refused(reason, null);
    }
}
