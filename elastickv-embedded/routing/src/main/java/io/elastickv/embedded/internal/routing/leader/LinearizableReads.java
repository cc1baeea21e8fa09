package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.raft.ReadLease;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.QueryReply;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.ReadReply;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers linearizable queries at a replica, under its lease or after asking the leader for a read index. */
final class LinearizableReads {
    private final Replica group;
    private final ShardStateMachine stateMachine;
    private final LeaderQueue queue;
    private final QueryRunner runner;

    LinearizableReads(Replica group, ShardStateMachine stateMachine, LeaderQueue queue, QueryRunner runner) {
        this.group = group;
        this.stateMachine = stateMachine;
        this.queue = queue;
        this.runner = runner;
    }

    /** Starts a read. Must be called on the group's event loop. */
    void start(Query query, boolean mayUseLease, WaitTerms terms, ReadReply reply) {
        new Read(query, terms, reply).start(mayUseLease);
    }

    /** Starts a long poll at the leader, whose answer may be outdated. Must be called on the group's event loop. */
    void startUnconfirmed(Query poll, WaitTerms terms, ReadReply reply) {
        new Read(poll, terms, reply).ready(group.clockMillis());
    }

    /**
     * Runs a query once the replica has reached the read index. If a prepared transaction has locked one of the query's
     * keys, the query waits for that transaction.
     */
    private final class Read implements ReadCallback, QueryReply {
        private final Query query;
        private final WaitTerms terms;
        private final ReadReply reply;
        private boolean underLease;

        Read(Query query, WaitTerms terms, ReadReply reply) {
            this.query = query;
            this.terms = terms;
            this.reply = reply;
        }

        void start(boolean mayUseLease) {
            LeaseKeeper leases = mayUseLease && ChangedParts.isLeasable(query) ? group.leases() : null;
            ReadLease lease = leases == null ? null : leases.validLease();
            if (leases == null) {
                askLeader();
            } else if (lease == null) {
                leases.countMiss();
                askLeader();
            } else {
                leases.countRead();
                underLease = true;
                long index = ChangedParts.indexFor(query, lease);
                long readMillis = lease.readMillis();
                leases.await(index, () -> ready(readMillis), this::askLeader);
            }
        }

        private void askLeader() {
            underLease = false;
            group.read(this);
        }

        @Override
        public void ready(long leaderWallMillis) {
            Supplier<QueryResult> work = () -> stateMachine.query(query, leaderWallMillis);
            runner.run(
                    query,
                    work,
                    reply,
                    query.execution() == Execution.LONG_POLL
                            ? new LongPoll(group.loop(), stateMachine, query, reply, () -> runner.answer(work, reply))
                            : this);
        }

        @Override
        public void answered(QueryResult result) {
            if (underLease && result instanceof QueryResult.NeedsTime) {
                // The lease's time is only an upper bound of the leader's time, and no key may expire early.
                group.loop().executeUnlessEnded(this::askLeader);
                return;
            }
            if (result instanceof QueryResult.Blocked blocked) {
                group.loop().executeUnlessEnded(() -> queue.awaitIntent(query, blocked, terms, reply, this::runAgain));
                return;
            }
            if (terms.ticket() != WaitTerms.NO_TICKET) {
                group.loop().executeUnlessEnded(() -> queue.leave(terms.ticket()));
            }
            reply.answered(result);
        }

        /** Repeats the query. The replica's state only moves forward, so the query needs no new read index. */
        private void runAgain(QueryReply next) {
            long nowMillis = group.clockMillis();
            runner.run(query, () -> stateMachine.query(query, nowMillis), reply, next);
        }

        @Override
        public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
            reply.refused(reason, leaderHint);
        }

        @Override
        public void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
            reply.refused(reason, leaderHint);
        }
    }
}
