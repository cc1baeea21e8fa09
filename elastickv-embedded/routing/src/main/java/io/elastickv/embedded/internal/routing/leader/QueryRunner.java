package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.QueryReply;
import io.elastickv.embedded.internal.shard.Prefetch;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateDiscardedException;
import io.elastickv.embedded.internal.storage.AwaitedReads;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.DiskAccess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the queries of a replica, and moves them to another thread if they may take long or need the disk. */
final class QueryRunner {
    /** An endpoint logs under one name, to which logging configurations refer. */
    private static final Logger LOG = LoggerFactory.getLogger(ShardEndpoint.class);

    private final Replica group;
    private final ShardStateMachine stateMachine;
    private final Executor readers;
    private final AtomicInteger inBackground = new AtomicInteger();
    private final OncePerInterval queryWarnings = new OncePerInterval(Duration.ofMinutes(1));

    QueryRunner(Replica group, ShardStateMachine stateMachine, Executor readers) {
        this.group = group;
        this.stateMachine = stateMachine;
        this.readers = readers;
    }

    /** Runs the query of {@code caller}, and passes the outcome to {@code reply}. */
    void run(Query query, Supplier<QueryResult> work, QueryReply caller, QueryReply reply) {
        DiskAccess disk = stateMachine.store().disk();
        Execution execution = query.execution();
        if (execution == Execution.SLOW) {
            answerOn(disk == null ? readers : disk.scanners(), whileAwaited(work, caller), reply);
        } else if (disk == null) {
            answer(work, reply);
        } else if (execution == Execution.ON_LOOP || execution == Execution.LONG_POLL) {
            // These queries use state that belongs to the event loop, so only their reads move to another thread.
            CompletableFuture<?> loaded = Prefetch.beforeAnswering(stateMachine.state(), disk, query);
            if (loaded == null) {
                answer(work, reply);
            } else {
                var _ = loaded.whenComplete(
                        (result, failure) -> answerOn(group.loop()::executeUnlessEnded, work, reply));
            }
        } else if (!answer(() -> CachedReads.call(work), reply)) {
            answerOn(disk.readers(), whileAwaited(work, caller), reply);
        }
    }

    private static Supplier<QueryResult> whileAwaited(Supplier<QueryResult> work, QueryReply caller) {
        BooleanSupplier awaited = caller.beginSlowRead();
        return () -> AwaitedReads.call(awaited, work);
    }

    boolean anyRunsInBackground() {
        return inBackground.get() > 0;
    }

    private void answerOn(Executor executor, Supplier<QueryResult> work, QueryReply reply) {
        try {
            executor.execute(() -> {
                inBackground.incrementAndGet();
                try {
                    answer(work, reply);
                } finally {
                    inBackground.decrementAndGet();
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("rejected a query because the node is closing", e);
            reply.refused(ProposalCallback.Refusal.FAILED, null);
        }
    }

    /** Runs a query and replies. Returns false without a reply if the query needs data that is not cached. */
    boolean answer(Supplier<QueryResult> work, QueryReply reply) {
        QueryResult result;
        try {
            result = work.get();
        } catch (CachedReads.Miss e) {
            return false;
        } catch (AwaitedReads.Abandoned e) {
            reply.refused(ProposalCallback.Refusal.OVERLOADED, null);
            return true;
        } catch (RuntimeException | OutOfMemoryError e) {
            // A storage that has failed makes every waiting query fail for the same reason.
            if (!(e instanceof StateDiscardedException) && queryWarnings.tryAcquire(System.nanoTime())) {
                LOG.warn(
                        "{}: a query failed; further failures are not logged for a minute",
                        GroupName.of(group.groupId()),
                        e);
            }
            reply.refused(ProposalCallback.Refusal.FAILED, null); // The caller asks another replica.
            return true;
        }
        reply.answered(result);
        return true;
    }
}
