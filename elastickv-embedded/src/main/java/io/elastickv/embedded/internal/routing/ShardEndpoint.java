package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Query;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.RangeQuery;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.ProposalCallback;
import io.elastickv.embedded.internal.raft.ReadCallback;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The service of the local replica of one shard: proposes commands and answers queries, for the local router as for
 * forwarded ones. Called on the group's loop, but for {@link #queryLocally}.
 */
public final class ShardEndpoint {

    private static final Logger LOG = LoggerFactory.getLogger(ShardEndpoint.class);
    /** Reading so many keys is better not done on an event loop. */
    private static final int MANY_KEYS = 256;

    /** Told the outcome of a query, exactly once, on any thread; must not block. */
    interface QueryReply {
        /** The answer. */
        void answered(QueryResult result);

        /** No answer. */
        void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint);
    }

    private final ReplicaGroup group;
    private final ShardStateMachine stateMachine;
    private final Executor readers;
    private final KeyRelief relief;

    /**
     * Makes the service.
     *
     * @param readers runs queries that may take long
     */
    public ShardEndpoint(ReplicaGroup group, ShardStateMachine stateMachine, Executor readers) {
        this.group = group;
        this.stateMachine = stateMachine;
        this.readers = readers;
        this.relief = new KeyRelief(stateMachine.meter()::lastReading);
    }

    /** The replica. */
    public ReplicaGroup group() {
        return group;
    }

    /**
     * These keys are relieved from now on, and no others: their writes are admitted by a token bucket each. On the
     * loop.
     */
    public void relieve(Collection<Bytes> keys) {
        relief.relieve(keys, group.loop().nowNanos());
    }

    /** The keys that are relieved now. On the loop. */
    public Set<Bytes> relieved() {
        return relief.keys();
    }

    /** Proposes a command; {@code envelope} passes to the log. The result given to the callback is a CommandResult. */
    public void write(byte[] envelope, ProposalCallback callback) {
        boolean restricted =
                !relief.isEmpty() || !stateMachine.system().reservations.isEmpty();
        if (restricted && group.status().role() == Role.LEADER && !admits(envelope)) {
            callback.notProposed(ProposalCallback.Refusal.OVERLOADED, null);
            return;
        }
        CommandCodec.stampTime(envelope, group.clockMillis());
        group.propose(envelope, callback);
    }

    private boolean admits(byte[] envelope) {
        Command command = CommandCodec.decode(envelope).command();
        return !stateMachine.system().reservations.delays(command, group.clockMillis())
                && (relief.isEmpty() || relief.admits(command, group.loop().nowNanos()));
    }

    /** Answers {@code query} with a state that contains everything acknowledged before this call. */
    void query(Query query, QueryReply reply) {
        group.read(new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                Supplier<QueryResult> work = () -> stateMachine.query(query, leaderWallMillis);
                run(
                        query,
                        work,
                        LongPoll.mayWait(query)
                                ? new LongPoll(group.loop(), stateMachine, query, reply, () -> answer(work, reply))
                                : reply);
            }

            @Override
            public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                reply.refused(reason, leaderHint);
            }
        });
    }

    /** Answers {@code query} with the state as it is; on any thread. */
    void queryLocally(Query query, QueryReply reply) {
        if (group.status().failed() || group.status().stateLost()) {
            reply.refused(ProposalCallback.Refusal.FAILED, null);
            return;
        }
        run(query, () -> stateMachine.queryLocal(query, group.loop().wallMillis()), reply);
    }

    private void run(Query query, Supplier<QueryResult> work, QueryReply reply) {
        if (!takesLong(query)) {
            answer(work, reply);
            return;
        }
        try {
            readers.execute(() -> answer(work, reply));
        } catch (RejectedExecutionException e) {
            LOG.debug("rejected a query because the node is closing", e);
            reply.refused(ProposalCallback.Refusal.FAILED, null);
        }
    }

    private boolean takesLong(Query query) {
        return !stateMachine.isInMemory(query)
                || query instanceof Query.Scan
                || query instanceof SlotQuery.Entries
                || (query instanceof RangeQuery
                        && !(query instanceof RangeQuery.Page page && page.limit() <= MANY_KEYS))
                || query instanceof Query.SlotKeys
                || query instanceof Query.RandomKey
                || (query instanceof Query.GetMany many && many.keys().size() > MANY_KEYS);
    }

    private void answer(Supplier<QueryResult> work, QueryReply reply) {
        QueryResult result;
        try {
            result = work.get();
        } catch (RuntimeException e) {
            LOG.warn("{}: a query failed", GroupName.of(group.groupId()), e);
            reply.refused(ProposalCallback.Refusal.FAILED, null);
            return;
        }
        reply.answered(result);
    }
}
