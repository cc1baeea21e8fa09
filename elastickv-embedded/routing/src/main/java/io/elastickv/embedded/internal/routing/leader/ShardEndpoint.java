package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.LoopDelays;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.elastickv.embedded.internal.storage.DiskAccess;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands and answers queries at the local replica of a shard, both for this node and for other nodes. Unless
 * documented otherwise, the methods must be called on the group's event loop.
 */
public final class ShardEndpoint {

    /** An entry that is still pending after this time shows why the shard is slow. */
    private static final long OBSERVATION_NANOS = 30_000_000L;

    /** Receives the outcome of a query exactly once, on any thread. The methods must not block. */
    public interface QueryReply {
        /** Called with the query's result. */
        void answered(QueryResult result);

        /** Called if the replica cannot answer the query. */
        void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint);

        /**
         * Called before the query moves to another thread, where it may take long. Returns a condition that is true
         * while the caller waits for the result, and that any thread may test. Otherwise the query is refused.
         */
        default BooleanSupplier beginSlowRead() {
            return () -> true;
        }
    }

    /** Receives the outcome of a query that may wait in the leader's lock table. */
    public interface ReadReply extends QueryReply {
        /**
         * Called on the event loop if the query is still waiting after the maximum waiting time of one attempt (see
         * {@link WaitTerms}).
         */
        void stillWaiting(long ticket);
    }

    /** Receives the outcome of a command that may wait in the leader's lock table. Called on the event loop. */
    public interface WriteReply extends ProposalCallback {
        /** Called before the command starts to wait. Returns false if there is no memory for a waiting command. */
        boolean reserveMemory();

        /**
         * Called if the command has not been proposed and is still waiting after the maximum waiting time of one
         * attempt (see {@link WaitTerms}).
         */
        void stillWaiting(long ticket);

        /**
         * Called if the command was not proposed, because the command's transaction must give up in favor of another
         * transaction.
         */
        void conflicted(Blocker blocker);
    }

    private final Replica group;
    private final ShardStateMachine stateMachine;
    private final QueryRunner runner;
    private final LinearizableReads reads;
    private final LeaseReader leaseReader;
    private final KeyRelief relief;
    private final LeaderQueue queue;
    private final DiskWrites diskWrites;
    private final QueuedAcquisitions acquisitions;
    private final ServiceGate gate;

    /**
     * Creates the endpoint of a replica.
     *
     * @param readers runs the queries that may take long
     */
    public ShardEndpoint(Replica group, ShardStateMachine stateMachine, Executor readers) {
        this(group, stateMachine, readers, new ServiceGate());
    }

    /** Creates an endpoint that refuses the requests of clients while the gate is closed. */
    public ShardEndpoint(Replica group, ShardStateMachine stateMachine, Executor readers, ServiceGate gate) {
        this.gate = gate;
        this.group = group;
        this.stateMachine = stateMachine;
        this.relief = new KeyRelief(stateMachine.meter()::lastReading);
        this.queue = new LeaderQueue(group, stateMachine, gate);
        this.diskWrites = new DiskWrites(group.loop(), stateMachine);
        this.acquisitions = new QueuedAcquisitions(group.loop(), stateMachine);
        this.runner = new QueryRunner(group, stateMachine, readers);
        this.reads = new LinearizableReads(group, stateMachine, queue, runner);
        this.leaseReader = new LeaseReader(group, stateMachine, gate);
    }

    /** Returns the replica. */
    public Replica group() {
        return group;
    }

    /** Replaces the set of hot keys whose writes are rate-limited. See {@link KeyRelief}. */
    public void relieve(Collection<Bytes> keys) {
        relief.relieve(keys, group.loop().nowNanos());
    }

    /** Returns the keys whose writes are currently limited. */
    public Set<Bytes> relieved() {
        return relief.keys();
    }

    /** Returns the number of requests that wait in the lock table. */
    public int waitingRequests() {
        return queue.waiting();
    }

    /**
     * Proposes one of the node's own commands, which never waits for locks. The log takes ownership of
     * {@code envelope}. The callback's result is a {@code CommandResult}.
     */
    public void write(byte[] envelope, ProposalCallback callback) {
        group.loop().assertInLoop();
        DiskAccess disk = stateMachine.store().disk();
        if (disk != null && CommandCodec.decode(envelope).command() instanceof Command.EvictExpired evict) {
            diskWrites.whenLoaded(disk, evict, () -> queue.propose(envelope, callback));
        } else {
            queue.propose(envelope, callback);
        }
    }

    /** Proposes a client's command as soon as nothing conflicts with it. {@code envelope} contains the command. */
    public void write(byte[] envelope, Command command, WaitTerms terms, WriteReply reply) {
        group.loop().assertInLoop();
        if (acquisitions.mayDelay(command) && group.status().role() == Role.LEADER) {
            acquisitions.delay(() -> writeNow(envelope, command, terms, reply));
        } else {
            acquisitions.proposeBefore(command);
            writeNow(envelope, command, terms, reply);
        }
    }

    private void writeNow(byte[] envelope, Command command, WaitTerms terms, WriteReply reply) {
        boolean throttled = !relief.isEmpty()
                && terms.ticket() == WaitTerms.NO_TICKET
                && group.status().role() == Role.LEADER
                && !relief.admits(command, group.loop().nowNanos());
        DiskAccess disk =
                group.status().role() == Role.LEADER ? stateMachine.store().disk() : null;
        // A congested disk still takes the commands without keys, such as those that renew or release locks.
        if (throttled
                || (disk != null && disk.isCongested() && !Footprint.of(command).isEmpty())) {
            reply.notProposed(ProposalCallback.Refusal.OVERLOADED, null);
        } else if (disk != null) {
            diskWrites.whenLoaded(disk, command, () -> queue.write(envelope, command, terms, reply));
        } else {
            queue.write(envelope, command, terms, reply);
        }
    }

    /** Answers {@code query} with a state that contains everything acknowledged before this call. */
    public void query(Query query, boolean mayUseLease, WaitTerms terms, ReadReply reply) {
        if (!gate.isOpen()) {
            reply.refused(ProposalCallback.Refusal.OVERLOADED, null);
        } else if (query instanceof KeyLockQuery locks) {
            queue.lock(locks, terms, reply);
        } else if (query instanceof CoordinationQuery.News
                && acquisitions.isLockBusy()
                && group.status().role() == Role.LEADER
                && group.serves()) {
            // The poll reports committed grants and waits for later ones, so an outdated state only delays the news.
            reads.startUnconfirmed(query, terms, reply);
        } else {
            reads.start(query, mayUseLease, terms, reply);
        }
    }

    /** Finds out why requests are slow at this replica, which the caller takes for the leader. */
    public void findWaitCause(Consumer<WaitCause> reply) {
        EventLoop loop = group.loop();
        LoopDelays.BlockingSync sync = loop.delays().lastLongSync();
        if (sync != null && loop.nowNanos() - sync.endNanos() < OBSERVATION_NANOS) {
            reply.accept(WaitCause.DISK);
        } else {
            long index = group.status().lastIndex();
            loop.tickAt(now -> reply.accept(waitCause(index)), loop.nowNanos() + OBSERVATION_NANOS);
        }
    }

    private WaitCause waitCause(long index) {
        if (!group.serves() || group.status().role() != Role.LEADER) {
            return WaitCause.LEADER;
        }
        if (!gate.isOpen()) {
            return gate.waitCause();
        }
        WaitCause ofLog = group.waitCause(index);
        if (ofLog != null) {
            return ofLog;
        }
        DiskAccess disk = stateMachine.store().disk();
        if (disk != null && (disk.isCongested() || diskWrites.anyWaits() || runner.anyRunsInBackground())) {
            return WaitCause.DISK;
        }
        return queue.waiting() > 0 ? WaitCause.LOCK : WaitCause.OTHER;
    }

    /** Returns the reads that need no event loop. Thread-safe. */
    public LeaseReader leaseReader() {
        return leaseReader;
    }

    /** Answers a query from the local state, which may be stale. May be called from any thread. */
    public void queryLocally(Query query, QueryReply reply) {
        if (group.status().failed() || group.status().stateLost()) {
            reply.refused(ProposalCallback.Refusal.FAILED, null);
            return;
        }
        runner.run(query, () -> stateMachine.queryLocal(query, group.loop().wallMillis()), reply, reply);
    }

    public ShardStateMachine stateMachine() {
        return stateMachine;
    }
}
