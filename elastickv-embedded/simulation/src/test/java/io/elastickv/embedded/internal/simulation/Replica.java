package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.replica.NodeParts;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes a replica of a {@link RealNode} or a {@link ReplicaLayer}, and reports its actions to the {@link Oracle}.
 */
final class Replica implements StateMachine, GroupListener {

    static final StorageOptions STORAGE = new StorageOptions(16, 16, 4, 1024);

    /** The number of log indexes between comparisons of the whole state. */
    private static final int COMPARE_EVERY = 16;

    final SimProcess process;
    final int groupId;
    String member;
    final CheckpointDirectory directory;

    final ShardStateMachine machine;
    final ShardCheckpoints checkpoints;
    final RaftCore core;
    ReplicaGroup group;
    ShardEndpoint endpoint;
    private final Simulation simulation;
    private final NodeParts.Ports real;

    /** Observes a replica that is being assembled. {@link #attach} must follow. */
    Replica(SimProcess process, NodeParts.Ports real) {
        this.process = process;
        this.simulation = process.simulation;
        this.real = real;
        machine = (ShardStateMachine) real.machine();
        checkpoints = (ShardCheckpoints) real.snapshots();
        groupId = machine.shardId();
        directory = checkpoints.directory();
        core = real.core();
    }

    /** Returns the parts that put this observer between the group and its real parts. */
    NodeParts.Ports ports() {
        return new NodeParts.Ports(core, new Transport(), this, snapshots(), this);
    }

    void attach(String member, ReplicaGroup group, ShardEndpoint endpoint) {
        this.member = member;
        this.group = group;
        this.endpoint = endpoint;
    }

    private GroupSnapshots snapshots() {
        GroupSnapshots used = simulation.mutation.snapshots(this, checkpoints);
        if (process.slowDisk == null) {
            return used;
        }
        // The simulated store writes bucket files, which the node would forever try to replace with a database.
        return (GroupSnapshots) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {GroupSnapshots.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("areOutdated") ? false : method.invoke(used, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Returns a new state machine that has applied no entries. */
    ShardStateMachine emptyMachine() {
        ShardStore empty = new MemoryStore(
                StorageKind.HEAP, STORAGE, Keys.firstSlot(groupId), Keys.lastSlot(groupId), KeySlot::of);
        SlotRanges owned = SlotRanges.of(Keys.firstSlot(groupId), Keys.lastSlot(groupId));
        return new ShardStateMachine(groupId, 1, owned, empty, simulation.scenario.sessionLimits);
    }

    private final class Transport implements GroupTransport {
        @Override
        public void send(String peer, int ofGroup, RaftMessage message) {
            transmit(peer, ofGroup, message, false);
        }

        @Override
        public boolean sendBulk(String peer, int ofGroup, RaftMessage message) {
            return transmit(peer, ofGroup, message, true);
        }
    }

    boolean transmit(String peer, int ofGroup, RaftMessage message, boolean bulk) {
        RaftMessage sent = simulation.mutation.sent(this, peer, message);
        simulation.oracle.sent(ofGroup, member, peer, sent);
        if (simulation.leaseReads.losesMessages(ofGroup, peer)) {
            return true;
        }
        if (bulk) {
            return real.transport().sendBulk(peer, ofGroup, sent);
        }
        real.transport().send(peer, ofGroup, sent);
        return true;
    }

    boolean holdsLease() {
        return group.leases() != null && group.leases().validLease() != null;
    }

    void count() {
        simulation.compactions += core.firstIndex() > 1 ? 1 : 0;
    }

    // ---- client requests, on the event loop

    void write(byte[] envelope, Reply reply) {
        endpoint.write(envelope, new ProposalCallback() {
            @Override
            public void applied(Object result) {
                reply.applied((CommandResult) result);
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                reply.refused(leaderHint);
            }

            @Override
            public void unknown() {
                if (simulation.mutation.unknownIsNotApplied()) {
                    reply.refused(null);
                } else {
                    reply.unknown();
                }
            }
        });
    }

    void read(int slot, Query query, Reply reply) {
        if (holdsLease()) {
            simulation.leaseReads.read(
                    process, slot, query, Completion.of(reply::answered, failure -> reply.refused(null)));
            return;
        }
        if (!simulation.mutation.confirms(this, query)) {
            reply.answered(machine.query(query, group.clockMillis()));
            return;
        }
        group.read(new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                Runnable answer =
                        () -> reply.answered(simulation.mutation.answer(query, machine.query(query, leaderWallMillis)));
                if (query instanceof RangeQuery.Count) {
                    // A real node counts keys on another thread. The shard can therefore change between the leader's
                    // confirmation of the read and the count.
                    process.background(() -> {
                        if (process.replica(groupId) == Replica.this) {
                            answer.run();
                        } else {
                            reply.refused(null);
                        }
                    });
                } else {
                    answer.run();
                }
            }

            @Override
            public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                reply.refused(leaderHint);
            }
        });
    }

    /** Proposes the removal of expired keys, as a real leader does periodically. */
    void evictExpired() {
        var expired = machine.collectExpired(group.clockMillis(), 10);
        if (!expired.isEmpty()) {
            write(CommandCodec.encode(Envelope.of(new Command.EvictExpired(expired))), Reply.IGNORE);
        }
    }

    /** Proposes new session limits, as a real leader does once all members support them. */
    void limitSessions() {
        SessionLimits limits = simulation.scenario.laterLimits;
        if (machine.wantsLimits(limits, group.clockMillis())) {
            write(CommandCodec.encode(Envelope.of(limits.command())), Reply.IGNORE);
        }
    }

    // ---- StateMachine

    @Override
    public boolean usesDisk() {
        return machine.usesDisk();
    }

    @Override
    public @Nullable CompletableFuture<?> prepare(byte[] payload, Supplier<List<byte[]>> following) {
        return Objects.requireNonNull(process.slowDisk).prepare(machine, payload, following);
    }

    @Override
    public Object apply(long index, byte[] payload) {
        long beforeMillis = machine.logTimeMillis();
        Object result;
        try {
            process.failToApplyIfAsked();
            Supplier<Object> apply = () -> simulation.mutation.apply(this, index, payload);
            result = process.slowDisk == null ? apply.get() : process.slowDisk.checkReads(machine, payload, apply);
        } catch (RuntimeException e) {
            result = simulation.mutation.applyFailed(e);
        }
        if (machine.logTimeMillis() < beforeMillis) {
            simulation.oracle.violated("log time", "group " + groupId + ": entry " + index + " turns the time back");
        }

        long digest = Arrays.hashCode(payload);
        digest = Oracle.mix(digest, Arrays.hashCode(ResultCodec.encode((CommandResult) result)));
        digest = Oracle.mix(digest, machine.logTimeMillis());
        if (index % COMPARE_EVERY == 0) {
            digest = Oracle.mix(digest, stateDigest());
        }
        boolean first = simulation.oracle.applied(groupId, member, index, core.termAt(index), core.term(), digest);
        if (first && simulation.scenario.runsNodes() && groupId != Catalog.GROUP) {
            simulation.served.applied(groupId, machine.ownership(), payload, (CommandResult) result);
            simulation.partitions.coverage.applied(this, payload, (CommandResult) result);
            simulation.leaseReads.applied(this, index);
        }
        if (first && simulation.services != null) {
            simulation.services.applied(this, index, payload, result);
        }
        simulation.note(digest);
        return result;
    }

    private long stateDigest() {
        if (simulation.scenario.services) {
            // Leave the number of entries out of the digest. Replicas may store the same watch history in different
            // numbers of entries.
            return Oracle.mix(machine.rememberedBytes(), Leftovers.digest(machine));
        }
        long digest = Oracle.mix(machine.size(), machine.rememberedBytes());
        if (groupId == Catalog.GROUP) {
            return digest;
        }
        if (simulation.scenario.elastic) {
            ShardStateMachine.Ownership owned = machine.ownership();
            digest = Oracle.mix(digest, owned.epoch());
            digest = Oracle.mix(digest, owned.slots().ranges().hashCode());
            digest = Oracle.mix(digest, Objects.hashCode(owned.given()));
        }

        for (Keys.Key key : simulation.scenario.elastic ? Keys.EVERYWHERE : Keys.of(groupId)) {
            QueryResult result = machine.queryLocal(new Query.Get(key.bytes()), Long.MIN_VALUE);
            if (result instanceof QueryResult.Value value && value.value() != null) {
                digest = Oracle.mix(digest, Arrays.hashCode(value.value().value()));
                digest = Oracle.mix(digest, value.value().version());
                digest = Oracle.mix(digest, value.value().expiresAtMillis());
            } else {
                digest = Oracle.mix(digest, 0);
            }
        }
        for (Partition partition : simulation.scenario.partitions ? Partition.ALL : List.<Partition>of()) {
            Query all = partition.query(new PartitionRequest.Page(PartitionRequest.Range.ALL, false, Partition.KEYS));
            if (machine.query(all, 0) instanceof RangePage page) {
                digest = Oracle.mix(digest, partition.entries(page).hashCode());
            }
        }
        return digest;
    }

    @Override
    public void describe(byte[] payload, Changes changes) {
        Command command = CommandCodec.decode(payload).command();
        simulation.leaseReads.holderReceived(this, command);
        if (simulation.mutation.marks(command)) {
            machine.describe(payload, changes);
        }
    }

    @Override
    public void skip(long index) {
        machine.skip(index);
    }

    @Override
    public long logTimeMillis() {
        return machine.logTimeMillis();
    }

    // ---- GroupListener

    @Override
    public void leaderChanged(int ofGroup, long term, @Nullable String leader) {
        if (process.node.name.equals(leader)) {
            simulation.oracle.leads(groupId, member, term, core);
            if (simulation.services != null) {
                simulation.services.elected(this);
            }
        }
        real.listener().leaderChanged(ofGroup, term, leader);
    }

    @Override
    public void configurationChanged(int ofGroup, Configuration committed) {
        real.listener().configurationChanged(ofGroup, committed);
    }

    @Override
    public void failed(int ofGroup, String reason, Throwable cause) {
        process.replicaFailed(this, reason, cause);
        real.listener().failed(ofGroup, reason, cause);
    }

    @Override
    public String toString() {
        ReplicaStatus status = group.status();
        return "[" + groupId + " " + member + " " + status.role() + " term " + status.term() + ", leader "
                + status.leader() + ", log " + status.firstIndex() + "-" + status.lastIndex() + ", commit "
                + status.commitIndex() + ", applied " + status.appliedIndex() + (status.failed() ? ", failed" : "")
                + (status.stateLost() ? ", state lost" : "") + (status.memoryLost() ? ", memory lost" : "") + ", "
                + status.committedConfiguration() + "]";
    }
}
