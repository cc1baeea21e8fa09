package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.routing.SimulatedRouters;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the production {@link Router} of a process to the simulated network, and tells the router about replicas,
 * leaders and the cluster version, as a real node does.
 */
final class ProcessRouting implements SimulatedRouters.Transport {

    private static final long STATUS_NANOS = SECOND;
    private static final long EXPIRY_NANOS = 200 * MILLI;

    final Router router;
    private final SimProcess process;
    private final Simulation simulation;
    private final ProcessScheduler scheduler;

    /** Whether the process notices at once that a peer's process has died, as it does when a connection is reset. */
    private final boolean noticesDeadPeers;

    ProcessRouting(SimProcess process, ProcessScheduler scheduler) {
        this.process = process;
        this.simulation = process.simulation;
        this.scheduler = scheduler;
        this.noticesDeadPeers = scheduler.random().nextBoolean();
        this.router = SimulatedRouters.create(process.node.name, this, scheduler);
    }

    /** Opens the router. */
    void start() {
        router.open(firstClaims(), shard -> process.loop());
        router.onChange(table -> scheduler.execute(this::learnLocalLeaders));
        scheduler.every(EXPIRY_NANOS, () -> router.expireWaiting(process.nanos(), () -> "no problem is known"));
        scheduler.every(STATUS_NANOS, this::announceLeaderships);
    }

    private List<Claim> firstClaims() {

        return IntStream.range(0, simulation.scenario.groups)
                .mapToObj(group ->
                        new Claim(group, 1, simulation.scenario.slotsOf(group).ranges(), simulation.nodeNames))
                .toList();
    }

    // ---- leaders

    /** Handles the report of a local replica about its group's leader. */
    void leaderChanged(int group, long term, @Nullable String leader) {
        ShardRoute route = router.route(group);
        if (route == null) {
            return;
        }
        if (leader == null) {
            route.lost(term);
        } else if (route.learn(term, leader) && leader.equals(process.node.name)) {
            scheduler.execute(this::announceLeaderships);
        }
    }

    /** A replica may have reported its leader before the router knew the replica's shard. */
    private void learnLocalLeaders() {
        for (Replica replica : process.replicas.values()) {
            ReplicaStatus status = replica.group.status();
            String leader = status.leader();
            if (leader != null) {
                leaderChanged(replica.groupId, status.term(), MemberId.node(leader));
            }
        }
    }

    /** Sends the part of a node's status message that names the groups which the node leads. */
    private void announceLeaderships() {
        for (Replica replica : process.replicas.values()) {
            ReplicaStatus status = replica.group.status();
            if (status.role() != Role.LEADER) {
                continue;
            }
            for (Node node : simulation.nodes) {
                simulation.network.call(process.node.number, node.number, () -> {
                    SimProcess receiver = node.process();
                    ClientLayer client = receiver == null ? null : receiver.client;
                    if (client != null) {
                        client.scheduler.schedule(1, () -> client.routing.learnLeader(replica, status));
                    }
                });
            }
        }
    }

    private void learnLeader(Replica leader, ReplicaStatus status) {
        ShardRoute route = router.route(leader.groupId);
        if (route != null) {
            Configuration members = status.committedConfiguration();
            route.learnReplicas(
                    members.version() + 1,
                    members.voters().stream().map(MemberId::node).toList());
            route.learn(status.term(), leader.process.node.name);
        }
    }

    // ---- SimulatedRouters.Transport

    @Override
    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        if (!reaches(peer)) {
            scheduler.execute(() -> callback.failure(RpcFailure.NOT_SENT));
            return;
        }
        Objects.requireNonNull(simulation.services)
                .requestFaults
                .send(
                        scheduler,
                        method,
                        payload,
                        timeoutNanos,
                        callback,
                        receiver -> send(peer, method, payload, timeoutNanos, receiver));
    }

    private void send(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        Rpc.call(process, simulation.node(peer), method, payload, timeoutNanos, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                boolean mutated = method == RpcMethods.READ && simulation.mutation != Mutation.NONE;
                callback.success(
                        mutated ? SimulatedRouters.changeResult(payload, answer, simulation.mutation::answer) : answer);
                process.wakeUp();
            }

            @Override
            public void failure(RpcFailure failure) {
                callback.failure(failure);
                process.wakeUp();
            }
        });
    }

    @Override
    public void register(int method, RpcHandler handler) {
        process.handlers.put(method, (from, payload, responder) -> {
            try {
                handler.handle(from, payload, responder);
            } catch (RuntimeException e) {
                simulation.oracle.failed("the handler of RPC method " + method + " threw an exception", e);
            }
            process.wakeUp();
        });
    }

    @Override
    public boolean reaches(String peer) {
        return !noticesDeadPeers || simulation.node(peer).process() != null;
    }
}
