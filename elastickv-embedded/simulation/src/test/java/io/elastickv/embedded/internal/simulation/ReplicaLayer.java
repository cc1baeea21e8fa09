package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.SteppedLoop;
import io.elastickv.embedded.internal.raft.contract.GroupListener;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.checkpoint.CheckpointMetrics;
import io.elastickv.embedded.internal.replicas.checkpoint.Checkpointer;
import io.elastickv.embedded.internal.replicas.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotFetcher;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotRooms;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotSenders;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotServer;
import io.elastickv.embedded.internal.replicas.replica.NodeParts;
import io.elastickv.embedded.internal.replicas.replica.ShardRecovery;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of a process that runs no node. The production classes open the log and the checkpoints, and
 * {@link ShardRecovery} recovers the replicas. There is no catalog, router or service, so a seed is cheap enough to
 * search for rare faults of the log and the disk.
 */
final class ReplicaLayer {

    private static final long MAX_IDLE_NANOS = 100 * MILLI;
    private static final long POLL_NANOS = 100 * MILLI;
    private static final int MAX_ITERATIONS = 10_000;

    /** No other component needs the events of a group. */
    private static final GroupListener UNHEARD = new GroupListener() {
        @Override
        public void leaderChanged(int group, long term, @Nullable String leader) {}

        @Override
        public void configurationChanged(int group, Configuration committed) {}

        @Override
        public void failed(int group, String reason, Throwable cause) {}
    };

    final Map<Integer, RpcHandler> handlers = new HashMap<>();
    final CheckpointMetrics figures = new CheckpointMetrics();

    private final SimProcess process;
    private final Node node;
    private final Simulation simulation;
    private final NodeLog log;
    private final SplittableRandom random;
    private final SteppedLoop loop;
    private final DutyCycle pace;
    private final SnapshotFetcher fetcher;
    private final SnapshotServer server;
    private final Checkpointer checkpointer;
    private boolean running;
    private boolean runPlanned;
    private long tickAtNanos = Long.MAX_VALUE;
    private long nextLoopTickNanos;

    ReplicaLayer(SimProcess process, SplittableRandom random) {
        this.process = process;
        this.node = process.node;
        this.simulation = process.simulation;
        this.log = process.log;
        this.random = random;
        nextLoopTickNanos = simulation.time.now();
        log.onFailure(cause -> process.failed("the write-ahead log failed: " + cause));
        loop = new SteppedLoop(node.name, log, process::nanos, node::wallMillis);
        fetcher = new SnapshotFetcher(
                (peer, method, payload, timeout, callback) ->
                        Rpc.call(process, simulation.node(peer), method, payload, timeout, callback),
                process::after,
                process::nanos,
                SnapshotRooms.everyOtherTimeFull(),
                () -> false);
        pace = new DutyCycle(process::nanos, unused -> {});
        checkpointer = new Checkpointer(
                log,
                () -> process.replicas.values().stream()
                        .map(replica -> replica.group)
                        .toList(),
                simulation.scenario.checkpointsOf(node.number),
                pace,
                process::background,
                () -> process.after(MILLI, this::pollNow),
                process::nanos);
        server = new SnapshotServer(
                group -> {
                    Replica replica = process.replicas.get(group);
                    return replica == null ? null : replica.checkpoints;
                },
                SnapshotSenders.LEADER,
                checkpointer::request,
                process::background,
                process::after,
                process::nanos,
                1 << 20,
                figures);
        server.register(handlers::put);
    }

    void start() {
        wake();
        poll();
    }

    private void poll() {
        process.after(POLL_NANOS + random.nextLong(POLL_NANOS), () -> {
            pollNow();
            server.expireLeases();
            poll();
        });
    }

    private void pollNow() {
        checkpointer.poll();
        wake();
    }

    // ---- replicas

    /** Recovers a replica from the disk and starts the replica. */
    void recover(int id, String member) {
        Scenario scenario = simulation.scenario;
        Mutation mutation = simulation.mutation;
        CheckpointDirectory directory = openCheckpoints(id);
        SlotRanges owned = mutation.checksSlots()
                ? SlotRanges.of(Keys.firstSlot(id), Keys.lastSlot(id))
                : SlotRanges.of(0, Keys.lastSlot(Keys.MAX_GROUPS - 1));
        ShardStateMachine machine = process.newMachine(id, 1, owned);
        ShardRecovery.Recovered recovered = ShardRecovery.recover(
                id, member, simulation.initialConfiguration(id, member), log, directory, machine, false);
        RaftCore core = mutation.core(
                scenario.raftConfig(member),
                mutation.restored(recovered.restored()),
                process.nanos(),
                node.wallMillis(),
                simulation.random.split());
        ShardCheckpoints checkpoints = new ShardCheckpoints(
                Environment.SYSTEM,
                id,
                machine,
                directory,
                fetcher,
                process::background,
                scenario.checkpoints.retained(),
                pace,
                figures,
                process::nanos);

        Replica observer =
                new Replica(process, new NodeParts.Ports(core, transport(member), machine, checkpoints, UNHEARD));
        NodeParts.Ports ports = observer.ports();
        ReplicaGroup group = new ReplicaGroup(
                loop(),
                core,
                log.group(id),
                ports.transport(),
                ports.machine(),
                ports.snapshots(),
                ports.listener(),
                simulation.preferredLeader(id),
                recovered.start());

        if (scenario.idles) {
            group.allowQuiescence();
        }
        observer.attach(member, group, new ShardEndpoint(group, machine, loop()));
        process.replicas.put(id, observer);
        loop().execute(group::start);
    }

    private CheckpointDirectory openCheckpoints(int group) {
        try {
            return CheckpointDirectory.open(node.disk, node.checkpoints(group), group);
        } catch (IOException e) {
            // A node also names the directory.
            throw new UncheckedIOException("the checkpoints in " + node.checkpoints(group) + " cannot be read", e);
        }
    }

    /** Closes a replica that has left its group. */
    void drop(int group) {
        Replica replica = process.replicas.remove(group);
        if (replica != null) {
            process.onLoop(replica.group::close);
        }
    }

    /** Deletes the log records and checkpoints of a dropped replica, and then runs {@code gone}. */
    void deleteRemoved(int group, Runnable gone) {
        process.onLoop(() -> log.submit(new LogBatch(new LogBatch.Completion() {
                    @Override
                    public void durable() {
                        process.background(() -> {
                            try {
                                openCheckpoints(group).delete();
                                gone.run();
                            } catch (IOException | UncheckedIOException e) {
                                process.after(SECOND, () -> deleteRemoved(group, gone));
                            }
                        });
                    }

                    @Override
                    public void failed(Throwable cause) {
                        process.reportFailure();
                    }
                })
                .addRemoved(group)));
    }

    private GroupTransport transport(String member) {
        return new GroupTransport() {
            @Override
            public void send(String peer, int group, RaftMessage message) {
                simulation.sendToReplica(process, member, group, peer, message, false);
            }

            @Override
            public boolean sendBulk(String peer, int group, RaftMessage message) {
                return simulation.sendToReplica(process, member, group, peer, message, true);
            }
        };
    }

    // ---- the event loop

    EventLoop loop() {
        return loop.loop();
    }

    /** Runs the event loop, usually at once. Sometimes the loop runs after a short delay, so that work accumulates. */
    void wake() {
        if (runPlanned || running) {
            return;
        }
        if (!process.paused && random.nextInt(4) > 0) {
            run();
        } else {
            runPlanned = true;
            process.after(MICRO + random.nextLong(20 * MICRO), () -> {
                runPlanned = false;
                run();
            });
        }
    }

    private void run() {
        long now = simulation.time.now();
        if (now >= nextLoopTickNanos) {
            nextLoopTickNanos = now + SteppedLoop.TICK_NANOS;
        }
        int iterations = 0;
        running = true;
        while (loop.iterate()) {
            if (++iterations > MAX_ITERATIONS) {
                simulation.oracle.violated("liveness", "the event loop of " + node.name + " spins");
                break;
            }
        }
        running = false;
        process.planStep();
        planTick(now);
    }

    private void planTick(long now) {
        long due = now + MAX_IDLE_NANOS;
        for (Replica replica : process.replicas.values()) {
            due = Math.min(due, replica.core.nextDeadlineNanos() - process.nanos() + now);
        }
        due = Math.max(due, nextLoopTickNanos);
        if (tickAtNanos <= due && tickAtNanos > now) {
            return;
        }
        tickAtNanos = due;
        long mine = due;
        process.after(due - now, () -> {
            if (tickAtNanos == mine) {
                run();
            }
        });
    }
}
