package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionPhase;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.routing.leader.LockRequest.Kind;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.QueryReply;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.ReadReply;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint.WriteReply;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a replica to its {@link LockTable}. While the replica is the leader, commands, blocked queries and lock
 * requests pass through the table, where they may have to wait. When the table has decided on a request, this class
 * proposes or answers the request. Must be used on the shard's event loop.
 */
public final class LeaderQueue implements EventLoop.Ticker, LockTable.Leader {

    /**
     * The number of low bits of a ticket that hold a request counter. The other bits hold the leader's term. A ticket
     * is the number that identifies a request's place in the queue.
     */
    private static final int TICKET_BITS = 36;

    private static final long NOT_LEADING = -1;

    private final Replica group;
    private final EventLoop loop;
    private final ShardStateMachine machine;
    private final LockTable table;
    private final ServiceGate gate;

    /**
     * The shard's prepared transactions, as last seen by this class. If the shard now has a different {@code Intents}
     * object, the shard's state was replaced and the lock table must be reset. The reference is weak so that the old
     * state can be garbage collected.
     */
    private WeakReference<Intents> knownIntents = new WeakReference<>(null);

    private long term = NOT_LEADING;
    private boolean ticking;
    private boolean alarmSet;
    private long alarmNanos;

    /** Counts the proposals whose keys the table does not track. */
    private long plainWrites;

    /**
     * How many of the proposals counted in {@link #plainWrites} are known to have ended. If the two counters are equal,
     * none of those proposals is in flight.
     */
    private long settledPlainWrites;

    public LeaderQueue(Replica group, ShardStateMachine machine, ServiceGate gate) {
        this.gate = gate;
        this.group = group;
        this.loop = group.loop();
        this.machine = machine;
        this.table = new LockTable(this, MemoryLimits.HERE.forwardedBytes());
    }

    @Override
    public long nowNanos() {
        return loop.nowNanos();
    }

    @Override
    public long nowMillis() {
        return Math.max(group.clockMillis(), machine.logTimeMillis());
    }

    @Override
    public Intents intents() {
        return machine.system().intents;
    }

    public int waiting() {
        return table.waiting();
    }

    /** Proposes a command as soon as nothing conflicts with it. */
    public void write(byte[] envelope, Command command, WaitTerms terms, WriteReply reply) {
        boolean transactional = command.phase() != TransactionPhase.NONE;
        if ((!transactional && table.isEmpty() && intents().isEmpty()) || !leads()) {
            proposePlain(envelope, reply);
            return;
        }
        Footprint footprint = Footprint.of(command);
        if (footprint.isEmpty()) {
            proposeForClient(envelope, transactional ? new TransactionStep(command, null, reply) : reply);
            return;
        }
        table.submit(new LockRequest(kindOf(command), footprint, terms, new Write(envelope, command, terms, reply)));
        scheduleTimers();
    }

    private Kind kindOf(Command command) {
        return switch (command.phase()) {
            case PREPARE -> Kind.PREPARE;
            case ONE_PHASE_COMMIT ->
                table.hasLocks(Objects.requireNonNull(command.transaction())) ? Kind.COMMIT : Kind.WRITE;
            case COMMIT -> Kind.COMMIT;
            case NONE, RESOLVE, FOLLOW_UP -> Kind.WRITE;
        };
    }

    private void proposePlain(byte[] envelope, ProposalCallback callback) {
        plainWrites++;
        proposeForClient(envelope, callback);
    }

    /** Checks the gate as late as possible, because a command may have waited in the table while the gate closed. */
    private void proposeForClient(byte[] envelope, ProposalCallback callback) {
        if (gate.isOpen()) {
            propose(envelope, callback);
        } else {
            callback.notProposed(Refusal.OVERLOADED, null);
        }
    }

    /** Proposes a command without consulting the table. */
    public void propose(byte[] envelope, ProposalCallback callback) {
        CommandCodec.stampTime(envelope, group.clockMillis());
        group.propose(envelope, callback);
    }

    /** Takes or releases key locks. */
    public void lock(KeyLockQuery query, WaitTerms terms, ReadReply reply) {
        ShardStateMachine.Ownership ownership = machine.ownership();
        if (!leads()) {
            group.wake();
            reply.refused(Refusal.NOT_LEADER, group.status().leader());
        } else if (!ownership.slots().contains(query.slot())) {
            reply.answered(new QueryResult.WrongShard(ownership.epoch()));
        } else if (query instanceof KeyLockQuery.Acquire acquire) {
            Kind kind = acquire.inOrder() ? Kind.ORDERED_LOCK : Kind.UNORDERED_LOCK;
            LockRequest request = new LockRequest(kind, QueryFootprints.ofLocks(acquire), terms, new Lock(reply));
            request.ageNanos = TimeUnit.MILLISECONDS.toNanos(acquire.ageMillis());
            table.submit(request);
        } else {
            table.unlock(query.owner());
            reply.answered(new QueryResult.Locked(false, false));
        }
        scheduleTimers();
    }

    /**
     * Lets a query wait for the prepared transaction that has blocked the query. Only the leader can hold waiting
     * queries. A follower returns the result {@code blocked} instead, and the client then asks the leader.
     *
     * @param run runs the query again
     */
    public void awaitIntent(
            Query query, QueryResult.Blocked blocked, WaitTerms terms, ReadReply reply, Consumer<QueryReply> run) {
        if (!leads()) {
            reply.answered(blocked);
            return;
        }
        new BlockedQuery(this, table, loop, query, terms, reply, run).await(blocked);
    }

    /** Removes a query from the leader's queue, because the query's latest attempt was no longer blocked. */
    public void leave(long ticket) {
        table.leave(ticket);
        scheduleTimers();
    }

    /**
     * Returns whether this replica is the leader. As a side effect, empties the lock table if the leadership or the
     * shard's slots have changed since the previous call.
     */
    private boolean leads() {
        ReplicaStatus status = group.status();
        long currentTerm = status.role() == Role.LEADER && group.serves() ? status.term() : NOT_LEADING;
        Intents current = intents();
        boolean replaced = !knownIntents.refersTo(current);
        if (replaced) {
            knownIntents = new WeakReference<>(current);
            current.onRemoved(intent -> table.intentRemoved(intent.id()));
            current.transactions.findBlockingWith(table::blockingTransactions);
        }
        if (replaced || currentTerm != term) {
            term = currentTerm;
            table.reset(status.term() << TICKET_BITS);
        }
        return term != NOT_LEADING;
    }

    /**
     * Schedules the lock table's next timeout. While the table is not empty, also keeps a periodic tick running, which
     * checks whether the leadership or the shard's slots have changed.
     */
    void scheduleTimers() {
        if (!ticking && !table.isEmpty()) {
            ticking = true;
            loop.addTicker(this);
        }
        long nanos = table.nanosUntilNextTimer();
        if (nanos != Long.MAX_VALUE && (!alarmSet || loop.nowNanos() + nanos - alarmNanos < 0)) {
            alarmSet = true;
            alarmNanos = loop.nowNanos() + nanos;
            loop.tickAt(this, alarmNanos);
        }
    }

    @Override
    public void tick(long nowNanos) {
        alarmSet &= nowNanos - alarmNanos < 0;
        if (leads()) {
            table.runTimers();
        }
        if (ticking && table.isEmpty()) {
            ticking = false;
            loop.removeTicker(this);
        }
        scheduleTimers();
    }

    /** A command in the table. */
    private final class Write implements LockRequest.Caller {
        private final byte[] envelope;
        private final Command command;
        private final WaitTerms terms;
        private final WriteReply reply;

        Write(byte[] envelope, Command command, WaitTerms terms, WriteReply reply) {
            this.envelope = envelope;
            this.command = command;
            this.terms = terms;
            this.reply = reply;
        }

        @Override
        public void proceed(LockRequest request) {
            if (command.phase() != TransactionPhase.NONE) {
                proposeForClient(envelope, new TransactionStep(command, request, reply));
            } else {
                proposePlain(envelope, reply);
            }
        }

        /**
         * Answers a command that conflicts with another transaction and is not allowed to wait. A client that has sent
         * {@link WaitTerms} with the command is simply told of the conflict.
         *
         * <p>A client that sends no {@code WaitTerms}, such as an older client (cluster version 2), can be answered
         * only with an ordinary command result. If such a client's command runs into a conflict, the handling depends
         * on the command:
         *
         * <ul>
         *   <li>If the conflicting command is a {@code Prepare} (the first phase of a commit), the leader answers
         *       {@code Blocked} without proposing the command. This answer is safe even if the command is a retry that
         *       was already applied once. The client reacts by aborting the whole transaction, which also undoes the
         *       earlier {@code Prepare}.
         *   <li>If the command is not a {@code Prepare}, the leader proposes it even though it conflicts with another
         *       transaction. The command may be a retry that has already succeeded once, so reporting a failure could
         *       be wrong. The state machine detects such a duplicate when it applies the log entry, and returns the
         *       original result.
         * </ul>
         */
        @Override
        public void yieldTo(Blocker blocker) {
            if (terms.stated()) {
                reply.conflicted(blocker);
            } else if (command instanceof TransactionCommand.Prepare) {
                reply.applied(new CommandResult.Blocked(blocker));
            } else {
                proposePlain(envelope, new TransactionStep(command, null, reply));
            }
        }

        @Override
        public boolean reserveMemory() {
            return reply.reserveMemory();
        }

        @Override
        public void stillWaiting(long ticket) {
            if (terms.stated()) {
                reply.stillWaiting(ticket);
            } else {
                refused(Refusal.OVERLOADED);
            }
        }

        @Override
        public void refused(Refusal reason) {
            reply.notProposed(reason, null);
        }
    }

    /** Updates the table when a proposed command of a transaction has ended. */
    private final class TransactionStep implements ProposalCallback {
        private final @Nullable TransactionId unlocks;
        private final @Nullable LockRequest request;
        private final ProposalCallback reply;

        TransactionStep(Command command, @Nullable LockRequest request, ProposalCallback reply) {
            boolean keepsLocks =
                    command.phase() == TransactionPhase.PREPARE || command.phase() == TransactionPhase.RESOLVE;
            this.unlocks = keepsLocks ? null : command.transaction();
            this.request = request;
            this.reply = reply;
        }

        @Override
        public void applied(Object result) {
            try {
                reply.applied(result);
            } finally {
                ended(true);
            }
        }

        @Override
        public void notProposed(Refusal reason, @Nullable String leaderHint) {
            ended(false);
            reply.notProposed(reason, leaderHint);
        }

        @Override
        public void unknown() {
            ended(false);
            reply.unknown();
        }

        private void ended(boolean applied) {
            if (!leads()) {
                return;
            }
            if (request != null) {
                table.remove(request);
            }
            if (applied && unlocks != null) {
                table.unlock(unlocks);
            }
            scheduleTimers();
        }
    }

    /** A request for key locks in the table. */
    private final class Lock implements LockRequest.Caller {
        private final ReadReply reply;

        Lock(ReadReply reply) {
            this.reply = reply;
        }

        /**
         * Grants the locks once all earlier writes to the keys have been applied. If the locks were granted sooner, the
         * transaction could read outdated values, and its commit would fail.
         */
        @Override
        public void proceed(LockRequest request) {
            QueryResult granted = new QueryResult.Locked(true, request.hasWaited);
            if (settledPlainWrites == plainWrites && !table.conflictsWithProposedCommit(request)) {
                reply.answered(granted);
                return;
            }
            long proposed = plainWrites;
            group.afterPendingProposals(() -> {
                settledPlainWrites = Math.max(settledPlainWrites, proposed);
                reply.answered(granted);
            });
        }

        @Override
        public void yieldTo(Blocker blocker) {
            reply.answered(new QueryResult.Locked(false, true));
        }

        @Override
        public boolean reserveMemory() {
            return true; // The request consists of its keys, which the table counts.
        }

        @Override
        public void stillWaiting(long ticket) {
            reply.stillWaiting(ticket);
        }

        @Override
        public void refused(Refusal reason) {
            reply.refused(reason, null);
        }
    }
}
