package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.history.Operation.Outcome;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessageCodec;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.simulation.process.SimulatedProcess;
import io.elastickv.embedded.internal.simulation.process.VirtualNetwork;
import io.elastickv.embedded.internal.simulation.process.VirtualThreads;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the simulation for one seed. A run creates the cluster and the clients, injects the faults, waits for recovery,
 * and checks the results.
 */
final class Simulation {

    private static final long RECOVERY_NANOS = 60 * SECOND;
    private static final long BUSY_NANOS = 60 * MILLI;
    private static final long MAX_EVENTS = 3_000_000;

    final Scenario scenario;
    final Mutation mutation;
    private final @Nullable Set<Integer> faultsToDo;

    private final VirtualThreads threads = new VirtualThreads();
    final VirtualTime time = threads.time;
    final SplittableRandom random;
    final Network network;
    /** Connects the channels of production nodes through {@link #network}. */
    final VirtualNetwork channels;

    final Oracle oracle;
    final Histories histories = new Histories();
    final PartitionWorkload partitions;
    final LeaseReads leaseReads;

    /** Null if the scenario does not use the services. */
    final @Nullable ServiceRun services;

    final List<Node> nodes = new ArrayList<>();
    /** The machines that exist at the moment. Only a {@link Platform} changes this list. */
    final List<Node> present = new ArrayList<>();
    /** Null if the nodes are not disposable. */
    final @Nullable Platform platform;

    final List<String> nodeNames = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final Client lastClient;
    private final FaultInjector faultInjector;
    final Operator operator;
    final OwnershipChecker served;
    private final AdminRequests adminRequests;
    private final SettledState rest = new SettledState(this);

    private CatalogState catalog = CatalogState.EMPTY;
    private final List<List<String>> firstMembers = new ArrayList<>();

    /** The node that hosts each member, by member ID. */
    private final Map<String, Node> homes = new HashMap<>();

    boolean clientsActive = true;
    boolean healed;
    private long digest;

    int refusals;
    int failures;
    int flips;
    int crashesWhileWriting;
    int sessionsLost;
    int wipes;
    long checkpoints;
    long installed;
    long compactions;
    long writesOk;
    long writesUnknown;
    long writesNotApplied;
    long readsSeen;
    long moved;
    long requests;

    /** The exception that caused the reported violation, if any. */
    @Nullable
    Throwable trace;

    /** The shards that splits created. */
    final Set<Integer> splits = new HashSet<>();

    /** The number of finished catalog operations, by kind and outcome. */
    final Map<String, Integer> ended = new TreeMap<>();

    Simulation(long seed) {
        this(new Scenario(seed), Mutation.NONE, null);
    }

    /**
     * Creates a simulation.
     *
     * @param faultsToDo the numbers of the faults to inject, or null for all faults
     */
    Simulation(Scenario scenario, Mutation mutation, @Nullable Set<Integer> faultsToDo) {
        this.scenario = scenario;
        this.mutation = mutation;
        this.faultsToDo = faultsToDo;
        random = new SplittableRandom(scenario.seed);
        network = new Network(time, random.split(), scenario.nodes + scenario.clients + 1, scenario.maxDelayNanos);
        channels = new VirtualNetwork(threads, new SplittableRandom(scenario.seed), this::carry);
        oracle = new Oracle();
        partitions = new PartitionWorkload(this, new SplittableRandom(~scenario.seed));
        leaseReads = new LeaseReads(this, new SplittableRandom(-scenario.seed));
        served = new OwnershipChecker(oracle);
        for (int i = 0; i < scenario.nodes; i++) {
            nodeNames.add("n" + (i + 1));
        }

        for (int i = 0; i < scenario.nodes; i++) {
            nodes.add(new Node(this, i, random.split()));
        }
        present.addAll(nodes.subList(0, scenario.founders));
        platform = scenario.isDisposable() ? new Platform(this, random.split()) : null;
        operator = new Operator(this, random.split());
        for (int group = 0; group < scenario.groups && !scenario.runsNodes(); group++) {
            firstMembers.add(operator.place(group));
        }
        for (int i = 0; i < scenario.clients; i++) {
            Client client = new Client(this, i, random.split());
            clients.add(client);
            for (int lane = 0; lane < scenario.lanesPerClient; lane++) {
                client.addLane(-1);
            }
            if (scenario.partitions) {
                client.addLane(-1).usesPartitions = true;
            }
        }
        lastClient = new Client(this, scenario.clients, random.split());
        faultInjector = new FaultInjector(this);
        adminRequests = new AdminRequests(this, new SplittableRandom(scenario.seed));
        services = scenario.services ? new ServiceRun(this, random.split()) : null;
    }

    boolean happens(Fault fault) {
        return faultsToDo == null || faultsToDo.contains(fault.number());
    }

    // ---- splits, merges and moves

    /** Returns the slots of the shards with which the cluster is formed. */
    List<Claim> firstClaims() {
        Member any = new Member("n1", "10.0.0.1", 7800, "0".repeat(32));
        return new ClusterLayout(List.of(any), scenario.groups, 1)
                .placements().stream()
                        .map(shard -> new Claim(shard.id(), shard.epoch(), shard.slots(), shard.replicas()))
                        .toList();
    }

    /** Returns the newest revision of the catalog that any driver has seen. */
    CatalogState catalog() {
        return catalog;
    }

    void catalogIs(CatalogState state) {
        if (state.revision() > catalog.revision()) {
            if (platform != null) {
                platform.catalogChanged(catalog, state);
            }
            catalog = state;
        }
    }

    void noteSplit(int shard) {
        splits.add(shard);
    }

    void count(PastOperation past) {
        ended.merge(past.operation().getClass().getSimpleName() + " " + past.outcome(), 1, Integer::sum);
        note(past.id());
    }

    /**
     * Returns which shard owns the slot according to the given node. Returns null if the node's process is down, and in
     * scenarios without production nodes.
     */
    @Nullable
    Claim claim(int node, int slot) {
        SimProcess process = nodes.get(node).process();
        return process == null || process.real == null ? null : process.real.claim(slot);
    }

    /** Returns the reason why a cluster of production nodes has not settled, or null if it has settled. */
    @Nullable
    String unmetCondition() {
        String unfinished = platform == null ? null : platform.unmetCondition();
        return unfinished != null ? unfinished : rest.unmetCondition();
    }

    Node anyNode(SplittableRandom random) {
        return present.get(random.nextInt(present.size()));
    }

    int anyGroup(SplittableRandom random) {
        if (!scenario.runsNodes()) {
            return random.nextInt(scenario.groups);
        }
        List<Integer> groups = new ArrayList<>(catalog.shards().keySet());
        return groups.isEmpty() || random.nextInt(3) == 0 ? Catalog.GROUP : groups.get(random.nextInt(groups.size()));
    }

    @Nullable
    Replica leader(int group) {
        return scenario.runsNodes() ? rest.leader(group) : operator.leader(group);
    }

    /** Returns whether every group would survive the loss of any one node's data. */
    boolean canLoseOne() {
        return scenario.runsNodes() ? rest.canLoseOne() : operator.canLoseOne();
    }

    /** Injects {@link Fault.Kind#MOVE}. */
    void move(int group, Node from, Node to, long lastsNanos) {
        if (scenario.runsNodes()) {
            adminRequests.move(group, from, to);
        } else {
            operator.move(group, from.number, to.number, lastsNanos);
        }
    }

    String preferredLeader(int group) {
        return nodeNames.get(group % nodeNames.size());
    }

    int numberOf(String node) {
        return nodeNames.indexOf(node);
    }

    Node node(String name) {
        return nodes.get(numberOf(name));
    }

    /** Returns the group's initial configuration, or an empty configuration if {@code member} joined later. */
    Configuration initialConfiguration(int group, String member) {
        List<String> members = firstMembers.get(group);
        return members.contains(member) ? Configuration.of(members) : Configuration.EMPTY;
    }

    /** Returns a digest of all events so far. Equal seeds produce equal digests. */
    long digest() {
        return digest;
    }

    void note(long what) {
        digest = Oracle.mix(digest, what ^ time.now());
    }

    /**
     * Returns whether all clients are currently sending a burst of requests. The bursts make the leaders replicate
     * several batches of entries at once.
     */
    boolean isBusy() {
        return (Oracle.mix(scenario.seed, time.now() / BUSY_NANOS) & 15) == 0;
    }

    // ---- the network

    /** Returns false if the queue of the bulk connection has no room for the message. */
    boolean sendToReplica(SimProcess from, String sender, int group, String peer, RaftMessage message, boolean bulk) {
        ByteBuffer bytes = ByteBuffer.allocate(RaftMessageCodec.encodedSize(message));
        RaftMessageCodec.encode(message, bytes);
        bytes.flip();
        Node to = homes.computeIfAbsent(peer, member -> node(MemberId.node(member)));
        Runnable delivery = () -> {
            Replica replica = to.replica(group);
            if (replica != null && replica.member.equals(peer) && !from.lostInFlightMessages()) {
                RaftMessage received = RaftMessageCodec.decode(bytes.duplicate());
                replica.process.onLoop(() -> replica.group.receive(sender, received));
            }
        };
        if (bulk) {
            return network.sendBulk(from.node.number, to.number, bytes.remaining(), delivery);
        }
        network.send(from.node.number, to.number, delivery);
        return true;
    }

    private boolean carry(
            SimulatedProcess from, SimulatedProcess to, VirtualNetwork.Traffic traffic, int bytes, Runnable delivery) {
        SimProcess sender = ((RealNode) from).process;
        int receiver = ((RealNode) to).process.node.number;
        Runnable unlessLost = () -> {
            if (!sender.lostInFlightMessages()) {
                delivery.run();
            }
        };
        switch (traffic) {
            case RPC -> network.call(sender.node.number, receiver, delivery);
            case RAFT -> network.send(sender.node.number, receiver, unlessLost);
            case BULK -> {
                return network.sendBulk(sender.node.number, receiver, bytes, unlessLost);
            }
        }
        return true;
    }

    void request(int client, int node, int group, Consumer<Replica> action, Reply reply) {
        network.call(client, node, () -> {
            SimProcess process = nodes.get(node).process();
            if (process == null) {
                return;
            }
            Replica replica = process.replica(group);
            if (replica == null) {
                process.onLoop(reply::notHere);
            } else {
                process.onLoop(() -> action.accept(replica));
            }
        });
    }

    // ---- the run

    /**
     * Runs the scenario and all checks.
     *
     * @throws Violation if a checked property does not hold
     */
    void run() {
        if (scenario.runsNodes()) {
            runRealNodes();
        } else {
            runPhases();
        }
    }

    /** Runs the phases as a blocking event, because the tasks of production nodes block too. */
    private void runRealNodes() {
        LoggedErrors.install();
        Throwable failure = threads.run(() -> {
            try {
                if (services != null) {
                    services.begin();
                }
                runPhases();
            } finally {
                healed = true;
                clientsActive = false;
                nodes.forEach(Node::destroy);
                threads.sleep(1); // The blocked threads unwind.
            }
        });
        if (failure != null) {
            if (failure instanceof Violation found) {
                throw found;
            }
            oracle.failed("a task threw an exception", failure);
            throw oracle.violation;
        }
    }

    private void runPhases() {
        nodes.forEach(Node::start);
        clients.forEach(client -> client.lanes.forEach(Lane::think));
        if (!scenario.runsNodes()) {
            evictPeriodically();
        }
        if (scenario.partitions) {
            partitions.startUpkeep();
        }
        if (scenario.elastic) {
            adminRequests.begin();
        } else if (!scenario.runsNodes()) {
            operator.work();
        }
        if (platform != null) {
            platform.begin();
        }
        faultInjector.plan();
        runUntil(scenario.faultyNanos);
        healed = true;
        faultInjector.heal();
        adminRequests.end();
        note(-1);
        // The clients continue for a while on the healthy cluster.
        runFor(services == null ? 3 * scenario.electionNanos : 2_200 * MILLI);
        clientsActive = false;
        long deadline = time.now() + (scenario.elastic ? 2 : 1) * RECOVERY_NANOS;
        long asked = time.now();
        for (String unsettled = unsettled(); unsettled != null; unsettled = unsettled()) {
            if (time.now() > deadline) {
                throw new Violation(
                        "liveness",
                        "the cluster has not settled " + (scenario.elastic ? 2 : 1) * RECOVERY_NANOS / SECOND
                                + " s after the last fault: " + unsettled + "; " + present);
            }
            if (scenario.runsNodes() && time.now() - asked > SECOND) {
                asked = time.now();
                adminRequests.end();
            }
            runFor(100 * MILLI);
        }
        if (services == null) {
            runFor(scenario.maxTtlMillis * MILLI + SECOND);
            readAllKeys(deadline + 20 * SECOND);
        } else {
            services.finish();
        }
        checkLogs();
        partitions.check();
        Violation found = histories.check();
        if (found != null) {
            throw found;
        }
    }

    void runFor(long nanos) {
        runUntil(time.now() + nanos);
    }

    private void runUntil(long nanos) {
        while (advance(nanos)) {
            Violation found = oracle.violation;
            if (found != null) {
                throw found;
            }
            if (time.eventsRun() > MAX_EVENTS) {
                throw new Violation("liveness", "the events never stop: " + nodes);
            }
        }
    }

    /** Runs some events, and returns false once the clock has reached {@code nanos}. */
    private boolean advance(long nanos) {
        if (!scenario.runsNodes()) {
            return time.runNext(nanos);
        }
        if (time.now() >= nanos) {
            return false;
        }
        threads.sleep(Math.min(nanos - time.now(), SECOND / 2));
        Throwable failure = threads.failure();
        if (failure != null) {
            oracle.failed("a task threw an exception", failure);
        }
        return true;
    }

    private void evictPeriodically() {
        time.after(SECOND / 2 + random.nextLong(2 * SECOND), () -> {
            for (Node node : nodes) {
                node.withReplicas(replica -> {
                    if (replica.group.status().role() == Role.LEADER) {
                        replica.evictExpired();
                        replica.limitSessions();
                    }
                });
            }
            evictPeriodically();
        });
    }

    /**
     * Returns the reason why the cluster has not settled, or null if it has settled. In a settled cluster, every
     * operation has ended and every replica has applied all entries.
     */
    private @Nullable String unsettled() {
        String unfinishedCall = services == null ? null : services.unfinishedCall();
        if (unfinishedCall != null) {
            return unfinishedCall;
        }
        for (Client client : clients) {
            for (Lane lane : client.lanes) {
                if (lane.isBusy()) {
                    return "a client is still waiting: " + lane;
                }
            }
        }
        for (Node node : present) {
            SimProcess process = node.process();
            if (process == null || !process.isRunning()) {
                return "a node is down";
            }
            if (scenario.runsNodes() && !catalog.nodes().containsKey(node.name)) {
                // No group has to update the replicas that a removed node may have kept.
                continue;
            }
            for (Replica replica : process.replicas.values()) {
                long last = oracle.lastApplied(replica.groupId);
                if (replica.group.status().failed() || replica.machine.appliedIndex() < last) {
                    return "a replica of group " + replica.groupId + " has not applied entry " + last;
                }
            }
        }
        if (!scenario.runsNodes()) {
            return operator.allGroupsHealthy() ? null : "a group does not have its intended, up-to-date replicas";
        }
        String unmetCondition = unmetCondition();
        return unmetCondition != null || adminRequests.areOver()
                ? unmetCondition
                : "automatic placement is still switched on";
    }

    /** Reads every key from every node that stores it, and checks that all expiring keys have expired. */
    private void readAllKeys(long deadline) {
        long before = readsSeen;
        long asked = 0;
        for (Node node : List.copyOf(present)) {
            Lane lane = lastClient.addLane(node.number);
            List<Keys.Key> keys = new ArrayList<>();
            if (scenario.runsNodes()) {
                keys.addAll(Keys.EVERYWHERE);
                keys.removeIf(key -> node.replica(ownerOf(key.slot())) == null);
            } else {
                node.holds.keySet().forEach(group -> keys.addAll(Keys.of(group)));
            }
            for (Keys.Key key : keys) {
                Call.Kind kind = key.use() == Keys.Use.PAIR ? Call.Kind.GET_PAIR : Call.Kind.GET;
                lastClient.script.add(new Call(kind, key, null, null, 0));
                asked++;
            }
            for (Partition partition : Partition.ALL) {
                if (scenario.partitions && node.replica(ownerOf(partition.slot())) != null) {
                    lastClient.script.add(partitions.finalRead(partition));
                    asked++;
                }
            }
            lastClient.next(lane);
            while (readsSeen < before + asked) {
                if (time.now() > deadline) {
                    throw new Violation("liveness", node.name + " answers no reads, " + lane + ": " + nodes);
                }
                runFor(20 * MICRO + 5 * MILLI);
            }
        }
        if (lastClient.expiringSeen != null) {
            throw new Violation("expiry", lastClient.expiringSeen + " should have expired");
        }
    }

    private int ownerOf(int slot) {
        for (CatalogShard shard : catalog.shards().values()) {
            if (shard.slots().contains(slot)) {
                return shard.id();
            }
        }
        throw new IllegalStateException("slot " + slot + " has no owner");
    }

    /** Checks log matching for the logs on all undamaged disks. */
    private void checkLogs() {
        for (Node node : nodes) {
            SimProcess process = node.process();
            if (process != null && !node.damaged) {
                for (Replica replica : process.replicas.values()) {
                    LogChecks.matching(oracle, replica.groupId, replica.member, process.log.group(replica.groupId));
                }
            }
            node.destroy();
        }
        if (oracle.violation != null) {
            throw oracle.violation;
        }
    }

    void count(Outcome outcome) {
        switch (outcome) {
            case OK -> writesOk++;
            case UNKNOWN -> writesUnknown++;
            case NOT_APPLIED -> writesNotApplied++;
        }
    }

    /** Returns the simulated time in seconds. */
    double simulatedSeconds() {
        return time.now() / (double) SECOND;
    }
}
