package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.NodeStack;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.replica.ShardRecovery;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.KnownOwners;
import io.elastickv.embedded.internal.routing.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects the production components in {@link NodeStack} to a simulated process, in place of a real node. Used in
 * scenarios where shards split, merge and move.
 */
final class ElasticHost implements NodeStack.Host {

    private static final long GOSSIP_NANOS = 600 * MILLI;
    private static final long REPAIR_NANOS = 200 * MILLI;
    private static final long POLL_NANOS = 100 * MILLI;
    private static final long ATTEMPT_NANOS = 2 * SECOND;
    private static final long MAX_ERROR_MILLIS = 10 * 3_600_000L;

    final SimProcess process;
    final NodeStack stack;
    final KnownOwners owners;
    final Placement placement;
    private final Simulation simulation;
    private final SplittableRandom random;
    private final long clockOffsetMillis;
    private final Map<ReplicaGroup, Replica> made = new HashMap<>();

    ElasticHost(SimProcess process, SplittableRandom random) {
        this.process = process;
        this.simulation = process.simulation;
        this.random = random;
        clockOffsetMillis = process.node.wallMillis() - nanos() / MILLI + error(random);
        owners = new KnownOwners(NodeStack.firstClaims(simulation.layout()));
        stack = new NodeStack(
                this,
                process.log,
                simulation.layout(),
                process.checkpointer,
                process.handlers,
                simulation.scenario.electionNanos,
                simulation.scenario.pieceBytes,
                simulation.scenario.entryBytes);
        placement = new Placement(this, random.split());
    }

    /**
     * Returns the error of the wall clock at process start. A machine's clock is often wrong by hours, and corrected
     * later.
     */
    private static long error(SplittableRandom random) {
        return random.nextInt(3) > 0 ? 0 : random.nextLong(-MAX_ERROR_MILLIS, MAX_ERROR_MILLIS);
    }

    void start() {
        every(GOSSIP_NANOS, this::gossip);
        every(REPAIR_NANOS, () -> control(stack::repair));
        every(POLL_NANOS, () -> {
            stack.poll();
            stack.listen();
        });
        placement.start();
    }

    private void every(long nanos, Runnable task) {
        process.after(nanos / 2 + random.nextLong(nanos), () -> {
            task.run();
            process.wakeUp();
            every(nanos, task);
        });
    }

    private void gossip() {
        NodeStack.Told told = stack.tell();
        String self = name();
        for (Node other : simulation.present) {
            if (other != process.node) {
                simulation.network.call(process.node.number, other.number, () -> {
                    SimProcess there = other.process();
                    ElasticHost host = there == null ? null : there.elastic;
                    if (there != null && host != null) {
                        there.after(1, () -> {
                            host.stack.heard(self, told);
                            there.wakeUp();
                        });
                    }
                });
            }
        }
    }

    Replica made(ReplicaGroup group) {
        Replica replica = made.get(group);
        if (replica == null) {
            throw new IllegalStateException("group " + group.groupId() + " was not created by this host");
        }
        return replica;
    }

    // ---- NodeStack.Host

    @Override
    public String name() {
        return process.node.name;
    }

    @Override
    public String nodeId() {
        return process.node.nodeId;
    }

    @Override
    public NodeFiles files() {
        return process.node.disk;
    }

    @Override
    public Path directory() {
        return process.node.directory();
    }

    @Override
    public Path checkpoints(int group) {
        return process.node.checkpoints(group);
    }

    @Override
    public long disposableGraceMillis() {
        return simulation.scenario.disposableGraceMillis;
    }

    @Override
    public long nanos() {
        return process.nanos();
    }

    @Override
    public long wallMillis() {
        // This clock never jumps. It starts at the wall time of the process start, and then follows the monotonic
        // clock.
        return clockOffsetMillis + nanos() / MILLI;
    }

    @Override
    public void background(Runnable task) {
        process.background(task);
    }

    @Override
    public void later(Runnable task) {
        // After one second, all previously submitted background tasks have run.
        process.after(SECOND, () -> process.background(task));
    }

    @Override
    public void control(Runnable task) {
        process.control(task);
    }

    @Override
    public void call(String node, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        Rpc.call(process, simulation.node(node), method, payload, timeoutNanos, callback);
    }

    @Override
    public <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        return placement.get(future, nanos);
    }

    @Override
    public ShardStateMachine machine(int shard, long epoch, SlotRanges owned) {
        ShardStore store = process.newStore(owned);
        return new ShardStateMachine(shard, epoch, owned, store, simulation.scenario.sessionLimits);
    }

    @Override
    public ShardCheckpoints checkpointsOf(int group, ShardStateMachine machine, CheckpointDirectory directory) {
        return new ShardCheckpoints(
                Environment.SYSTEM,
                group,
                machine,
                directory,
                process.fetcher,
                process::background,
                simulation.scenario.checkpoints.retained(),
                process.pace,
                process.figures,
                process::nanos);
    }

    @Override
    public NodeStack.Assembled assemble(
            int shard,
            String member,
            Configuration initial,
            ShardStateMachine machine,
            ShardCheckpoints checkpoints,
            CheckpointDirectory directory,
            ShardRecovery.Recovered recovered,
            String preferredLeader) {
        Replica replica = new Replica(
                process, shard, member, initial, directory, machine, checkpoints, recovered, preferredLeader);
        made.put(replica.group, replica);
        return new NodeStack.Assembled(replica.group, replica.endpoint);
    }

    @Override
    public SplitHost splitHost(SplitHost real) {
        return simulation.mutation.splitHost(this, new SplitHost() {
            @Override
            public void split(ShardStateMachine parent, OwnershipCommand.SplitShard split, ShardStateMachine child) {
                simulation.noteSplit(split.newShard());
                noteOwnershipChange(child);
                real.split(parent, split, child);
            }

            @Override
            public void ownerChanged(ShardStateMachine shard) {
                noteOwnershipChange(shard);
                real.ownerChanged(shard);
            }
        });
    }

    private void noteOwnershipChange(ShardStateMachine shard) {
        if (simulation.services != null) {
            simulation.services.ownershipChanged(shard);
        }
    }

    @Override
    public Actions actions(Actions real) {
        return simulation.mutation.actions(real);
    }

    @Override
    public void opened(int shard, ReplicaGroup group) {
        process.replicas.put(shard, made(group));
    }

    @Override
    public void closed(int shard) {
        Replica replica = process.replicas.remove(shard);
        if (replica != null) {
            made.remove(replica.group);
        }
    }

    @Override
    public void claims(List<Claim> claims) {
        owners.learn(claims);
        if (process.client != null) {
            process.client.routing.router.learn(claims);
        }
    }

    @Override
    public void serves(int shard, @Nullable ShardEndpoint endpoint) {
        process.serves(shard, endpoint);
    }

    // ---- requests to the catalog

    @Override
    public void write(Command command, long deadlineNanos, Completion<CommandResult> completion) {
        new CatalogCall<>(deadlineNanos, completion) {
            @Override
            void ask(Replica replica, Reply reply) {
                replica.write(CommandCodec.encode(Envelope.of(simulation.mutation.ofDriver(command))), reply);
            }

            @Override
            void applied(CommandResult result) {
                end(() -> completion.success(result));
            }

            @Override
            void silence() {
                // Report an unknown outcome instead of retrying. The command has no session, so a retry could apply it
                // twice.
                end(() -> completion.failure(new OutcomeUnknownException("the catalog did not respond")));
            }
        }.attempt(null);
    }

    @Override
    public void read(Query query, long deadlineNanos, Completion<QueryResult> completion) {
        new CatalogCall<>(deadlineNanos, completion) {
            @Override
            void ask(Replica replica, Reply reply) {
                replica.read(query, reply);
            }

            @Override
            void answered(QueryResult result) {
                end(() -> completion.success(result));
            }

            @Override
            void silence() {
                attempt(null);
            }
        }.attempt(null);
    }

    /**
     * A request to the catalog group, which stores the cluster's layout. The request is sent to one node after another.
     * The retries stop as soon as an attempt may have taken effect.
     */
    private abstract class CatalogCall<T> {

        private final long deadlineNanos;
        private final Completion<T> completion;
        private boolean over;
        private int attempt;

        CatalogCall(long deadlineNanos, Completion<T> completion) {
            this.deadlineNanos = deadlineNanos;
            this.completion = completion;
        }

        abstract void ask(Replica replica, Reply reply);

        abstract void silence();

        void applied(CommandResult result) {
            throw new IllegalStateException("a query received the result of a command: " + result);
        }

        void answered(QueryResult result) {
            throw new IllegalStateException("a command received the unexpected result " + result);
        }

        void end(Runnable told) {
            if (!over) {
                over = true;
                told.run();
            }
        }

        void attempt(@Nullable String hint) {
            if (over) {
                return;
            }
            if (nanos() - deadlineNanos >= 0) {
                end(() -> completion.failure(new UnavailableException("the catalog did not respond in time")));
                return;
            }
            int mine = ++attempt;
            String leader = hint != null ? hint : stack.leader(Catalog.GROUP);
            Node target =
                    leader == null || random.nextInt(8) == 0 ? simulation.anyNode(random) : simulation.node(leader);
            Consumer<Consumer<CatalogCall<T>>> back = action -> simulation.network.call(
                    target.number, process.node.number, () -> process.after(1, () -> action.accept(this)));
            Reply reply = new Reply() {
                @Override
                public void applied(CommandResult result) {
                    back.accept(call -> call.applied(result));
                }

                @Override
                public void answered(QueryResult result) {
                    back.accept(call -> call.answered(result));
                }

                @Override
                public void refused(@Nullable String leaderHint) {
                    back.accept(call -> {
                        if (call.attempt == mine) {
                            process.after(5 * MILLI + random.nextLong(50 * MILLI), () -> {
                                if (call.attempt == mine) {
                                    call.attempt(leaderHint);
                                }
                            });
                        }
                    });
                }

                @Override
                public void unknown() {
                    back.accept(call -> {
                        if (call.attempt == mine) {
                            call.silence();
                        }
                    });
                }
            };
            simulation.request(
                    process.node.number, target.number, Catalog.GROUP, replica -> ask(replica, reply), reply);
            process.after(ATTEMPT_NANOS, () -> {
                if (attempt == mine) {
                    silence();
                }
            });
        }
    }
}
